package pressure

import (
	"fmt"
	"os"
	"strings"
)

// gauges holds totals that are cheap to read. The kernel's totals cover all processes of the node, so they are
// upper bounds for Envoy.
type gauges struct {
	heap, kernel int64 // bytes
	sockets      int64
}

// readKernel sets the totals of TCP. In /proc/net/sockstat, they cover all network namespaces.
func (g *gauges) readKernel() error {
	var ignored, pages int64
	err := scanLine("/proc/net/sockstat", "TCP:", "inuse %d orphan %d tw %d alloc %d mem %d", &ignored, &ignored, &ignored, &g.sockets, &pages)
	g.kernel = pages * int64(os.Getpagesize())
	return err
}

// OpenFiles returns this process's hard limit of file descriptors. The container runtime gives Envoy the same.
func OpenFiles() (int64, error) {
	var soft, hard int64
	err := scanLine("/proc/self/limits", "Max open files", "%d %d", &soft, &hard)
	return hard, err
}

// scanLine parses the rest of the line that starts with prefix.
func scanLine(path, prefix, format string, values ...any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	_, rest, _ := strings.Cut(string(text), "\n"+prefix)
	if _, err := fmt.Sscanf(strings.TrimSpace(rest), format, values...); err != nil {
		return fmt.Errorf("read %q in %s: %w", prefix, path, err)
	}
	return nil
}
