//go:build component && linux

package transfer_test

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/test/framework/exchange"
	"aether.io/aether/test/framework/testbed"
	"aether.io/aether/test/framework/wait"
)

// checkAccessLog checks that a Gateway logs no cut response as complete, apart from the accepted differences.
func (p plan) checkAccessLog(t *testing.T, bed *testbed.Bed, results []result) {
	cut := map[string]result{}
	for _, r := range results {
		if r.cutAtGateway() && r.acceptedAs() == "" {
			cut[r.through.Path] = r
		}
	}
	entries := map[string]testbed.LogEntry{}
	wait.For(t, "the access log has each cut response", func() error {
		missing := maps.Clone(cut)
		for _, entry := range bed.AccessLog() {
			entries[entry.Path] = entry
			delete(missing, entry.Path)
		}
		return wait.Expect(len(missing) == 0, "missing: %v", slices.Collect(maps.Values(missing)))
	})
	wrong := 0
	for _, path := range slices.Sorted(maps.Keys(cut)) {
		entry := entries[path]
		if strings.Trim(entry.Flags, "-") != "" || entry.Details != "via_upstream" {
			continue
		}
		wrong++
		if wrong <= max(*shownFlag, 1) {
			t.Errorf("logged as complete: %s\n%s", p.describe(cut[path]), entry.Line)
		}
	}
	t.Logf("%5d of %d cut responses are logged as complete", wrong, len(cut))
}

// cutAtGateway reports whether a response passed a single Envoy, and ended with an error that the client did not cause.
func (r result) cutAtGateway() bool {
	single := r.route.Path == testbed.HTTPRoute || r.route.Path == testbed.Ingress
	wanted := r.Ending == exchange.Orderly || r.Ending == exchange.ServerAborts || r.Ending == exchange.ServerDies
	return single && wanted && r.through.Status == http.StatusOK && r.through.Response.Err != nil
}

// logLines returns the access log entries of an exchange, each after a line break.
func (r result) logLines(bed *testbed.Bed) string {
	var text strings.Builder
	for _, entry := range bed.AccessLog() {
		if entry.Path == r.through.Path {
			text.WriteString("\n" + entry.Source + ": " + strings.TrimSpace(entry.Line))
		}
	}
	return text.String()
}
