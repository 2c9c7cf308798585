package netns

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
)

// TCP states in /proc/net/tcp.
const (
	stateTimeWait = 0x06
	stateClose    = 0x07
	stateListen   = 0x0a
)

// errNoTable means that /proc/net lacks a table, as it lacks tcp6 if the kernel has no IPv6.
var errNoTable = errors.New("the kernel does not list the sockets of the IP family")

// CheckListeners returns an error unless an IPv4 TCP socket listens on each of the ports. Envoy
// listens on IPv4 in every pod, and binds either all addresses of a listener or none.
func (n Namespace) CheckListeners(ports ...uint16) error {
	missing := slices.Clone(ports)
	err := n.sockets("tcp", func(port uint16, state uint64) bool {
		if state == stateListen {
			missing = slices.DeleteFunc(missing, func(p uint16) bool { return p == port })
		}
		return state == stateListen && len(missing) > 0 // the kernel lists the listeners first
	})
	if err == nil && len(missing) > 0 {
		return fmt.Errorf("nothing listens on ports %v in network namespace %s", missing, n.Path)
	}
	return err
}

// OpenConnections counts the TCP connections of both IP families that were accepted on any of the ports,
// including those that are still opening or closing.
func (n Namespace) OpenConnections(ports ...uint16) (int, error) {
	count := 0
	visit := func(port uint16, state uint64) bool {
		if state != stateListen && state != stateTimeWait && state != stateClose && slices.Contains(ports, port) {
			count++
		}
		return true
	}
	if err := n.sockets("tcp", visit); err != nil {
		return 0, err
	}
	if err := n.sockets("tcp6", visit); err != nil && !errors.Is(err, errNoTable) {
		return 0, err
	}
	return count, nil
}

// sockets calls visit with the local port of each socket in a table of /proc/net until it returns false.
func (n Namespace) sockets(table string, visit func(port uint16, state uint64) bool) error {
	err := n.Do(func() error {
		f, err := os.Open("/proc/thread-self/net/" + table)
		if errors.Is(err, fs.ErrNotExist) {
			return errNoTable
		}
		if err != nil {
			return err
		}
		defer f.Close()
		lines := bufio.NewScanner(f)
		lines.Scan() // the header
		for lines.Scan() {
			port, state, ok := parseSocket(lines.Text())
			if !ok {
				return fmt.Errorf("unexpected line %q", lines.Text())
			}
			if !visit(port, state) {
				break
			}
		}
		return lines.Err()
	})
	if err != nil {
		return fmt.Errorf("read the sockets of %s: %w", n.Path, err)
	}
	return nil
}

// parseSocket parses a line such as "0: 0100007F:4651 00000000:0000 0A ...".
func parseSocket(line string) (localPort uint16, state uint64, ok bool) {
	fields := strings.Fields(line)
	if len(fields) < 4 {
		return 0, 0, false
	}
	_, portText, _ := strings.Cut(fields[1], ":")
	port, portErr := strconv.ParseUint(portText, 16, 16)
	state, stateErr := strconv.ParseUint(fields[3], 16, 8)
	return uint16(port), state, portErr == nil && stateErr == nil
}
