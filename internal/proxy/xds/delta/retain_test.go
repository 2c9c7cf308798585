package delta

import (
	"slices"
	"strings"
	"testing"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/model/resource"
)

// Scope lookup keys for the two layouts of route table T.
const (
	single  = "T|*"
	perHost = "T|%REQ(:AUTHORITY)%"
)

// tableResources returns the given scopes, their cluster, and a listener with the given lookup key.
func tableResources(t *testing.T, key string, scopes ...string) set {
	s := set{}
	s.put(clusterRes(t, "a", "1"))
	s.put(endpointsRes(t, "a", "1"))
	s.put(listenerRes(t, "l", key))
	for _, n := range scopes {
		s.put(scopeRes(t, n, "a", "1"))
	}
	return s
}

// badListener returns a listener that the model rejects.
func badListener(t *testing.T, key string) *resource.Resource {
	r := listenerRes(t, "l", key)
	var m listenerv3.Listener
	if err := proto.Unmarshal(r.Payload, &m); err != nil {
		t.Fatal(err)
	}
	m.FilterChains[0].Name = "BAD"
	return mustNew(t, "l", &m)
}

// removed lists the scopes that were removed since the last call.
func (b *fixture) removed() []string {
	var out []string
	for _, line := range b.sent {
		names, ok := strings.CutPrefix(line, "scope ")
		if !ok {
			continue
		}
		for n := range strings.SplitSeq(names, ",") {
			if gone, ok := strings.CutPrefix(n, "-"); ok {
				out = append(out, gone)
			}
		}
	}
	b.sent = nil
	return out
}

func (b *fixture) goTo(s set) {
	b.t.Helper()
	b.tracker.Update(b.diff(s, false))
	b.settle()
}

func (b *fixture) expect(what string, retained, removed []string) {
	b.t.Helper()
	if got := b.tracker.Retained(); !slices.Equal(got, retained) {
		b.t.Errorf("%s: kept %q, want %q", what, got, retained)
	}
	if got := b.removed(); !slices.Equal(got, removed) {
		b.t.Errorf("%s: removed %q, want %q", what, got, removed)
	}
}

func TestLayoutChangeRetainsScopesUntilRelease(t *testing.T) {
	one := func() set { return tableResources(t, single, "T|*") }
	many := func() set { return tableResources(t, perHost, "T|*others", "T|a", "T|b") }
	for name, tt := range map[string]struct {
		from, to set
		retained []string
	}{
		"one scope becomes many": {one(), many(), []string{"T|*"}},
		"many scopes become one": {many(), one(), []string{"T|*others", "T|a", "T|b"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t, 1)
			b.connect()
			b.goTo(tt.from)
			b.goTo(tt.to)
			b.expect("layout changed", tt.retained, nil)
			b.tracker.Release([]string{"T|c"})
			b.settle()
			b.expect("something else released", tt.retained, nil)
			due := b.tracker.Retained()
			b.tracker.Release(due)
			b.settle()
			b.expect("released", nil, tt.retained)
			b.tracker.Release(due)
			b.settle()
			b.expect("released twice", nil, nil)
		})
	}
}

func TestScopesAreRemovedImmediatelyWithoutLayoutChange(t *testing.T) {
	all := tableResources(t, perHost, "T|*others", "T|a", "T|b", "T|*:trial", "other")
	b := newFixture(t, 1)
	b.connect()
	b.goTo(all)
	b.goTo(tableResources(t, perHost, "T|*others", "T|a"))
	b.expect("a host and unreachable scopes were deleted", nil, []string{"T|*:trial", "T|b", "other"})
	elsewhere := tableResources(t, "U|*", "U|*")
	b.goTo(elsewhere)
	b.expect("the table is gone", nil, []string{"T|*others", "T|a"})
}

func TestRetainedScopeThatIsDesiredAgainIsNotRemoved(t *testing.T) {
	b := newFixture(t, 1)
	b.connect()
	b.goTo(tableResources(t, single, "T|*"))
	b.goTo(tableResources(t, perHost, "T|*others", "T|a"))
	due := b.tracker.Retained()
	b.goTo(tableResources(t, single, "T|*"))
	b.expect("back", []string{"T|*others", "T|a"}, nil)
	b.tracker.Release(due)
	b.settle()
	b.expect("the released scope is desired again", []string{"T|*others", "T|a"}, nil)
	b.goTo(tableResources(t, perHost, "T|*others"))
	b.expect("back to per-host scopes, without the host", []string{"T|*"}, []string{"T|a"})
}

func TestRetainedScopesAreRemovedWithTheirTable(t *testing.T) {
	b := newFixture(t, 1)
	b.connect()
	b.goTo(tableResources(t, single, "T|*"))
	b.goTo(tableResources(t, perHost, "T|*others", "T|a"))
	b.goTo(tableResources(t, "U|*", "U|*"))
	b.expect("the table is gone", nil, []string{"T|*", "T|*others", "T|a"})
}

func TestReleaseSkipsScopesOfRunningListener(t *testing.T) {
	b := newFixture(t, 1)
	b.connect()
	b.goTo(tableResources(t, single, "T|*"))
	refused := tableResources(t, perHost, "T|*others", "T|a")
	refused.put(badListener(t, perHost))
	b.goTo(refused)
	b.expect("the new listener is rejected", []string{"T|*"}, nil)
	b.tracker.Release(b.tracker.Retained())
	b.settle()
	b.expect("released", []string{"T|*"}, nil)
	b.goTo(tableResources(t, perHost, "T|*others", "T|a"))
	b.tracker.Release(b.tracker.Retained())
	b.settle()
	b.expect("released when the listener is accepted", nil, []string{"T|*"})
}

func TestScopesStayRetainedAfterReconnect(t *testing.T) {
	b := newFixture(t, 1)
	b.connect()
	b.goTo(tableResources(t, single, "T|*"))
	b.goTo(tableResources(t, perHost, "T|*others", "T|a"))
	b.connect()
	b.settle()
	b.expect("connected again", []string{"T|*"}, nil)
	b.tracker.Release(b.tracker.Retained())
	b.settle()
	b.expect("released", nil, []string{"T|*"})
}
