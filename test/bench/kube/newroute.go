package kube

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/watch"

	"aether.io/aether/internal/process/run"
	"aether.io/aether/test/bench/rig"
)

const (
	services    = 10 // all in use from the start, so a new route adds no Envoy cluster
	waitTimeout = 30 * time.Second
)

// NewRoute measures the time from creating a route to its first 200 response. For comparison, it also
// measures how long a plain watch takes to see the route.
func NewRoute(ctx context.Context, r *rig.Rig, out io.Writer, routes, edits int) error {
	p, err := NewPropagation(ctx, r, routes)
	if err != nil {
		return err
	}
	result, err := p.AddRoutes(ctx, edits)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "new route, %d existing routes         mean       p50       max\n", routes)
	for _, line := range []struct {
		name string
		took times
	}{{"watch event", result.watchEvent}, {"first 200 response", result.FirstResponse}, {"watch event to first 200", result.afterWatch}} {
		fmt.Fprintf(out, "  %-28s  %s\n", line.name, line.took)
	}
	fmt.Fprintf(out, "  responses by status code: %v\n", result.codes)
	return nil
}

// Propagation times new routes on a Gateway that already has many.
type Propagation struct {
	rig     *rig.Rig
	address string
	routes  int // created so far
}

// NewPropagation creates a Gateway with the given number of routes.
func NewPropagation(ctx context.Context, r *rig.Rig, routes int) (*Propagation, error) {
	address, err := prepare(ctx, r)
	if err != nil {
		return nil, err
	}
	return &Propagation{rig: r, address: address, routes: routes}, populate(ctx, r, services, routes)
}

// Latencies holds one measurement for each new route.
type Latencies struct {
	FirstResponse []time.Duration // from the create request to the first 200
	watchEvent    []time.Duration // from the create request to the watch event
	afterWatch    []time.Duration // from the watch event to the first 200
	codes         map[int]int
}

// AddRoutes creates and times n routes, one at a time. It returns once their statuses are written.
func (p *Propagation) AddRoutes(ctx context.Context, n int) (Latencies, error) {
	l := Latencies{codes: map[int]int{}}
	c := newClient(p.address)
	defer c.CloseIdleConnections()
	if _, err := c.until(ctx, host(p.routes-1), map[int]int{}); err != nil {
		return l, err
	}
	w, err := p.rig.API.Watch(ctx, route(0, services))
	if err != nil {
		return l, err
	}
	defer w.Stop()
	seen := make(chan added, n)
	go arrivals(w, seen) // ends with the watch
	for range n {
		if err := run.Sleep(ctx, 50*time.Millisecond); err != nil { // let the system become idle
			return l, err
		}
		o := route(p.routes, services)
		began := time.Now()
		created := make(chan error, 1)
		go func() { created <- p.rig.API.Create(ctx, o) }()
		first, err := c.until(ctx, host(p.routes), l.codes)
		if err := errors.Join(<-created, err); err != nil {
			return l, err
		}
		p.routes++
		watched, err := await(ctx, seen, o.Name)
		if err != nil {
			return l, err
		}
		l.FirstResponse = append(l.FirstResponse, first.Sub(began))
		l.watchEvent = append(l.watchEvent, watched.Sub(began))
		l.afterWatch = append(l.afterWatch, first.Sub(watched))
	}
	return l, errors.Join(only(l.codes, http.StatusOK, http.StatusNotFound), p.rig.Settled(ctx, gateway, p.routes))
}

// added records when a watch reported a new object.
type added struct {
	name string
	at   time.Time
}

func arrivals(w watch.Interface, seen chan<- added) {
	defer close(seen)
	for e := range w.ResultChan() {
		now := time.Now()
		if o, ok := e.Object.(rig.Object); ok && e.Type == watch.Added {
			seen <- added{o.GetName(), now}
		}
	}
}

// await returns the time at which the watch reported the named object. It skips other objects.
func await(ctx context.Context, seen <-chan added, name string) (time.Time, error) {
	late := time.NewTimer(waitTimeout)
	defer late.Stop()
	for {
		select {
		case a, open := <-seen:
			if !open {
				return time.Time{}, fmt.Errorf("the watch closed before reporting %s", name)
			}
			if a.name == name {
				return a.at, nil
			}
		case <-late.C:
			return time.Time{}, fmt.Errorf("timed out waiting for the watch to report %s", name)
		case <-ctx.Done():
			return time.Time{}, ctx.Err()
		}
	}
}

// times is a series of measurements. It prints as mean, median and maximum.
type times []time.Duration

func (t times) String() string {
	sorted := slices.Sorted(slices.Values(t))
	var sum time.Duration
	for _, d := range sorted {
		sum += d
	}
	n := len(sorted)
	if n == 0 {
		return "none"
	}
	round := func(d time.Duration) time.Duration { return d.Round(10 * time.Microsecond) }
	return fmt.Sprintf("%9s %9s %9s", round(sum/time.Duration(n)), round(sorted[n/2]), round(sorted[n-1]))
}

// only returns an error if codes contains an unexpected status code.
func only(codes map[int]int, expected ...int) error {
	for code := range codes {
		if !slices.Contains(expected, code) {
			return fmt.Errorf("status codes other than %v were seen: %v", expected, codes)
		}
	}
	return nil
}
