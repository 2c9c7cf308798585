//go:build component

package compat_test

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const sharedLimits = `---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: limited}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: limited}]
  rateLimits:
  - {shared: true, requests: 100000, unit: Day}
  - {shared: true, requests: 1000, unit: Second, per: ClientAddress}
  - {shared: true, requests: 100000, unit: Hour, per: Header, header: X-Key}
`

// With other keys or buckets, an upgrade would reset every count, and old and new proxies would each admit the whole
// limit. The names depend on the controller, Envoy and the proxy. TestLongSharedLimits checks the values in Valkey.
func TestSharedLimitsKeepTheirKeys(t *testing.T) {
	t.Parallel()
	want := sharedBuckets(t, released(t, build.LatestRelease()))
	got := sharedBuckets(t, current(t))
	diff := cmp.Diff(want, got)
	if diff != "" {
		t.Errorf("the keys and buckets of shared rate limits changed (-release +this tree):\n%s", diff)
	}
}

// sharedBuckets returns the buckets in which a tree counts a request with the header, and another without it.
func sharedBuckets(t *testing.T, tr tree) []string {
	t.Helper()
	const flag = "--controller-flag=--rate-limit-store"
	const count = 5 // for the proxy's probe, the route, the address, the header and the missing header
	store := startBucketRecorder(t)
	s := newStandalone(t)
	s.config.Args = append(s.config.Args, flag+"="+store.address, flag+"-tls=false", flag+"-installation=test")
	write(t, filepath.Join(s.config.Dir, "limited.yaml"), fixture.Route("limited", fixture.ValidMatch)+sharedLimits)
	in := s.start(t, tr.bin)
	wait.For(t, "the proxy uses all buckets", func() error {
		for _, header := range []http.Header{{"X-Key": {"Ann"}}, nil} {
			err := s.expectStatus(t, http.StatusOK, "limited.example.com", header)
			if err != nil {
				return err
			}
		}
		buckets := store.buckets()
		return wait.Expect(len(buckets) >= count, "the buckets are %q, want %d", buckets, count)
	}, patiently)
	stop(t, in)
	return store.buckets()
}

// bucketRecorder replaces Valkey, which make check does not install. It admits every request.
type bucketRecorder struct {
	address string

	mu   sync.Mutex // guards seen
	seen names
}

func startBucketRecorder(t *testing.T) *bucketRecorder {
	t.Helper()
	listener := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	t.Cleanup(func() { listener.Close() })
	r := &bucketRecorder{address: listener.Addr().String(), seen: names{}}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go r.serve(conn)
		}
	}()
	return r
}

// serve returns when the proxy closes the connection.
func (r *bucketRecorder) serve(conn net.Conn) {
	defer conn.Close()
	reader := bufio.NewReader(conn)
	for {
		command, err := readCommand(reader)
		if err != nil {
			return
		}
		if !strings.EqualFold(command[0], "EVALSHA") {
			fmt.Fprint(conn, "-ERR unknown command\r\n")
			continue
		}
		r.record(command[3:])
		fmt.Fprint(conn, "*2\r\n:0\r\n:0\r\n")
	}
}

// record takes the script's arguments: the keys, and then the bucket, the interval and the burst for each key.
func (r *bucketRecorder) record(args []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	keys := len(args) / 4
	for i, key := range args[:keys] {
		r.seen.addf("%s %s", key, args[keys+3*i:][:3])
	}
}

func (r *bucketRecorder) buckets() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.seen))
}

// readCommand reads a RESP array of bulk strings.
func readCommand(reader *bufio.Reader) ([]string, error) {
	var count int
	_, err := fmt.Fscanf(reader, "*%d\n", &count)
	if err != nil {
		return nil, err
	}
	command := make([]string, count)
	for i := range command {
		var size int
		_, err = fmt.Fscanf(reader, "$%d\n", &size)
		if err != nil {
			return nil, err
		}
		text := make([]byte, size+len("\r\n"))
		_, err = io.ReadFull(reader, text)
		if err != nil {
			return nil, err
		}
		command[i] = string(text[:size])
	}
	return command, nil
}
