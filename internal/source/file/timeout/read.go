package timeout

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"
)

// ErrGone means that the path does not exist or is a directory.
var ErrGone = errors.New("the file does not exist")

// Read returns the content of a regular file of at most limit bytes. It returns ErrGone for a missing
// file, but a different error for a dangling symlink. It rejects pipes and devices without opening
// them, because opening can have side effects. A read that blocks, as some in /proc do, returns
// ErrTimeout.
func (d *Disk) Read(path string, mode LinkMode, limit int64) ([]byte, error) {
	return Do(d, path, mode, func() ([]byte, error) { return read(path, limit, d.cfg.Timeout) })
}

func read(path string, limit int64, timeout time.Duration) ([]byte, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		if _, gone := os.Lstat(path); gone != nil {
			return nil, ErrGone
		}
		return nil, fmt.Errorf("is a dangling symlink: %w", withoutPath(err))
	}
	if err != nil {
		return nil, withoutPath(err)
	}
	if err := readable(info, limit); err != nil {
		return nil, err
	}
	// The file may have been replaced since the stat, so open it without blocking and check again.
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_NOCTTY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrGone
	}
	if err != nil {
		return nil, withoutPath(err)
	}
	defer func() { _ = f.Close() }() // a close error is harmless after reading
	if info, err = f.Stat(); err != nil {
		return nil, withoutPath(err)
	}
	if err := readable(info, limit); err != nil {
		return nil, err
	}
	// Ordinary disk files do not support deadlines.
	if err := f.SetReadDeadline(time.Now().Add(timeout)); err != nil && !errors.Is(err, os.ErrNoDeadline) {
		return nil, withoutPath(err)
	}
	data := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
	if _, err := data.ReadFrom(io.LimitReader(f, limit+1)); err != nil {
		return nil, withoutPath(err)
	}
	if int64(data.Len()) > limit {
		return nil, tooLarge(data.Len(), limit)
	}
	return data.Bytes(), nil
}

// readable returns an error unless info describes a regular file within the size limit.
func readable(info fs.FileInfo, limit int64) error {
	switch {
	case info.IsDir():
		return ErrGone
	case !info.Mode().IsRegular():
		return fmt.Errorf("is %s, not a regular file", kind(info.Mode()))
	case info.Size() > limit:
		return tooLarge(int(info.Size()), limit)
	}
	return nil
}

func tooLarge(size int, limit int64) error {
	return fmt.Errorf("is too large: at least %d bytes, but the limit is %d", size, limit)
}

func kind(mode fs.FileMode) string {
	switch {
	case mode&fs.ModeNamedPipe != 0:
		return "a pipe"
	case mode&fs.ModeSocket != 0:
		return "a socket"
	case mode&fs.ModeDevice != 0:
		return "a device"
	}
	return "a special file"
}

// withoutPath strips the path from an error, because the caller reports it.
func withoutPath(err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("%s: %w", p.Op, p.Err)
	}
	return err
}
