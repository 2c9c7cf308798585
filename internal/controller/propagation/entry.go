package propagation

import (
	"fmt"
	"time"

	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/plural"
)

// State is the outcome of a batch.
type State string

// The states of an entry.
const (
	Live        State = "live"        // all affected connected proxies applied it
	Rejected    State = "refused"     // Envoy rejected a resource and keeps its previous version
	Quarantined State = "quarantined" // some objects were quarantined; the rest are live
	NoEffect    State = "no effect"   // no resource changed
	NoProxies   State = "no proxies"  // no proxy connected within Timeout
	Late        State = "late"        // a proxy did not respond within Timeout
)

// Entry describes one batch and its outcome.
type Entry struct {
	At          time.Time     `json:"at"`
	Cause       []string      `json:"cause,omitempty"`       // changed files
	Objects     []string      `json:"objects"`               // Kind/namespace/name, sorted; a "-" prefix marks a deletion
	Quarantined []string      `json:"quarantined,omitempty"` // subset of Objects
	Refused     []string      `json:"refused,omitempty"`     // resources that Envoy rejected
	Start       bool          `json:"start,omitempty"`       // this is the source's initial list
	Changed     int           `json:"changed"`               // resources sent; if Start, those that proxies did not have yet
	Removed     int           `json:"removed"`               // resources removed
	Statuses    int           `json:"statuses"`              // statuses changed
	Compile     time.Duration `json:"compileNs"`             // time until the resources were published
	LiveAfter   time.Duration `json:"liveNs,omitempty"`      // time until Envoy acknowledged, if Live or Quarantined
	State       State         `json:"state"`
	Proxies     int           `json:"proxies"` // number of proxies that applied it
}

// String returns a one-line summary.
func (e Entry) String() string {
	return e.subject() + ": " + e.outcome()
}

func (e Entry) subject() string {
	if e.Start {
		return fmt.Sprintf("%d %s loaded", len(e.Objects), plural.For(len(e.Objects), "object"))
	}
	return list(e.Objects)
}

func (e Entry) outcome() string {
	live := fmt.Sprintf("live in %d %s after %s", e.Proxies, plural.For(e.Proxies, "proxy"), round(e.LiveAfter))
	switch e.State {
	case NoEffect:
		return "no resource changes"
	case Live:
		if e.Start && e.Changed == 0 {
			return "proxies are up to date"
		}
		return e.effect() + ", " + live
	case Quarantined:
		rejection := fmt.Sprintf("quarantined %s, rejected by Envoy", list(e.Quarantined))
		if len(e.Quarantined) == len(e.Objects) {
			rejection = "quarantined, rejected by Envoy"
		}
		if e.Start && e.Changed == 0 {
			return "proxies are up to date; " + rejection
		}
		if len(e.Quarantined) == len(e.Objects) || e.LiveAfter == 0 {
			return rejection
		}
		return e.effect() + ", " + live + "; " + rejection
	case Rejected:
		return e.effect() + ", rejected by Envoy: " + list(e.Refused)
	case NoProxies, Late:
	}
	if e.Start {
		return fmt.Sprintf("%s (live in %d)", e.State, e.Proxies)
	}
	return fmt.Sprintf("%s, %s (live in %d)", e.effect(), e.State, e.Proxies)
}

func (e Entry) effect() string {
	verb := "changed"
	if e.Start {
		verb = "differ"
		if e.Changed == 1 {
			verb = "differs"
		}
	}
	s := fmt.Sprintf("%d %s %s", e.Changed, plural.For(e.Changed, "resource"), verb)
	if e.Removed > 0 {
		s += fmt.Sprintf(", %d removed", e.Removed)
	}
	return s
}

// list joins the first three names and counts the rest.
func list(names []string) string { return abridge.Names(names, 3) }

func round(d time.Duration) time.Duration {
	if d < time.Second {
		return d.Round(100 * time.Microsecond)
	}
	return d.Round(10 * time.Millisecond)
}
