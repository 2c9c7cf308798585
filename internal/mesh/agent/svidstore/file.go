package svidstore

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/spiffe/go-spiffe/v2/svid/x509svid"

	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/logkey"
)

// fileOf returns the file of an identity, a pod UID or a trust domain. The name is a hash, because a
// SPIFFE ID can exceed the limit on file names.
func fileOf(dir, id string) string {
	return filepath.Join(dir, fmt.Sprintf("%x.pem", sha256.Sum256([]byte(id))))
}

// save writes the chain and the key. The modification time of the file is the time of issuance.
func save(file string, s *SVID) error {
	return atomicfile.Write(file, slices.Concat(s.ChainPEM, s.KeyPEM), 0o600)
}

func remove(file string) error {
	if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// load creates dir and returns the SVIDs in it, by file. It deletes files that hold none.
func load(dir string, log *slog.Logger) (map[string]*SVID, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("restore SVIDs: %w", err)
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("restore SVIDs: %w", err)
	}
	out := map[string]*SVID{}
	for _, f := range files {
		path := filepath.Join(dir, f.Name())
		if svid, err := read(path); err == nil {
			out[path] = svid
		} else {
			log.Warn("discarded a damaged SVID file", logkey.Path, path, logkey.Error, errors.Join(err, os.Remove(path)))
		}
	}
	return out, nil
}

func read(path string) (*SVID, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	parsed, err := x509svid.Load(path, path)
	if err != nil {
		return nil, err
	}
	if filepath.Ext(path) != ".pem" {
		return nil, errors.New("the file is left over from an interrupted write")
	}
	return newSVID(parsed, info.ModTime())
}
