package envoyadmin

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Listening returns the TCP ports in wanted that have a listening socket in this network namespace.
// wanted must be sorted, and so is the result.
func Listening(wanted []uint32) ([]uint32, error) {
	ports, err := localPorts(wanted, isListening)
	slices.Sort(ports)
	return slices.Compact(ports), err
}

// Undelivered returns the number of connections to some TCP ports of this network namespace whose clients have yet to
// acknowledge data. It includes those that their process has closed.
func Undelivered[Port uint16 | uint32](ports []Port) (int, error) {
	var wanted []uint32
	for _, port := range slices.Sorted(slices.Values(ports)) {
		wanted = append(wanted, uint32(port))
	}
	found, err := localPorts(wanted, isUndelivered)
	return len(found), err
}

// socketFilter selects sockets by their state and the length of their send queue.
type socketFilter func(state string, queued uint64) bool

func isListening(state string, _ uint64) bool { return state == "0A" }

// isUndelivered ignores a lone FIN, which counts as one byte.
func isUndelivered(state string, queued uint64) bool {
	return queued > 1 && !isListening(state, queued)
}

// localPorts returns the local port of each selected socket, if it is in wanted. wanted must be sorted.
func localPorts(wanted []uint32, selects socketFilter) ([]uint32, error) {
	if len(wanted) == 0 {
		return nil, nil
	}
	var out []uint32
	for _, path := range []string{"/proc/self/net/tcp", "/proc/self/net/tcp6"} {
		f, err := os.Open(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue // no IPv6
		}
		if err != nil {
			return nil, fmt.Errorf("read TCP sockets: %w", err)
		}
		ports, err := scanPorts(f, wanted, selects)
		if err = errors.Join(err, f.Close()); err != nil {
			return nil, fmt.Errorf("read TCP sockets: %w", err)
		}
		out = append(out, ports...)
	}
	return out, nil
}

// scanPorts parses the format of /proc/net/tcp, "sl local_address rem_address st tx_queue:rx_queue …". Numbers
// are hexadecimal, and an address ends in ":port". It skips malformed lines.
func scanPorts(r io.Reader, wanted []uint32, selects socketFilter) ([]uint32, error) {
	var out []uint32
	sc := bufio.NewScanner(r)
	for sc.Scan() {
		f := strings.Fields(sc.Text())
		if len(f) < 5 {
			continue
		}
		_, portText, _ := strings.Cut(f[1], ":")
		queueText, _, _ := strings.Cut(f[4], ":")
		port, portErr := strconv.ParseUint(portText, 16, 16)
		queued, queueErr := strconv.ParseUint(queueText, 16, 32)
		_, isWanted := slices.BinarySearch(wanted, uint32(port))
		if portErr == nil && queueErr == nil && isWanted && selects(f[3], queued) {
			out = append(out, uint32(port))
		}
	}
	return out, sc.Err() //nolint:wrapcheck // the caller adds context
}
