package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"aether.io/aether/internal/process/atomicfile"
)

const checksumsFile = "SHA256SUMS"

// create calls write with the path of an output file, after creating its directory.
func (r release) create(name string, write func(path string) error) error {
	path := filepath.Join(r.out, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := write(path); err != nil {
		return err
	}
	fmt.Fprintln(r.progress, "wrote", path)
	return nil
}

func (r release) write(name string, data []byte) error {
	return r.create(name, func(path string) error { return atomicfile.Write(path, data, 0o644) })
}

// writeChecksums lists the given output files in the format of sha256sum.
func (r release) writeChecksums(names []string) error {
	var list []byte
	for _, name := range names {
		sum, err := checksum(filepath.Join(r.out, name))
		if err != nil {
			return err
		}
		list = fmt.Appendf(list, "%s  %s\n", sum, name)
	}
	return r.write(checksumsFile, list)
}

// checksum returns the SHA-256 of a file in hexadecimal.
func checksum(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return "", err
	}
	return fmt.Sprintf("%x", hash.Sum(nil)), nil
}

// invalidate removes the file that describes the previous run, so that a failed run cannot be mistaken
// for a complete one.
func (r release) invalidate(name string) error {
	if err := os.Remove(filepath.Join(r.out, name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
