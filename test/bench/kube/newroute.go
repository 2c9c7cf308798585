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
	result, err := p.addWatched(ctx, edits)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "new route, %d existing routes         mean       p50       max\n", routes)
	for _, line := range []struct {
		name string
		took times
	}{{"watch event", result.watchEvent}, {"first 200 response", result.firstResponse}, {"watch event to first 200", result.afterWatch}} {
		fmt.Fprintf(out, "  %-28s  %s\n", line.name, line.took)
	}
	fmt.Fprintf(out, "  responses by status code: %v\n", p.codes)
	return nil
}

// Propagation times new routes on a Gateway that already has many.
type Propagation struct {
	rig    *rig.Rig
	client *client
	routes int         // created so far
	codes  map[int]int // counts the status codes that polling for new routes received
}

// NewPropagation creates a Gateway with the given number of routes, and waits until they serve.
func NewPropagation(ctx context.Context, r *rig.Rig, routes int) (*Propagation, error) {
	address, err := prepare(ctx, r)
	if err == nil {
		err = populate(ctx, r, services, routes)
	}
	if err != nil {
		return nil, err
	}
	p := &Propagation{rig: r, client: newClient(address), routes: routes, codes: map[int]int{}}
	_, err = p.client.until(ctx, host(routes-1), map[int]int{})
	return p, err
}

// Timing holds the times of one new route.
type Timing struct {
	name           string
	Created, First time.Time // the start of the create request, and the first 200
}

// AddRoute creates and times one route.
func (p *Propagation) AddRoute(ctx context.Context) (Timing, error) {
	if err := run.Sleep(ctx, 50*time.Millisecond); err != nil { // let the system become idle
		return Timing{}, err
	}
	o := route(p.routes, services)
	t := Timing{name: o.Name, Created: time.Now()}
	created := make(chan error, 1)
	go func() { created <- p.rig.API.Create(ctx, o) }()
	var err error
	t.First, err = p.client.until(ctx, host(p.routes), p.codes)
	p.routes++
	return t, errors.Join(<-created, err)
}

// Finish waits until the statuses of the new routes are written. It fails if a request got an unexpected response.
func (p *Propagation) Finish(ctx context.Context) error {
	p.client.CloseIdleConnections()
	return errors.Join(only(p.codes, http.StatusOK, http.StatusNotFound), p.rig.Settled(ctx, gateway, p.routes))
}

// latencies holds one measurement for each new route.
type latencies struct {
	firstResponse times // from the create request to the first 200
	watchEvent    times // from the create request to the watch event
	afterWatch    times // from the watch event to the first 200
}

// addWatched creates and times n routes, while a watch reports them.
func (p *Propagation) addWatched(ctx context.Context, n int) (l latencies, err error) {
	w, err := p.rig.API.Watch(ctx, route(0, services))
	if err != nil {
		return l, err
	}
	defer w.Stop()
	seen := make(chan added, n)
	go arrivals(w, seen) // ends with the watch
	for range n {
		t, err := p.AddRoute(ctx)
		if err != nil {
			return l, err
		}
		watched, err := await(ctx, seen, t.name)
		if err != nil {
			return l, err
		}
		l.firstResponse = append(l.firstResponse, t.First.Sub(t.Created))
		l.watchEvent = append(l.watchEvent, watched.Sub(t.Created))
		l.afterWatch = append(l.afterWatch, t.First.Sub(watched))
	}
	return l, p.Finish(ctx)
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
