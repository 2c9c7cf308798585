//go:build component && long && linux

package transfer_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"aether.io/aether/test/framework/testbed"
)

func TestLongGeneratedExchanges(t *testing.T) {
	events := append(slices.Repeat(quickEvents(), 2), noEvent, testbed.MaximumAge)
	p := plan{test: t.Name(), tags: "component,long", seed: cmp.Or(*seedFlag, rand.Uint64()), count: 20_000, roundSize: 1000, events: events}
	p.checkCoverage(t)
	// Connections age for minutes, so they get proxies that the other events do not restart.
	groups := map[string][][]scenario{}
	for _, round := range p.selected() {
		name := "young connections"
		if round[0].event == testbed.MaximumAge {
			name = "old connections"
		}
		groups[name] = append(groups[name], round)
	}
	for name, rounds := range groups {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p.run(t, rounds)
		})
	}
}
