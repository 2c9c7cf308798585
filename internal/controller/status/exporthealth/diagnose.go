package exporthealth

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/fleet"
)

// maxNamed is the number of failing proxies that a message lists.
const maxNamed = 3

// diagnosis is a value of the TelemetryDelivered condition. The zero value means no result.
type diagnosis struct {
	status          metav1.ConditionStatus
	reason, message string
}

// failure is a proxy whose telemetry check fails.
type failure struct {
	proxy string
	cause fleet.Cause
	since time.Time
}

// diagnose combines the telemetry checks of the connected proxies, and counts those that fail.
func diagnose(proxies []fleet.Proxy, address string) (d diagnosis, failing int) {
	var failures []failure
	connected := 0
	for _, p := range proxies {
		if !p.Connected {
			continue
		}
		connected++
		switch i := slices.IndexFunc(p.Status.Checks, func(c fleet.Check) bool { return c.Name == fleet.CheckTelemetry }); {
		case i < 0: // nothing exported yet
		case p.Status.Checks[i].State == fleet.CheckFailed:
			failures = append(failures, failure{p.ID, fleet.ParseCause(p.Status.Checks[i].Reason), p.Status.Checks[i].Since})
		case d.status == "":
			d = diagnosis{metav1.ConditionTrue, configv1.MeshConfigReasonDelivered, "the collector at " + address + " accepts the proxies' telemetry"}
		}
	}
	if len(failures) > 0 {
		d = describe(failures, connected, address)
	}
	return d, len(failures)
}

// describe reports the most common cause and names the proxies that have failed longest.
func describe(failures []failure, connected int, address string) diagnosis {
	votes := map[fleet.Cause]int{}
	for _, f := range failures {
		votes[f.cause]++
	}
	common := slices.MinFunc(slices.Collect(maps.Keys(votes)), func(a, b fleet.Cause) int {
		return cmp.Or(cmp.Compare(votes[b], votes[a]), cmp.Compare(a.String(), b.String()))
	})
	slices.SortFunc(failures, func(a, b failure) int { return cmp.Or(a.since.Compare(b.since), cmp.Compare(a.proxy, b.proxy)) })
	var names []string
	for _, f := range failures[:min(len(failures), maxNamed)] {
		text := f.proxy + " since " + f.since.UTC().Format(time.RFC3339)
		if f.cause != common {
			text += ", " + f.cause.Text
		}
		names = append(names, text)
	}
	if more := len(failures) - maxNamed; more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	return diagnosis{metav1.ConditionFalse, common.Reason, fmt.Sprintf(
		"%d of %d connected proxies cannot export telemetry to %s: %s (%s); traffic is not affected",
		len(failures), connected, address, common.Text, strings.Join(names, "; "))}
}
