package progress

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/process/inspect"
)

// maxReported limits the status changes printed at once in text output. The rest are counted.
const mostTold = 10

// problemTracker remembers which problems were reported, so that only changes are printed.
type troubles struct{ told map[string]string } // by object

func newTroubles() *troubles { return &troubles{told: map[string]string{}} }

// statusChange is a new, changed or resolved problem of one object.
type verdict struct {
	object string
	text   string
	bad    bool
	detail json.RawMessage
}

// update records the current problems and returns the changes: first new problems, then resolved ones,
// each sorted by object. A missing status counts as a problem only after statuses have settled.
func (t *troubles) news(a answer) []verdict {
	now, detail := map[string]string{}, map[string]json.RawMessage{}
	there := map[string]bool{}
	for _, d := range a.docs {
		name := printer.ObjectName(d)
		there[name] = true
		if list := printer.Trouble(d); len(list) > 0 {
			now[name], detail[name] = strings.Join(list, "; "), d.Status
		}
	}
	for _, o := range a.idle {
		if a.settled {
			now[o] = printer.WhyIdle(o)
		} else if t.told[o] != "" {
			now[o] = t.told[o]
		}
	}
	var out []verdict
	for _, o := range slices.Sorted(maps.Keys(now)) {
		if now[o] != t.told[o] {
			out = append(out, verdict{object: o, text: now[o], bad: true, detail: detail[o]})
		}
	}
	for _, o := range slices.Sorted(maps.Keys(t.told)) {
		if now[o] == "" && there[o] {
			out = append(out, verdict{object: o, text: "all problems resolved"})
		}
	}
	t.told = now
	return out
}

// requestRefresh wakes Watch without blocking.
func (n *Narrator) lookAtStatuses() {
	select {
	case n.look <- struct{}{}:
	default: // a refresh is already pending
	}
}

// refreshInterval is how often Watch polls for changes that have no event, such as a freed port or a
// rejection by Envoy. If responses are slow, Watch polls less often, to use at most 1% of the time.
const lookEvery = time.Second

// Watch prints changes to object problems and bound ports until ctx is done. Call it after AwaitReady.
func (n *Narrator) Watch(ctx context.Context) error {
	controller := inspect.NewClient(n.c.State.ControllerSocket())
	defer controller.Close()
	return n.watch(ctx, controller)
}

func (n *Narrator) watch(ctx context.Context, controller *inspect.Client) error {
	again := time.NewTimer(lookEvery)
	defer again.Stop()
	calm := true // if statuses did not settle last time, periodic refreshes do not wait for them
	for {
		wait := patience
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-n.look:
		case <-again.C:
			if !calm {
				wait = 0
			}
		}
		statuses := settledStatuses(ctx, controller, wait)
		calm = statuses.calm()
		ports, known := boundPorts(ctx, controller)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		n.mu.Lock()
		if statuses.given {
			n.tellTroubles(time.Now(), statuses)
		}
		if known {
			n.tellPorts(time.Now(), ports)
		}
		n.mu.Unlock()
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(Rest(statuses.took)):
		}
		again.Reset(max(lookEvery, 100*statuses.took))
	}
}

// reportProblems prints the problems that changed since the last call. The caller must hold mu.
func (n *Narrator) tellTroubles(at time.Time, statuses answer) {
	news := n.troubles.news(statuses)
	for i, v := range news {
		if i == mostTold && !n.c.JSON {
			n.print(line{At: at, Kind: "status", Message: fmt.Sprintf("! %s not shown; run aetherctl status --dir %s to see all", printer.Plural(len(news)-i, "object"), n.c.Dir)})
			return
		}
		mark := ""
		if v.bad {
			mark = "! "
		}
		n.print(line{At: at, Process: "controller", Kind: "status", Message: mark + v.object + ": " + v.text, Detail: v.detail})
	}
}
