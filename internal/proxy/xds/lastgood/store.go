package lastgood

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

const (
	fileName = "last-good"
	header   = 8       // length and checksum of a record, big endian
	slack    = 1 << 20 // the file is compacted when it exceeds twice its base size by this many bytes
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Store is the record file. It is not safe for concurrent use.
type Store struct {
	// Compress makes Append compress the records. Releases up to 0.3.0 cannot read those, so it is only for a directory
	// that does not outlast its pod.
	Compress bool

	dir  string
	file *os.File
	size int64 // file size in bytes
	base int64 // size of the first record, which holds a complete image
	gap  bool  // an append failed, so the next one must rewrite the file
}

// Open opens the store in dir, creating the directory (mode 0700) and file (0600) if needed. It
// truncates the file at the first damaged record, and returns the restored image and the number of
// bytes discarded.
func Open(dir string) (*Store, *Image, int64, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, nil, 0, fmt.Errorf("open last-good: %w", err)
	}
	if err := os.Chmod(dir, 0o700); err != nil {
		return nil, nil, 0, fmt.Errorf("open last-good: %w", err)
	}
	path := filepath.Join(dir, fileName)
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, 0, fmt.Errorf("open last-good: %w", err)
	}
	im, good, base := replay(data)
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, nil, 0, fmt.Errorf("open last-good: %w", err)
	}
	err = errors.Join(f.Chmod(0o600), f.Truncate(good))
	if err != nil {
		return nil, nil, 0, errors.Join(fmt.Errorf("open last-good: %w", err), f.Close())
	}
	return &Store{dir: dir, file: f, size: good, base: base}, im, int64(len(data)) - good, nil
}

// replay applies records up to the first damaged one. It returns the image, the length of the intact
// prefix and the length of the first record.
func replay(data []byte) (im *Image, good, base int64) {
	im = NewImage()
	for rest := data; len(rest) >= header; {
		length := binary.BigEndian.Uint32(rest)
		n := int(length &^ compressed)
		if n > len(rest)-header {
			break
		}
		body := rest[header : header+n]
		if crc32.Checksum(body, castagnoli) != binary.BigEndian.Uint32(rest[4:]) {
			break
		}
		r, err := decodeBody(body, length&compressed != 0)
		if err != nil {
			break
		}
		im.Apply(r)
		rest = rest[header+n:]
		good += int64(header + n)
		if base == 0 {
			base = good
		}
	}
	return im, good, base
}

// Append persists r. im must already include r. The cost is proportional to r, except when the file is
// compacted.
func (s *Store) Append(r Record, im *Image) error {
	messages := r.messages()
	if s.gap || s.size+int64(framedSize(messages)) > 2*s.base+slack {
		return s.compact(im)
	}
	framed, err := frame(messages)
	if err != nil {
		return fmt.Errorf("append to last-good: %w", err)
	}
	// A single write means that a crash can damage only the last record.
	n, err := s.file.Write(s.compress(framed))
	if err != nil {
		s.gap = true
		return errors.Join(fmt.Errorf("append to last-good: %w", err), s.file.Truncate(s.size))
	}
	s.size += int64(n)
	if s.base == 0 {
		s.base = s.size
	}
	return nil
}

// compact atomically replaces the file with a single record of im.
func (s *Store) compact(im *Image) error {
	framed, err := frame(im.Record().messages())
	if err != nil {
		return fmt.Errorf("compact last-good: %w", err)
	}
	framed = s.compress(framed)
	path := filepath.Join(s.dir, fileName)
	f, err := os.OpenFile(path+".new", os.O_CREATE|os.O_WRONLY|os.O_TRUNC|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("compact last-good: %w", err)
	}
	_, err = f.Write(framed)
	if err == nil {
		err = f.Sync() // otherwise a host crash after the rename could leave an empty file
	}
	if err == nil {
		err = os.Rename(path+".new", path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("compact last-good: %w", err), f.Close())
	}
	old := s.file
	s.file, s.size, s.base, s.gap = f, int64(len(framed)), int64(len(framed)), false
	if err := old.Close(); err != nil {
		return fmt.Errorf("compact last-good: close the old file: %w", err)
	}
	return nil
}

// Size is the length of the file in bytes.
func (s *Store) Size() int64 { return s.size }

// Close closes the file.
func (s *Store) Close() error {
	if err := s.file.Close(); err != nil {
		return fmt.Errorf("close last-good: %w", err)
	}
	return nil
}

// framedSize returns the length of the result of frame.
func framedSize(messages []proto.Message) int {
	size := header
	for _, m := range messages {
		size += protowire.SizeBytes(proto.Size(m))
	}
	return size
}

// frame returns a header and the length-delimited messages. It allocates only once, because a record may hold the
// whole configuration.
func frame(messages []proto.Message) ([]byte, error) {
	size := framedSize(messages)
	if size-header > 1<<31 {
		return nil, fmt.Errorf("record of %d bytes is too large", size-header)
	}
	framed := make([]byte, header, size)
	for _, m := range messages {
		var err error
		framed = protowire.AppendVarint(framed, uint64(proto.Size(m)))
		framed, err = proto.MarshalOptions{}.MarshalAppend(framed, m)
		if err != nil {
			return nil, fmt.Errorf("encode record: %w", err)
		}
	}
	body := framed[header:]
	binary.BigEndian.PutUint32(framed, uint32(len(body)))
	binary.BigEndian.PutUint32(framed[4:], crc32.Checksum(body, castagnoli))
	return framed, nil
}
