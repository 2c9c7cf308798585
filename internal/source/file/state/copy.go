package state

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// copyName returns the file name of a manifest's saved copy.
func copyName(path string) string {
	sum := sha256.Sum256([]byte(path))
	return hex.EncodeToString(sum[:12]) + ".json"
}

// isCopy reports whether name is a saved copy or its temporary file.
func isCopy(name string) bool {
	hash, ok := strings.CutSuffix(strings.TrimPrefix(name, ".new-"), ".json")
	_, err := hex.DecodeString(hash)
	return ok && err == nil && len(hash) == 24
}

// encodeCopy returns a header line with the manifest's path, followed by one JSON object per line.
func encodeCopy(path string, raws [][]byte) ([]byte, error) {
	head, err := json.Marshal(map[string]string{"file": path})
	if err != nil {
		return nil, err
	}
	out := bytes.NewBuffer(append(head, '\n'))
	for _, raw := range raws {
		if err := json.Compact(out, raw); err != nil {
			return nil, err
		}
		out.WriteByte('\n')
	}
	return out.Bytes(), nil
}

// decodeCopy splits a saved copy into the manifest's path and its objects.
func decodeCopy(data []byte) (path string, objects []byte, err error) {
	line, rest, _ := bytes.Cut(data, []byte("\n"))
	var head struct{ File string }
	if err := json.Unmarshal(line, &head); err != nil {
		return "", nil, err
	}
	if head.File == "" {
		return "", nil, errors.New("saved copy has no file name in its header")
	}
	return head.File, rest, nil
}

// replaceFile is like atomicfile.Write without fsync, which would take minutes for thousands of
// copies. A copy corrupted by a power failure is detected when it is read.
func replaceFile(path string, data []byte) error {
	temp := filepath.Join(filepath.Dir(path), ".new-"+filepath.Base(path))
	err := os.WriteFile(temp, data, 0o600)
	if err == nil {
		err = os.Rename(temp, path)
	}
	if err != nil {
		_ = os.Remove(temp) // a partial file would waste space on a full disk
	}
	return err
}

// createFile writes a file that does not exist yet. It needs no temporary file, because there is no earlier
// content to protect, and copies are read only at startup.
func createFile(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Close()); err != nil {
		_ = os.Remove(path) // a partial file would waste space on a full disk
	}
	return err
}

// ReadCopies returns the objects of every saved copy, by manifest path. A missing directory counts as
// empty.
func ReadCopies(dir string) (map[string][]byte, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the last good copies: %w", err)
	}
	out := map[string][]byte{}
	for _, e := range entries {
		if !isCopy(e.Name()) || strings.HasPrefix(e.Name(), ".") {
			continue
		}
		path, objects, err := readFile(filepath.Join(dir, e.Name()))
		if err == nil {
			out[path] = objects
		}
	}
	return out, nil
}

// ReadCopy returns the last good objects of one manifest file as a JSON stream.
func ReadCopy(dir, path string) ([]byte, error) {
	_, objects, err := readFile(filepath.Join(dir, copyName(path)))
	return objects, err
}

func readFile(name string) (path string, objects []byte, err error) {
	data, err := os.ReadFile(name)
	if err != nil {
		return "", nil, err
	}
	return decodeCopy(data)
}
