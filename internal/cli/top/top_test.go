package top_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/process/inspect"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var (
	epoch = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	cart  = inspect.Flow{Gateway: "edge/web", RouteKind: "HTTPRoute", Route: "shop/cart", Service: "shop/cart", Port: 80}
	db    = inspect.Flow{Client: "shop/cart", Service: "data/db", Port: 5432, TCP: true}
)

// script is a source that returns its readings in turn, and then fails.
type script []inspect.Traffic

func (s *script) Read(context.Context) (inspect.Traffic, error) {
	if len(*s) == 0 {
		return inspect.Traffic{}, errors.New("connection refused")
	}
	next := (*s)[0]
	*s = (*s)[1:]
	return next, nil
}

func (*script) Close() {}

func at(seconds time.Duration, series ...inspect.Series) inspect.Traffic {
	return inspect.Traffic{Since: epoch, Elapsed: seconds * time.Second, Series: series}
}

func succeeded(n uint64) inspect.Series {
	return inspect.Series{ID: 1, Flow: cart, Security: inspect.MutualTLS, Count: n}
}

func failed(n uint64) inspect.Series {
	return inspect.Series{ID: 2, Flow: cart, Failed: true, Count: n}
}

func took(from, to uint32, n uint64) inspect.Series {
	return inspect.Series{ID: 3, Flow: cart, Latency: []inspect.Bucket{{Range: inspect.Range{From: from, To: to}, Count: n}}}
}

// run polls as often as the longest script has readings.
func run(t *testing.T, f top.Filter, scripts ...script) top.Report {
	t.Helper()
	sources, polls := map[string]top.Source{}, 0
	for n, s := range scripts {
		sources[fmt.Sprint("pod-", n)], polls = &s, max(polls, len(s))
	}
	var m top.Monitor
	m.SetSources(sources)
	for range polls {
		if err := m.Poll(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return m.Report(epoch, f)
}

func TestFigures(t *testing.T) {
	restarted, full := at(20, succeeded(500)), at(10, succeeded(10))
	restarted.Since, full.Full = epoch.Add(time.Minute), true
	steady := script{at(0), at(10, succeeded(10))}
	for name, c := range map[string]struct {
		scripts []script
		want    string // the figures of the route, and the gaps
	}{
		"the first reading is the baseline": {
			[]script{{at(0, succeeded(900), took(10, 12, 900)), at(10, succeeded(930), failed(10), took(10, 12, 900))}}, "4.0 75.00% - - mTLS []",
		},
		"histograms are merged before percentiles are taken": {
			[]script{{at(0), at(10, succeeded(98), took(200, 298, 98))}, {at(0), at(10, succeeded(2), took(40000, 50000, 2))}}, "10.0 100.00% 0.25ms 45ms mTLS []",
		},
		"each source has its own period": {[]script{steady, {at(0), at(5, succeeded(10))}}, "3.0 100.00% - - mTLS []"},
		"old readings leave the window": {
			[]script{{at(0), at(5, succeeded(1000)), at(10, succeeded(1010)), at(15, succeeded(1020))}}, "2.0 100.00% - - mTLS []",
		},
		"a series that was created again counts from zero": {
			[]script{{at(0, succeeded(50), took(10, 12, 50)), at(10, succeeded(10), took(1000, 1200, 10))}}, "1.0 100.00% 1.1ms 1.2ms mTLS []",
		},
		"an evicted series does not affect the others": {
			[]script{{at(0, succeeded(50), failed(50)), at(10, succeeded(60))}}, "1.0 100.00% - - mTLS []",
		},
		"a rare failure is visible": {[]script{{at(0), at(10, succeeded(99999), failed(1))}}, "10000.0 99.99% - - mTLS []"},
		"a restarted source starts again": {
			[]script{steady, {at(0, succeeded(1)), restarted}}, "1.0 100.00% - - mTLS [{pod-1 has just started recording}]",
		},
		"an unreachable source is named": {
			[]script{steady, {at(0)}}, "1.0 100.00% - - mTLS [{pod-1 unreachable: connection refused}]",
		},
		"a source at its limit is named": {
			[]script{{at(0), full}}, "1.0 100.00% - - mTLS [{pod-0 has reached its limit on series, so some routes or callers are missing}]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := run(t, top.Filter{NoServices: true}, c.scripts...)
			_, row, _ := strings.Cut(r.Text(), "edge/web")
			if got := fmt.Sprint(strings.Join(strings.Fields(row), " "), " ", r.Incomplete); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func mixed() script {
	return script{at(0, inspect.Series{ID: 4, Flow: db, Open: 9}), at(10, succeeded(30), took(400, 500, 30),
		inspect.Series{ID: 4, Flow: db, Security: inspect.MutualTLS, Open: 3},
		inspect.Series{ID: 5, Flow: db, Security: inspect.Plaintext, Count: 5},
		inspect.Series{ID: 6, Flow: inspect.Flow{Client: "web/\x1b[2J\tx", Service: "shop/cart", Port: 80}, Failed: true, Count: 1},
	)}
}

func TestText(t *testing.T) {
	const want = `03:04:05  last 10 s from 1 Envoy

ROUTE      KIND       GATEWAY   RPS  SUCCESS  P50     P99     SECURITY
shop/cart  HTTPRoute  edge/web  3.0  100.00%  0.45ms  0.50ms  mTLS

CALLER              SERVICE       RPS  SUCCESS  P50     P99     SECURITY
edge/web (Gateway)  shop/cart:80  3.0  100.00%  0.45ms  0.50ms  mTLS
web/\x1b[2J\tx      shop/cart:80  0.1  0.00%    -       -       -

CALLER     TCP DESTINATION  OPEN  OPENED/S  FAILED/S  SECURITY
shop/cart  data/db:5432     3     0.5       0.0       mTLS+plaintext
`
	if d := cmp.Diff(want, run(t, top.Filter{}, mixed()).Text()); d != "" {
		t.Error(d)
	}
}

func TestOutsideHostsHaveTheirOwnRows(t *testing.T) {
	const want = `03:04:05  last 10 s from 1 Envoy

CALLER     SERVICE              RPS  SUCCESS  P50  P99  SECURITY
shop/cart  a.test:80 (outside)  2.0  100.00%  -    -    -
shop/cart  b.test:80 (outside)  1.0  0.00%    -    -    -

CALLER     TCP DESTINATION              OPEN  OPENED/S  FAILED/S  SECURITY
shop/cart  [2001:db8::1]:443 (outside)  1     0.0       0.0       -
`
	got := run(t, top.Filter{}, script{at(0), at(10,
		inspect.Series{ID: 1, Flow: inspect.Flow{Client: "shop/cart", Host: "a.test", Port: 80}, Count: 20},
		inspect.Series{ID: 2, Flow: inspect.Flow{Client: "shop/cart", Host: "b.test", Port: 80}, Count: 10, Failed: true},
		inspect.Series{ID: 3, Flow: inspect.Flow{Client: "shop/cart", Host: "2001:db8::1", Port: 443, TCP: true}, Open: 1},
	)})
	if d := cmp.Diff(want, got.Text()); d != "" {
		t.Error(d)
	}
}

func TestNamespacesMatchEitherEnd(t *testing.T) {
	for namespace, want := range map[string][3]int{"edge": {1, 1, 0}, "shop": {1, 2, 1}, "data": {0, 0, 1}, "sho": {}} {
		r := run(t, top.Filter{Namespaces: []string{namespace}}, mixed())
		if got := [3]int{len(r.Routes), len(r.Services), len(r.TCP)}; got != want {
			t.Errorf("%s: got %v routes, services and TCP pairs, want %v", namespace, got, want)
		}
	}
}

func TestScreenFitsTheTerminal(t *testing.T) {
	r := run(t, top.Filter{}, mixed())
	for range 100 {
		r.Routes = append(r.Routes, r.Routes[0])
	}
	text := strings.NewReplacer("\x1b[H", "", "\x1b[K", "", "\x1b[J", "").Replace(r.Screen(40, 20))
	if strings.Count(text, "\n") != 19 || !strings.Contains(text, "more; --once shows all") || !strings.Contains(text, "data/db:5432") {
		t.Errorf("want 19 lines that include every table:\n%s", text)
	}
	for line := range strings.Lines(text) {
		if len(line) > 41 {
			t.Errorf("%q is wider than the terminal", line)
		}
	}
}

// tunnels counts the open connections of its sources.
type tunnels struct {
	mu   sync.Mutex
	open map[tunnel]bool
	peak int
}

type tunnel struct {
	*tunnels
	id int
}

func (c tunnel) Read(context.Context) (inspect.Traffic, error) {
	c.mu.Lock()
	c.open[c] = true
	c.peak = max(c.peak, len(c.open))
	c.mu.Unlock()
	<-time.After(time.Second)
	return inspect.Traffic{}, errors.New("forbidden")
}

func (c tunnel) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.open, c)
}

func TestConnectionsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, sources := &tunnels{open: map[tunnel]bool{}}, map[string]top.Source{}
		for n := range 500 {
			sources[fmt.Sprint("pod-", n)] = tunnel{all, n}
		}
		var m top.Monitor
		m.SetSources(sources)
		if err := m.Poll(t.Context()); err == nil || !strings.Contains(err.Error(), "pod-0: forbidden") {
			t.Errorf("got %v, want the error of the first source", err)
		}
		if m.Close(); all.peak > 64 || len(all.open) > 0 {
			t.Errorf("%d connections were open at once and %d remain, want at most 64 and none", all.peak, len(all.open))
		}
	})
}

func TestDenialsAndTotal(t *testing.T) {
	inside := inspect.Series{ID: 4, Flow: inspect.Flow{Client: "web/front", Peer: "shop/cart", Port: 8080}, Count: 7}
	outside := inspect.Series{ID: 5, Flow: inspect.Flow{Client: "data/db", Host: "example.com", Port: 443, TCP: true}, Audited: true, Count: 5}
	other := inspect.Series{ID: 6, Flow: inspect.Flow{Client: "data/db", Service: "data/cache", Port: 80}, Count: 60}
	before, after := at(0), at(10, succeeded(30), failed(10), other)
	before.Denials = []inspect.Series{inside}
	inside.Count += 20
	after.Denials = []inspect.Series{inside, outside}

	r := run(t, top.Filter{}, script{before, after}, script{before, after})
	const want = `DENIED CALLER  DESTINATION                PROTOCOL  POLICY        MODE     DENIED/S
web/front      shop/cart:8080             HTTP      AccessPolicy  Enforce  4.0
data/db        example.com:443 (outside)  TCP       EgressPolicy  Audit    1.0
`
	if !strings.HasSuffix(r.Text(), want) || r.Total.Requests != 200 || r.Total.Failures != 20 {
		t.Errorf("got the total %+v and\n%s\nwant 200 requests, 20 failures and\n%s", r.Total, r.Text(), want)
	}
	if r = run(t, top.Filter{Namespaces: []string{"shop"}}, script{before, after}); len(r.Denials) != 1 || r.Total.Requests != 40 {
		t.Errorf("got %+v and %+v, want only the namespace shop", r.Denials, r.Total)
	}
	if r = run(t, top.Filter{}, script{at(0), at(10)}); r.Total != nil {
		t.Errorf("got the total %+v without traffic", r.Total)
	}
}
