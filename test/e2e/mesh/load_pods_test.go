//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"aether.io/aether/test/framework/traffic"
)

// path is one way for the client to reach the server.
type path struct {
	name      string
	dial      traffic.Dial
	http, tcp string // addresses
	envoys    []int  // PIDs of the proxies on the way
}

func (r rig) path(name string) path {
	return path{name: name, dial: r.from("client"), http: r.ServiceAddress("server", "80"), tcp: r.ServiceAddress("server", "90")}
}

// get sends one request and returns the name of the pod that responded.
func get(ctx context.Context, transport *http.Transport, address string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address, http.NoBody)
	if err != nil {
		return "", err
	}
	req.Header.Set("echo-body", "ok")
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if _, err := io.Copy(io.Discard, resp.Body); err != nil || resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s (read error: %w)", resp.Status, err)
	}
	return resp.Header.Get("echo-backend"), nil
}

// clients returns HTTP clients that keep one connection each until disconnect is called.
func (p path) clients(n int) (clients []*http.Transport, disconnect func()) {
	for range n {
		clients = append(clients, &http.Transport{DialContext: p.dial})
	}
	return clients, func() {
		for _, c := range clients {
			c.CloseIdleConnections()
		}
	}
}

// load runs the clients. Each sends a request whenever next returns true, and passes its latency to done.
func (r rig) load(p path, clients []*http.Transport, next func() bool, done func(time.Duration)) {
	var all sync.WaitGroup
	for _, transport := range clients {
		all.Go(func() {
			for next() {
				began := time.Now()
				if _, err := get(r.Context(), transport, p.http); err != nil {
					r.Error(err)
					return
				}
				done(time.Since(began))
			}
		})
	}
	all.Wait()
}

// latencies sends one request each millisecond. A late request does not delay the ones after it.
func (r rig) latencies(p path) (samples []float64) {
	const requests = 3000
	var sent atomic.Int64
	var mu sync.Mutex
	clients, disconnect := p.clients(4)
	defer disconnect()
	began := time.Now()
	r.load(p, clients, func() bool {
		n := sent.Add(1)
		<-time.After(time.Until(began.Add(time.Duration(n) * time.Millisecond)))
		return n <= requests
	}, func(took time.Duration) {
		mu.Lock()
		defer mu.Unlock()
		samples = append(samples, milliseconds(took))
	})
	return samples
}

const (
	connections = 32
	saturation  = 2 * time.Second
	warmUp      = 250 * time.Millisecond
)

// saturate returns the number of requests that new clients complete.
func (r rig) saturate(p path) float64 {
	clients, disconnect := p.clients(connections)
	defer disconnect()
	return r.loadFor(saturation, p, clients)
}

// loadFor returns the number of requests that the clients complete without pauses.
func (r rig) loadFor(d time.Duration, p path, clients []*http.Transport) float64 {
	var requests atomic.Int64
	end := time.Now().Add(d)
	r.load(p, clients, func() bool { return time.Now().Before(end) }, func(time.Duration) { requests.Add(1) })
	return float64(requests.Load())
}

func (r rig) requestRate(p path) []float64 { return []float64{r.saturate(p) / saturation.Seconds()} }

// requestCost returns the Envoys' CPU time per keep-alive request in microseconds. It excludes the handshakes.
func (r rig) requestCost(p path) []float64 {
	clients, disconnect := p.clients(connections)
	defer disconnect()
	r.loadFor(warmUp, p, clients)
	before := r.cpuTime(p.envoys)
	requests := r.loadFor(saturation, p, clients)
	return []float64{float64((r.cpuTime(p.envoys) - before).Microseconds()) / requests}
}

// cpuTime returns the total run time of the processes' threads.
func (r rig) cpuTime(pids []int) (total time.Duration) {
	for _, pid := range pids {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid)) // the pattern is valid
		for _, file := range threads {
			var ran time.Duration
			text, err := os.ReadFile(file)
			if err == nil {
				_, err = fmt.Sscan(string(text), &ran)
			}
			if err != nil {
				r.Fatal(err)
			}
			total += ran
		}
	}
	return total
}

// byteRate echoes this number of chunks of this size.
const chunks, chunk = 256, 1 << 20

func (r rig) byteRate(p path) []float64 {
	s := r.open(p.dial, p.tcp)
	defer s.Conn.Close()
	if err := s.Conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		r.Fatal(err)
	}
	began, data := time.Now(), make([]byte, chunk)
	go func() { // a failed write makes the read below fail
		for range chunks {
			if _, err := s.Conn.Write(data); err != nil {
				return
			}
		}
	}()
	buffer := make([]byte, chunk)
	for range chunks {
		if _, err := io.ReadFull(s.Conn, buffer); err != nil {
			r.Fatal(err)
		}
	}
	return []float64{chunk * chunks / 1e6 / time.Since(began).Seconds()}
}
