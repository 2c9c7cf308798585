//go:build component && linux

package mesh_test

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/must"
)

var onlyVariants = flag.String("variants", "", "regular expression that selects the rows of BenchmarkPrices")

// workload is one kind of traffic. A turn performs the given number of operations on each connection.
type workload struct {
	name, unit              string
	http, collector         bool
	connections, operations int
	operate                 func(*bufio.ReadWriter) error
	variants                []variant
}

// BenchmarkPrices prints the CPU time that Envoy spends on both hops of a call, for the mesh's configuration
// and for variants that each lack one part of it. All variants run in one Envoy and take turns, so that other
// load on the machine affects them equally. An iteration gives each one turn: run it with -benchtime 200x.
func BenchmarkPrices(b *testing.B) {
	for _, w := range []workload{
		{name: "HTTP", unit: "request", http: true, connections: 8, operations: 8, operate: request("/"), variants: httpVariants()},
		{name: "HTTPCollector", unit: "request", http: true, collector: true, connections: 8, operations: 8, operate: request("/"), variants: collectorVariants()},
		{name: "HTTPRules", unit: "request", http: true, connections: 8, operations: 8, operate: request(rulePath), variants: ruleVariants()},
		{name: "HTTPBody", unit: "MiB uploaded", http: true, connections: 1, operations: 4, operate: upload(1 << 20), variants: bufferVariants()},
		{name: "TCPMessage", unit: "round trip", connections: 8, operations: 16, operate: echoed(100), variants: tcpVariants()},
		{name: "TCPStream", unit: "8 MiB echoed", connections: 1, operations: 1, operate: echoed(8 << 20), variants: append(tcpVariants(), bufferVariants()...)},
	} {
		b.Run(w.name, func(b *testing.B) {
			r := newRig(b, plan.Config{AccessLog: "/dev/null", Collector: w.collector, ClientAge: 24 * time.Hour}) // the clients never reconnect
			w.compare(b, r.cpuClock(), r.paths(w))
		})
	}
}

// BenchmarkStalledStreams prints the memory that both hops hold for a TCP stream whose receiver does not read.
// Run it with -benchtime 1x.
func BenchmarkStalledStreams(b *testing.B) {
	const streams = 8
	r := newRig(b, plan.Config{})
	fmt.Printf("%-60s %20s %20s\n", "KiB per stream", "Envoy's heap", "accepted from sender")
	for _, p := range r.paths(workload{variants: bufferVariants()}) {
		p.to.Listen(b, fmt.Sprint(":", echoPort))
		var group errgroup.Group
		var accepted atomic.Int64
		before, data := r.heap(), make([]byte, 64<<10)
		for range streams {
			conn := p.connect(b)
			group.Go(func() (err error) {
				for n := 0; err == nil; accepted.Add(int64(n)) {
					_ = conn.SetWriteDeadline(time.Now().Add(time.Second))
					n, err = conn.Write(data)
				}
				if errors.Is(err, os.ErrDeadlineExceeded) {
					return nil
				}
				return err
			})
		}
		must.NoError(r.t, group.Wait())
		fmt.Printf("%-60s %20d %20d\n", p.name, (r.heap()-before)/streams>>10, accepted.Load()/streams>>10)
	}
}

// paths returns the mesh's path first, and the paths of the selected variants and baselines after it.
func (r *rig) paths(w workload) []path {
	selected, err := regexp.Compile(*onlyVariants)
	must.NoError(r.t, err)
	variants := slices.DeleteFunc(w.variants, func(v variant) bool { return !selected.MatchString(v.name) })
	paths := r.variantPaths(w.http, append([]variant{{name: "mesh"}, {name: "mesh again, to show the noise"}}, variants...))
	return append(paths, r.minimalPath("two minimal hops behind the capture rules", w.http, true), r.minimalPath("two minimal hops", w.http, false))
}

func (w workload) compare(b *testing.B, cpu func() time.Duration, paths []path) {
	connections := make([][]*bufio.ReadWriter, len(paths))
	for i, p := range paths {
		w.serve(b, p.to)
		for range w.connections {
			conn := p.connect(b)
			connections[i] = append(connections[i], bufio.NewReadWriter(bufio.NewReader(conn), bufio.NewWriter(conn)))
		}
	}
	costs, ratios := make([][]float64, len(paths)), make([][]float64, len(paths))
	for round := 0; b.Loop(); round++ {
		for _, i := range rand.Perm(len(paths)) {
			warmUp := w.run(connections[i], 1) // Envoy has closed idle connections to the application
			before := cpu()
			if err := errors.Join(warmUp, w.run(connections[i], w.operations)); err != nil {
				b.Fatalf("%s: %v", paths[i].name, err)
			}
			costs[i] = append(costs[i], float64((cpu()-before).Microseconds())/float64(w.connections*w.operations))
		}
		for i := range paths {
			ratios[i] = append(ratios[i], costs[i][round]/costs[0][round])
		}
	}
	fmt.Printf("%-60s %20s %10s\n", w.name+", medians", "µs per "+w.unit, "to mesh")
	for i, p := range paths {
		fmt.Printf("%-60s %20.1f %+9.1f%%\n", p.name, median(costs[i]), 100*(median(ratios[i])-1))
	}
}

func median(samples []float64) float64 {
	slices.Sort(samples)
	return samples[len(samples)/2]
}

func (w workload) run(connections []*bufio.ReadWriter, operations int) error {
	var group errgroup.Group
	for _, conn := range connections {
		group.Go(func() (err error) {
			for i := 0; i < operations && err == nil; i++ {
				err = w.operate(conn)
			}
			return err
		})
	}
	return group.Wait()
}

func (w workload) serve(b *testing.B, p *pod) {
	if w.http {
		p.serve(b, echoPort)
		return
	}
	listener := p.Listen(b, fmt.Sprint(":", echoPort))
	go func() { // ends when the listener closes
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() { // ends when Envoy exits
				defer conn.Close()
				_, _ = io.Copy(conn, conn)
			}()
		}
	}()
}

const requestHeaders = " HTTP/1.1\r\nHost: server\r\nUser-Agent: Go-http-client/1.1\r\nAccept-Encoding: gzip\r\nEcho-Body: ok\r\n"

func request(path string) func(*bufio.ReadWriter) error {
	message := []byte("GET " + path + requestHeaders + "\r\n")
	return func(conn *bufio.ReadWriter) error { return roundTrip(conn, message) }
}

func upload(size int) func(*bufio.ReadWriter) error {
	message := append(fmt.Appendf(nil, "POST /%sContent-Length: %d\r\n\r\n", requestHeaders, size), make([]byte, size)...)
	return func(conn *bufio.ReadWriter) error { return roundTrip(conn, message) }
}

func roundTrip(conn *bufio.ReadWriter, message []byte) error {
	if err := send(conn, message); err != nil {
		return err
	}
	resp, err := http.ReadResponse(conn.Reader, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return errors.New(resp.Status)
	}
	_, err = io.Copy(io.Discard, resp.Body)
	return err
}

func send(conn *bufio.ReadWriter, message []byte) error {
	_, err := conn.Write(message)
	return errors.Join(err, conn.Flush())
}

// echoed returns an operation that sends bytes and reads them back.
func echoed(size int) func(*bufio.ReadWriter) error {
	message := make([]byte, size)
	return func(conn *bufio.ReadWriter) error {
		var group errgroup.Group
		group.Go(func() error { return send(conn, message) })
		_, err := io.ReadFull(conn, make([]byte, size))
		return errors.Join(err, group.Wait())
	}
}

// cpuClock returns a function that reads the CPU time of Envoy's process.
func (r *rig) cpuClock() func() time.Duration {
	r.sync()
	conn, err := new(net.Dialer).DialContext(r.t.Context(), "unix", r.plane.AdminSocket())
	must.NoError(r.t, err)
	defer conn.Close()
	file, err := conn.(*net.UnixConn).File()
	must.NoError(r.t, err)
	defer file.Close()
	envoy, err := unix.GetsockoptUcred(int(file.Fd()), unix.SOL_SOCKET, unix.SO_PEERCRED)
	must.NoError(r.t, err)
	return func() time.Duration {
		var now unix.Timespec
		must.NoError(r.t, unix.ClockGettime(^envoy.Pid<<3|2, &now)) // the ID that clock_getcpuclockid(3) returns
		return time.Duration(now.Nano())
	}
}
