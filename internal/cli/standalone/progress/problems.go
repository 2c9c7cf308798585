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
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/process/inspect"
)

// maxReported limits the status changes printed at once in text output. The rest are counted.
const maxReported = 10

// problemTracker remembers which problems were reported, so that only changes are printed.
type problemTracker struct{ printed map[string]string } // by object

func newProblemTracker() *problemTracker { return &problemTracker{printed: map[string]string{}} }

// statusChange is a new, changed or resolved problem of one object.
type statusChange struct {
	object string
	text   string
	bad    bool
	detail json.RawMessage
}

// update records the current problems and returns the changes: first new problems, then resolved ones,
// each sorted by object. A missing status counts as a problem only after statuses have settled.
func (t *problemTracker) update(a statusResponse) []statusChange {
	now, detail := map[string]string{}, map[string]json.RawMessage{}
	exists := map[string]bool{}
	for _, d := range a.docs {
		name := printer.ObjectName(d)
		exists[name] = true
		if list := append(printer.Problems(d), printer.Notes(d)...); len(list) > 0 {
			now[name], detail[name] = strings.Join(list, "; "), d.Status
		}
	}
	for _, o := range a.idle {
		if a.settled {
			now[o] = printer.NoEffectReason(o, a.parents[o])
		} else if t.printed[o] != "" {
			now[o] = t.printed[o]
		}
	}
	var out []statusChange
	for _, o := range slices.Sorted(maps.Keys(now)) {
		if now[o] != t.printed[o] {
			out = append(out, statusChange{object: o, text: now[o], bad: true, detail: detail[o]})
		}
	}
	for _, o := range slices.Sorted(maps.Keys(t.printed)) {
		if now[o] == "" && exists[o] {
			out = append(out, statusChange{object: o, text: "status problems resolved"})
		}
	}
	t.printed = now
	return out
}

// requestRefresh wakes Watch without blocking.
func (n *Printer) requestRefresh() { n.refresh.Send() }

// refreshInterval is how often Watch polls for changes that have no event, such as a freed port or a
// rejection by Envoy. If responses are slow, Watch polls less often, to use at most 1% of the time.
const refreshInterval = time.Second

// Watch prints changes to object problems and bound ports until ctx is done. Call it after AwaitReady.
func (n *Printer) Watch(ctx context.Context) error {
	controller := inspect.NewClient(n.c.State.ControllerSocket())
	defer controller.Close()
	return n.watch(ctx, controller)
}

func (n *Printer) watch(ctx context.Context, controller *inspect.Client) error {
	again := time.NewTimer(refreshInterval)
	defer again.Stop()
	stable := true // if statuses did not settle last time, periodic refreshes do not wait for them
	for {
		wait := settleTimeout
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-n.refresh:
		case <-again.C:
			if !stable {
				wait = 0
			}
		}
		statuses := pollStatuses(ctx, controller, wait, statusResponse.stable)
		if statuses.received && n.omitsProblem(statuses) {
			statuses = fetchStatuses(ctx, controller, inspect.StatusPath)
		}
		stable = statuses.stable()
		ports, known := boundPorts(ctx, controller)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		n.mu.Lock()
		if statuses.received {
			n.reportProblems(time.Now(), statuses)
		}
		if known {
			n.reportPorts(time.Now(), ports)
		}
		n.mu.Unlock()
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollDelay(statuses.took)):
		}
		again.Reset(max(refreshInterval, 100*statuses.took))
	}
}

// omitsProblem reports whether a brief response lacks an object with a reported problem. Only the complete
// response shows whether that object was fixed or deleted.
func (n *Printer) omitsProblem(brief statusResponse) bool {
	n.mu.Lock()
	omitted := maps.Clone(n.problems.printed)
	n.mu.Unlock()
	for _, d := range brief.docs {
		delete(omitted, printer.ObjectName(d))
	}
	for _, o := range brief.idle {
		delete(omitted, o)
	}
	return len(omitted) > 0
}

// reportProblems prints the problems that changed since the last call. The caller must hold mu.
func (n *Printer) reportProblems(at time.Time, statuses statusResponse) {
	changes := n.problems.update(statuses)
	for i, v := range changes {
		if i == maxReported && !n.c.JSON {
			n.print(line{At: at, Kind: "status", Message: fmt.Sprintf("! %s not shown; run aetherctl status --dir %s to see all", plural.Count(len(changes)-i, "object"), n.c.Dir)})
			return
		}
		mark := ""
		if v.bad {
			mark = "! "
		}
		n.print(line{At: at, Process: "controller", Kind: "status", Message: mark + v.object + ": " + v.text, Detail: v.detail})
	}
}
