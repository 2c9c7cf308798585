// Package direct lets the kernel decide on the outside connections of a pod, by the DNS answers that the pod has
// received (ADR 0091). A Tracker reads those answers, writes the allowed addresses to the pod's rules, and ends the
// open connections that a new policy denies.
package direct

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"aether.io/aether/internal/mesh/agent/dnshistory"
	"aether.io/aether/internal/mesh/agent/egresslog"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// Agent holds the agent's functions for one pod. All fields are required.
type Agent struct {
	Lookup func(ctx context.Context, network, host string) ([]netip.Addr, error) // see [net.Resolver.LookupNetIP]
	// Inside returns a function that recognizes the destinations to which a policy does not apply. It may block.
	Inside func(*mesh.Egress) func(netip.AddrPort) bool
	Warn   func(reason, message string) // records an Event for the pod; must not block
}

// Config configures a Tracker. All fields are required.
type Config struct {
	Agent
	Pod  netns.Namespace
	Slot mesh.Slot
	// Enter returns the agent's term as the node's owner, or 0. The term lasts until leave is called.
	Enter func() (term uint64, leave func())
	Wake  func() // called when the Status has changed, or addresses have expired; must not block
	Log   *slog.Logger
}

// Spec is the desired state of a Tracker. Its values are read-only.
type Spec struct {
	Enforced   *mesh.Egress            // nil if the pod's rules restrict nothing
	Listed     *mesh.Egress            // the destinations of all policies of the pod, in either mode
	Polled     map[string][]netip.Addr // the agent's own answers, by hostname
	Log        egresslog.Source
	CountBytes bool
}

// Status is the observed state of a Tracker.
type Status struct {
	Applied   *mesh.Egress // the policy that holds for new and for open connections
	Recording bool         // the pod's DNS answers reach the Tracker
	Failed    bool         // the table cannot be written
}

// Tracker follows one pod. It is safe for concurrent use.
type Tracker struct {
	c        Config
	wake     run.Signal
	history  dnshistory.History
	traffic  traffic
	access   *egresslog.Logger
	suspects chan mesh.Connection // checkServers receives
	warnings rate.Sometimes

	meter         atomic.Pointer[meter] // nil without Spec.CountBytes; a writer holds mu
	meterWarnings rate.Sometimes

	listeners chan *podtap.Listener // listen receives
	listening atomic.Bool           // a Listener runs, or waits in listeners

	spec    atomic.Pointer[Spec] // a writer holds mu
	applied atomic.Pointer[mesh.Egress]
	result  atomic.Pointer[Status] // the result of the last Apply, without Applied

	mu     sync.Mutex // guards the fields below; taken after Config.Enter
	table  *capture.Direct
	term   uint64       // the term of the last Apply; 0 if it has failed
	active *mesh.Egress // the policy that the pod's main table applies
}

// New returns a Tracker. Call Run to start it.
func New(c Config) *Tracker {
	t := &Tracker{
		c: c, wake: run.NewSignal(), table: capture.NewDirect(c.Pod), warnings: rate.Sometimes{Interval: time.Minute},
		suspects: make(chan mesh.Connection, 1), listeners: make(chan *podtap.Listener, 1), access: egresslog.New(c.Log),
		meterWarnings: rate.Sometimes{Interval: time.Minute},
	}
	t.spec.Store(&Spec{Listed: &mesh.Egress{}})
	t.result.Store(&Status{})
	return t
}

// Run follows the pod until ctx is done. It leaves the table in place. Do not call Apply afterwards.
func (t *Tracker) Run(ctx context.Context) {
	t.mu.Lock()
	_ = t.bind() // Apply tries again, and reports the error
	t.mu.Unlock()
	var tasks sync.WaitGroup
	tasks.Go(func() { t.listen(ctx) })
	tasks.Go(func() { t.checkServers(ctx) })
	r := reviewer{Tracker: t}
	_ = run.Loop(ctx, t.wake, r.step) // fails only when ctx is done
	tasks.Wait()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.setMeter(false)
	_ = t.table.Close() // the kernel releases the socket in any case
}

// Status does not wait for I/O.
func (t *Tracker) Status() Status {
	s := *t.result.Load()
	s.Applied = t.applied.Load()
	return s
}

// Apply writes the table. The caller has entered the term. After an error, the table may allow too much, so the pod's
// main table must not rely on it.
func (t *Tracker) Apply(term uint64, s Spec) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.setMeter(s.CountBytes)
	err := t.apply(term, s)
	t.term = term
	if err != nil {
		t.term = 0
	}
	result := Status{Recording: err == nil, Failed: err != nil}
	previous := t.result.Swap(&result)
	if *previous != result {
		t.c.Wake()
	}
	return err
}

func (t *Tracker) apply(term uint64, s Spec) error {
	if err := t.bind(); err != nil {
		return err
	}
	old, now := *t.spec.Load(), time.Now()
	if term == t.term && reflect.DeepEqual(s, old) {
		return nil
	}
	if term == t.term && reflect.DeepEqual(s.Enforced, old.Enforced) {
		s.Enforced = old.Enforced // another pointer rewrites the rules and starts a review
	}
	if term != t.term { // another agent may have written the table
		_ = t.table.Close() // Names connects again
		stored, err := t.table.Names()
		if err != nil {
			return err
		}
		t.history.Restore(stored, now)
	}
	if old.Enforced == nil || term != t.term { // the use of addresses was not reported until now
		t.history.RenewAll(now)
	}
	t.spec.Store(&s)
	return t.sync()
}

// Activate reports that the pod's main table relies on the last Apply, and starts the review of open connections.
func (t *Tracker) Activate() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if enforced := t.spec.Load().Enforced; enforced != t.active {
		t.active = enforced
		t.wake.Send()
	}
}

// sync needs mu.
func (t *Tracker) sync() error {
	s := t.spec.Load()
	return t.table.Apply(capture.DirectRules{Slot: t.c.Slot, Policy: s.Enforced}, s.elements(s.polled(), t.history.List()))
}

var errNotOwner = errors.New("the agent does not maintain the pod's rules")

// write calls f with mu, if the term of the last Apply still lasts.
func (t *Tracker) write(f func() error) error {
	term, leave := t.c.Enter()
	defer leave()
	t.mu.Lock()
	defer t.mu.Unlock()
	if term == 0 || term != t.term {
		return errNotOwner
	}
	return f()
}

// bind needs mu.
func (t *Tracker) bind() error {
	if t.listening.Load() {
		return nil
	}
	l, err := podtap.Listen(podtap.ListenerConfig{
		Pod: t.c.Pod, Group: capture.DirectGroup(t.c.Slot), Resolved: t.resolved, Answered: t.answered, Claimed: t.claimed,
		Lost: func() { t.warn(errors.New("packets arrived faster than the agent reads them")) },
	})
	if err != nil {
		return err
	}
	t.listening.Store(true)
	t.listeners <- l
	return nil
}

// listen returns when ctx is done and no Listener is left open.
func (t *Tracker) listen(ctx context.Context) {
	for ctx.Err() == nil || len(t.listeners) > 0 {
		select {
		case <-ctx.Done():
		case l := <-t.listeners:
			err := l.Run(ctx)
			t.listening.Store(false)
			if ctx.Err() == nil {
				t.warn(err)
			}
		}
	}
}

// resolved allows the addresses of an answer that the pod has received.
func (t *Tracker) resolved(a podtap.Answer) {
	t.history.Answer(a.Names, a.Addresses, time.Now())
	t.allow(a)
}

// allow follows the addition of an answer to the history.
func (t *Tracker) allow(a podtap.Answer) {
	t.history.Trim(t.spec.Load().Listed)
	entries := entriesOf(a.Names, a.Addresses)
	err := t.write(func() error {
		if err := t.table.Add(t.spec.Load().elements(nil, entries)); err == nil {
			return nil
		}
		return t.sync() // removes the oldest addresses from full sets, and restores a deleted table
	})
	t.warn(err)
}

func (t *Tracker) warn(err error) {
	if err == nil || errors.Is(err, errNotOwner) || errors.Is(err, netns.ErrGone) {
		return
	}
	t.warnings.Do(func() {
		t.c.Log.Warn("cannot follow the pod's DNS answers and connections; its EgressPolicies may deny new addresses", logkey.Error, err)
	})
}
