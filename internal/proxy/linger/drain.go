package linger

import (
	"context"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/run"
)

const (
	drainPath = "/drain"

	// searchInterval is shorter than the 5 s for which Envoy keeps a connection open after it starts to drain it.
	searchInterval = 2 * time.Second
	// searchPeriod covers the connections that a listener accepts while its replacement is warming.
	searchPeriod = 10 * time.Second

	defaultDrainTime = 10 * time.Minute // Envoy's
)

type drainState struct {
	begun run.Signal

	mu    sync.Mutex // guards until
	until time.Time  // the end of the searches

	// Only holdDraining uses the fields below.
	next  time.Time
	ports []uint16 // all on which Envoy has listened, because a removed listener drains too
}

// ExpectDrain announces that Envoy may drain its client connections, including those that it accepts in
// the next seconds. It does not block.
func (c *Closer) ExpectDrain() {
	c.draining.mu.Lock()
	defer c.draining.mu.Unlock()
	c.draining.until = time.Now().Add(searchPeriod)
	c.draining.begun.Send()
}

// ExpectDrain calls [Closer.ExpectDrain] in the process next to the Envoy that has the given admin socket.
func ExpectDrain(ctx context.Context, adminSocket string) error {
	client := inspect.NewClient(bootstrap.LingerSocket(adminSocket))
	defer client.Close()
	_, err := client.GetText(ctx, drainPath, 1)
	return err
}

func (d *drainState) isExpected() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return time.Now().Before(d.until)
}

// holdDraining holds all client connections while a drain is expected, because a socket does not show its protocol.
func (c *Closer) holdDraining(ctx context.Context) (again time.Time) {
	d := &c.draining
	if !d.isExpected() {
		return time.Time{}
	}
	if time.Now().Before(d.next) {
		return d.next
	}
	d.next = time.Now().Add(searchInterval)
	err := c.holdAccepted(ctx)
	c.report(ctx, err)
	return d.next
}

// httpPorts returns the ports that may have HTTP connections.
func (c *Closer) httpPorts(ctx context.Context) ([]uint16, error) {
	if c.c.Mesh {
		return meshPorts(), nil
	}
	d := &c.draining
	list, err := c.envoy.List(ctx)
	d.ports = append(d.ports, list.Ports...)
	slices.Sort(d.ports)
	d.ports = slices.Compact(d.ports)
	return d.ports, err
}

func (c *Closer) holdAccepted(ctx context.Context) error {
	ports, err := c.httpPorts(ctx)
	if err != nil {
		return err
	}
	sockets, err := c.envoy.Accepted(ctx, ports)
	if err != nil || len(sockets) == 0 {
		return err
	}
	drainTime, err := c.admin.DrainTime(ctx)
	if err != nil { // a large update blocks the admin interface
		drainTime = defaultDrainTime
	}
	return c.hold(ctx, sockets, terms{until: time.Now().Add(drainTime + searchPeriod)})
}
