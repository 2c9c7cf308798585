package podnet

import (
	"log/slog"
	"slices"

	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/process/logkey"
)

// maxLogged limits the callers that a pod logs in one resync period.
const maxLogged = 10

// Refusals returns the plaintext connections that the pod has refused, or false unless this agent keeps it strict.
// While the Worker is busy, it returns the last reading. The result is read-only.
func (w *Worker) Refusals() (capture.Refusals, bool) {
	idle := w.io.TryLock()
	if idle {
		w.readRefusals()
		w.io.Unlock()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.refusals, w.refusals.Callers != nil
}

// readRefusals reads the kernel's counters, and logs those that have grown. The caller holds io.
func (w *Worker) readRefusals() {
	var now capture.Refusals
	var err error
	if w.written != nil && w.written.Strict {
		now, err = w.table.Refusals()
	}
	if err != nil { // the next resync repairs the table, or reports why it cannot
		w.c.Log.Debug("cannot count the plaintext connections that a pod has refused", logkey.Error, err)
		return
	}
	w.refusalLog.add(w.c.Log, now.Callers)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.refusals = now
}

// maintainRefusals takes the first reading of a strict pod, and one in each resync period. The caller holds io.
func (w *Worker) maintainRefusals(newPeriod bool) {
	if !newPeriod && w.refusalLog.counts != nil {
		return
	}
	w.readRefusals()
	w.refusalLog.logged = nil
	if len(w.refusalLog.counts) < capture.MaxCallers/2 {
		return
	}
	if err := w.table.ForgetCallers(); err != nil {
		w.c.Log.Warn("cannot reset a pod's list of refused callers, so new ones may not be logged", logkey.Error, err)
		return
	}
	w.refusalLog.counts = map[capture.Caller]uint64{}
}

// refusalLog logs each refused caller once in a period.
type refusalLog struct {
	counts map[capture.Caller]uint64 // the last reading; nil if there is none
	logged []capture.Caller          // in this period
}

// add does not log the first reading, which may hold what an earlier agent has logged.
func (l *refusalLog) add(log *slog.Logger, counts map[capture.Caller]uint64) {
	for c, n := range counts {
		if l.counts == nil || n == l.counts[c] || len(l.logged) == maxLogged || slices.Contains(l.logged, c) {
			continue
		}
		l.logged = append(l.logged, c)
		log.Warn("refused a plaintext caller; add the caller to the mesh, or list the port in the plaintextPorts of an AccessPolicy",
			"client_address", c.Source.String(), "destination_port", c.Port)
	}
	l.counts = counts
}
