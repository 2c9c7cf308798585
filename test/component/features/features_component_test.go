//go:build component

// Package features_test runs every example in examples/features in both routeScopes modes and checks
// that the results are identical.
package features_test

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/test/component/features/example"
	"aether.io/aether/test/component/features/probe"
	"aether.io/aether/test/component/features/stage"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/wait"
)

var folder = flag.String("examples", "../../../examples/features", "the examples to run")

func TestExamples(t *testing.T) {
	all, err := example.ReadAll(*folder)
	if err != nil {
		t.Fatal(err)
	}
	if len(all) == 0 {
		t.Fatalf("no examples in %s", *folder)
	}
	modes := []*mode{startMode(t, "Single"), startMode(t, "PerHost")}
	for _, e := range all {
		t.Run(e.Name, func(t *testing.T) {
			x := prepare(t, e)
			var transcripts [][]record
			for _, m := range modes {
				t.Run(m.scopes, func(t *testing.T) {
					transcripts = append(transcripts, x.run(t, m))
				})
			}
			if t.Failed() || len(transcripts) < len(modes) {
				return
			}
			if diff := cmp.Diff(transcripts[0], transcripts[1]); diff != "" {
				t.Errorf("the modes differ (-%s +%s):\n%s", modes[0].scopes, modes[1].scopes, diff)
			}
		})
	}
}

// fixture is an example with its backends and generated certificates.
type fixture struct {
	*example.Example
	objects  []stage.Object
	certs    *stage.Certificates
	backends map[string][]*echo.Server // by the EndpointSlice's name
	ports    map[int]int
}

// prepare starts the example's backends.
func prepare(t *testing.T, e *example.Example) *fixture {
	t.Helper()
	objects, err := stage.Objects(e)
	if err != nil {
		t.Fatal(err)
	}
	made, err := stage.GenerateCertificates(e)
	if err != nil {
		t.Fatal(err)
	}
	x := &fixture{Example: e, objects: objects, certs: made, backends: map[string][]*echo.Server{}, ports: map[int]int{}}
	places := stage.Endpoints(objects)
	for name := range e.Backends {
		if !slices.ContainsFunc(places, func(p stage.Endpoint) bool { return p.Slice == name }) {
			t.Fatalf("backend %s: no EndpointSlice of that name has an address", name)
		}
	}
	for _, p := range places {
		config, err := made.Backend(e, p.Slice)
		if err != nil {
			t.Fatal(err)
		}
		handler, err := stage.Handler(e, p)
		if err != nil {
			t.Fatal(err)
		}
		s, err := echo.Start(t.Context(), echo.Config{Name: p.Slice, Address: p.Address, TLS: config, Handler: handler})
		if err != nil {
			t.Fatal(err)
		}
		x.ports[p.Port] = s.Port
		if e.Backends[p.Slice].Absent {
			s.Close() // connections to the port must be refused
			continue
		}
		t.Cleanup(s.Close)
		x.backends[p.Slice] = append(x.backends[p.Slice], s)
	}
	return x
}

// record is the result of a request, which must be the same in both modes.
type record struct {
	Request string
	Answer  probe.Response
	Seen    []echo.Seen
}

// run sends the example's requests in one mode.
func (x *fixture) run(t *testing.T, m *mode) []record {
	var transcript []record
	for _, without := range x.phases() {
		text, err := stage.Text(x.objects, x.certs.Objects, stage.Change{Scopes: m.scopes, Ports: x.ports, Without: without, Serial: m.next()})
		if err != nil {
			t.Fatal(err)
		}
		m.apply(t, text)
		m.expectStatuses(t, x, without)
		for i := range x.Requests {
			r := &x.Requests[i]
			if slices.Equal(r.Without, without) {
				transcript = append(transcript, x.send(t, m, r)...)
			}
		}
	}
	return transcript
}

// phases returns the example's distinct Without lists in order of first appearance.
func (x *fixture) phases() [][]string {
	var out [][]string
	add := func(without []string) {
		if !slices.ContainsFunc(out, func(o []string) bool { return slices.Equal(o, without) }) {
			out = append(out, without)
		}
	}
	for _, r := range x.Requests {
		add(r.Without)
	}
	for _, s := range x.Statuses {
		add(s.Without)
	}
	return out
}

// send sends a request r.Times times and reports unmet expectations.
func (x *fixture) send(t *testing.T, m *mode, r *example.Request) []record {
	t.Helper()
	p := &probe.Prober{Offset: m.offset, Trust: x.certs.Trust, Clients: x.certs.Clients, Backends: x.ports}
	log := m.accessLogSize()
	shares := map[string]int{}
	var ids []string
	var out []record
	for i := range r.Times {
		id := fmt.Sprintf("%s %s %d", m.scopes, r.Name, i)
		a := p.Send(t.Context(), r, id)
		seen := x.received(a.Backend(), id)
		if diffs := probe.Differences(a, seen, &r.Expect); len(diffs) > 0 {
			x.fail(t, r, diffs, a, seen)
			if r.Times > 1 {
				return nil
			}
		}
		who := a.Backend()
		if who == "" {
			who = fmt.Sprint(a.Status)
		}
		shares[who]++
		ids = append(ids, id)
		out = append(out, normalize(record{Request: r.Name, Answer: a, Seen: seen}))
	}
	var diffs []string
	if r.Expect.Shares != nil {
		diffs = append(diffs, probe.Counts("share of", r.Expect.Shares, shares)...)
	}
	if r.Expect.Copies != nil {
		x.waitForCopies(t.Context(), r, ids)
		copies := map[string]int{}
		for name := range x.backends {
			copies[name] = x.count(name, ids)
		}
		diffs = append(diffs, probe.Counts("requests at", r.Expect.Copies, copies)...)
	}
	if r.Expect.AccessLog != nil {
		m.awaitAccessLog(t, r, log)
	}
	if len(diffs) > 0 {
		x.fail(t, r, diffs, probe.Response{}, nil)
	}
	if r.Times > 1 || r.Follow {
		return nil // backend selection and cookies are random, so the modes cannot be compared
	}
	return out
}

// received returns the requests with the given ID that a backend received.
func (x *fixture) received(backend, id string) []echo.Seen {
	var out []echo.Seen
	for _, s := range x.backends[backend] {
		out = append(out, s.Requests(id)...)
	}
	return out
}

// count returns how many requests with the given IDs a backend received.
func (x *fixture) count(backend string, ids []string) int {
	n := 0
	for _, id := range ids {
		n += len(x.received(backend, id))
	}
	return n
}

// waitForCopies waits until each backend has received its minimum number of requests, because mirrored
// requests arrive asynchronously. On timeout it returns and the caller reports the counts.
func (x *fixture) waitForCopies(ctx context.Context, r *example.Request, ids []string) {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	for name, want := range r.Expect.Copies {
		for _, s := range x.backends[name] {
			for {
				grown := s.Recorded()
				if x.count(name, ids) >= want.Low {
					break
				}
				select {
				case <-grown:
				case <-ctx.Done():
					return
				}
			}
		}
	}
}

func (x *fixture) fail(t *testing.T, r *example.Request, diffs []string, a probe.Response, seen []echo.Seen) {
	t.Helper()
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n  sent: %s, %s to port %d\n", x.Name, r.Name, r.Send, r.Protocol, r.Port)
	for _, w := range diffs {
		fmt.Fprintf(&b, "  %s\n", w)
	}
	if a.Status != 0 {
		fmt.Fprintf(&b, "  answer: %d %s\n", a.Status, a.Protocol)
		for _, name := range slices.Sorted(maps.Keys(a.Headers)) {
			fmt.Fprintf(&b, "    %s: %s\n", strings.ToLower(name), strings.Join(a.Headers[name], ", "))
		}
		fmt.Fprintf(&b, "    %s\n", strings.ReplaceAll(strings.TrimSpace(a.Body), "\n", "\n    "))
	}
	for _, s := range seen {
		text, _ := json.Marshal(s) // only used in the failure message
		fmt.Fprintf(&b, "  backend saw: %s\n", text)
	}
	t.Error(b.String())
}

// normalize removes the values that vary between identical requests.
func normalize(r record) record {
	volatile := []string{"x-request-id", "date", echo.IDHeader, "x-envoy-upstream-service-time"}
	clean := func(h map[string][]string) map[string][]string {
		out := map[string][]string{}
		for name, values := range h {
			if !slices.Contains(volatile, strings.ToLower(name)) {
				out[name] = values
			}
		}
		return out
	}
	if r.Answer.Backend() != "" && strings.Contains(r.Answer.Headers.Get("content-type"), "application/") {
		r.Answer.Body = "" // the body duplicates r.Seen
	}
	delete(r.Answer.Headers, "Content-Length") // varies with the echoed body
	r.Answer.Headers = clean(r.Answer.Headers)
	r.Answer.Why = ""
	if r.Answer.Status == 101 {
		r.Answer.Body = ""
	}
	for i := range r.Seen {
		r.Seen[i].Headers = clean(r.Seen[i].Headers)
	}
	return r
}

// awaitAccessLog waits for an entry with the expected fields. Envoy writes in batches, so the entries of earlier
// requests can follow the offset too.
func (m *mode) awaitAccessLog(t *testing.T, r *example.Request, from int64) {
	t.Helper()
	_, _, authority, _ := r.Target()
	wait.For(t, fmt.Sprintf("%s: the access log has a line for %s with %v", m.scopes, authority, r.Expect.AccessLog), func() error {
		text, err := os.ReadFile(m.in.State.Log("access"))
		if err != nil || int64(len(text)) < from {
			return fmt.Errorf("read %d bytes, error %w", len(text), err)
		}
		for l := range bytes.SplitSeq(text[from:], []byte("\n")) {
			got := logFields(l)
			if got["host"] == authority && len(probe.Fields("access log", r.Expect.AccessLog, got)) == 0 {
				return nil
			}
		}
		return fmt.Errorf("got %s", text[from:])
	})
}

func logFields(text []byte) map[string]string {
	var line map[string]any
	_ = json.Unmarshal(text, &line) // An incomplete line has no fields.
	got := map[string]string{}
	for key, value := range line {
		if value != nil {
			got[key] = fmt.Sprint(value)
		}
	}
	return got
}

func (m *mode) accessLogSize() int64 {
	info, err := os.Stat(filepath.Clean(m.in.State.Log("access")))
	if err != nil {
		return 0
	}
	return info.Size()
}
