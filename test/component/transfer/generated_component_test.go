//go:build component && linux

package transfer_test

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"

	"aether.io/aether/test/framework/exchange"
	"aether.io/aether/test/framework/testbed"
)

var (
	seedFlag  = flag.Uint64("seed", 0, "seed of the generated exchanges (default: fixed, or random in the long test)")
	countFlag = flag.Int("exchanges", 0, "number of generated exchanges (default: the test's own)")
	firstFlag = flag.Int("first", 0, "index of the first generated exchange")
	shownFlag = flag.Int("shown", 3, "number of exchanges to print for each kind of difference")
)

func quickEvents() []testbed.Event {
	return []testbed.Event{testbed.ChangeRoute, testbed.ChangeListener, testbed.Drain, testbed.Shutdown}
}

func TestGeneratedExchanges(t *testing.T) {
	p := plan{test: t.Name(), tags: "component", seed: cmp.Or(*seedFlag, 1), count: 600, roundSize: 150, events: quickEvents()}
	p.checkCoverage(t)
	p.run(t, p.selected())
}

// plan describes a run in rounds. The exchanges of a round run at once, and share an event.
type plan struct {
	test, tags       string
	seed             uint64
	count, roundSize int
	events           []testbed.Event // the rounds take these in turn
}

func (p plan) rounds(first, count int) (rounds [][]scenario) {
	for i := first; i < first+count; i++ {
		if i == first || i%p.roundSize == 0 {
			rounds = append(rounds, nil)
		}
		last := len(rounds) - 1
		rounds[last] = append(rounds[last], draw(p.seed, i, p.events[i/p.roundSize%len(p.events)]))
	}
	return rounds
}

func (p plan) selected() [][]scenario { return p.rounds(*firstFlag, cmp.Or(*countFlag, p.count)) }

func (p plan) checkCoverage(t *testing.T) {
	all := slices.Concat(p.rounds(0, p.count)...)
	checkDrawn(t, all, func(s scenario) testbed.Event { return s.event }, p.events...)
	for _, r := range testbed.Routes() {
		checkDrawn(t, all, func(s scenario) testbed.Path { return s.route.Path }, r.Path)
		checkDrawn(t, all, func(s scenario) testbed.Policy { return s.route.Policy }, r.Policy)
		checkDrawn(t, all, func(s scenario) testbed.Transport { return s.route.Transport }, r.Transport)
	}
	checkDrawn(t, all, func(s scenario) exchange.Protocol { return s.protocol },
		exchange.BlockingHTTP10, exchange.BlockingHTTP11, exchange.HTTP11, exchange.HTTP2, exchange.HTTP3,
		exchange.GRPCUnary, exchange.GRPCStream, exchange.WebSocket, exchange.TCP)
	checkDrawn(t, all, func(s scenario) exchange.Framing { return s.Response.Framing },
		exchange.Length, exchange.Chunks, exchange.Trailers, exchange.UntilClose, exchange.Events)
	checkDrawn(t, all, func(s scenario) exchange.Ending { return s.Ending },
		exchange.ClientHalfCloses, exchange.ClientStaysOpen, exchange.UploadAborted, exchange.DownloadAborted,
		exchange.ServerAborts, exchange.ServerDies)
}

func checkDrawn[T ~string](t *testing.T, all []scenario, field func(scenario) T, values ...T) {
	t.Helper()
	for _, want := range values {
		if !slices.ContainsFunc(all, func(s scenario) bool { return field(s) == want }) {
			t.Fatalf("no scenario has the %T %q: choose another seed", want, want)
		}
	}
}

func (p plan) run(t *testing.T, rounds [][]scenario) {
	t.Logf("seed %d", p.seed)
	r := startRunner(t, slices.Concat(rounds...))
	var results []result
	for i, round := range rounds {
		if i > 0 {
			r.bed.Restore()
		}
		results = append(results, r.runRound(t, round)...)
	}
	p.report(t, r.bed, results)
	p.checkAccessLog(t, r.bed, results)
}

func (p plan) report(t *testing.T, bed *testbed.Bed, results []result) {
	counts := map[string]int{}
	for _, r := range results {
		d := r.difference()
		name := r.acceptedAs()
		if name != "" {
			counts["accepted: "+name]++
			continue
		}
		counts[string(d)]++
		if d != same && counts[string(d)] <= max(*shownFlag, 1) {
			t.Errorf("%s: %s%s", d, p.describe(r), r.logLines(bed))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%5d of %d: %s", counts[name], len(results), name)
	}
}

func (p plan) describe(r result) string {
	return fmt.Sprintf("%s\ndirect:  %s\nthrough: %s\n"+
		"repeat:  go test -tags %s ./test/component/transfer -run %s -seed %d -first %d -exchanges 1 # under load: -first %d -exchanges %d",
		r.scenario, r.direct, r.through, p.tags, p.test, p.seed, r.index, r.index-r.index%p.roundSize, p.roundSize)
}
