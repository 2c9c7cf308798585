package policyaudit

import (
	"fmt"
	"time"

	"aether.io/aether/internal/mesh/observe"
)

// nodeGaps reports the records that removed nodes may have taken with them.
func (in Input) nodeGaps(all policies, period Period) (gaps []string) {
	oldest, found := in.oldestAgent()
	if !found {
		return nil
	}
	if started := oldest.Record.Started; started.After(in.auditStart(oldest, all, period)) {
		gaps = append(gaps, "until "+stamp(started)+": no running agent is older, so nodes may have left the cluster with their records")
	}
	for namespace := range in.Namespaces {
		d := in.lastDeparture(namespace)
		if in.audits(namespace, all) && d.Until.After(in.auditStart(oldest, all.in(namespace), period)) {
			gaps = append(gaps, fmt.Sprintf("until %s: node %s may have run audited pods of namespace %s, and has left the cluster with its record", stamp(d.Until), d.Node, namespace))
		}
	}
	return gaps
}

// auditStart returns the time from which gaps count. An audit by a namespace's default can be older than any policy.
func (in Input) auditStart(a Agent, all policies, period Period) time.Time {
	start := later(in.cutoff(a), all.start())
	if start.IsZero() || period.From.Before(start) {
		return period.From
	}
	return start
}

func (in Input) lastDeparture(namespace string) (last observe.Departure) {
	for _, a := range in.Agents {
		for _, name := range []string{namespace, observe.AnyNamespace} {
			if d := a.Record.Departures[name]; d.Until.After(last.Until) {
				last = d
			}
		}
	}
	return last
}
