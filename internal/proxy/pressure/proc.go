package pressure

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"os"
	"strconv"
	"strings"
)

// gauges holds totals that are cheap to read. The kernel's totals cover all processes of the node, so they are
// upper bounds for Envoy.
type gauges struct {
	heap, kernel int64 // bytes
	sockets      int64
}

// node reads the kernel's totals.
type node struct{ sockstat, vmstat procFile }

func newNode() node {
	// /proc/net belongs to the main thread, which may be in a pod. The open file would keep that namespace alive.
	return node{sockstat: procFile{path: "/proc/thread-self/net/sockstat"}, vmstat: procFile{path: "/proc/vmstat"}}
}

func (n *node) close() {
	n.sockstat.close()
	n.vmstat.close()
}

// tcp returns the bytes in TCP buffers and the number of TCP sockets, in all network namespaces.
func (n *node) tcp() (memory, sockets int64, err error) {
	var ignored, pages int64
	err = n.sockstat.scanLine("TCP:", "inuse %d orphan %d tw %d alloc %d mem %d", &ignored, &ignored, &ignored, &sockets, &pages)
	return pages * int64(os.Getpagesize()), sockets, err
}

// allocated returns the bytes of all pages that the kernel has ever allocated, or 0 if it does not report them. No
// process can grow by more than this counter does, whatever other processes free meanwhile.
func (n *node) allocated() int64 {
	text, err := n.vmstat.read()
	if err != nil {
		return 0
	}
	var pages int64
	for _, zone := range bytes.Split(text, []byte("pgalloc_"))[1:] {
		line, _, _ := bytes.Cut(zone, []byte("\n"))
		_, value, _ := bytes.Cut(line, []byte(" "))
		count, err := strconv.ParseInt(string(value), 10, 64)
		if err != nil {
			return 0
		}
		pages += count
	}
	return pages * int64(os.Getpagesize())
}

// OpenFiles returns this process's hard limit of file descriptors. The container runtime gives Envoy the same.
func OpenFiles() (int64, error) {
	var soft, hard int64
	limits := procFile{path: "/proc/self/limits"}
	defer limits.close()
	err := limits.scanLine("Max open files", "%d %d", &soft, &hard)
	return hard, err
}

// procFile is a file that stays open between reads, because opening it costs more than reading it.
type procFile struct {
	path string
	file *os.File
	text bytes.Buffer
}

// read returns the current content, which is valid until the next call.
func (f *procFile) read() (text []byte, err error) {
	if f.file == nil {
		f.file, err = os.Open(f.path)
	}
	if err != nil {
		return nil, err
	}
	f.text.Reset()
	_, err = f.text.ReadFrom(io.NewSectionReader(f.file, 0, math.MaxInt64))
	return f.text.Bytes(), err
}

func (f *procFile) close() {
	if f.file != nil {
		_ = f.file.Close()
	}
	f.file = nil
}

// scanLine parses the rest of the line that starts with prefix.
func (f *procFile) scanLine(prefix, format string, values ...any) error {
	text, err := f.read()
	if err != nil {
		return err
	}
	_, rest, _ := strings.Cut(string(text), "\n"+prefix)
	if _, err := fmt.Sscanf(strings.TrimSpace(rest), format, values...); err != nil {
		return fmt.Errorf("read %q in %s: %w", prefix, f.path, err)
	}
	return nil
}
