package progress

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/process/inspect"
)

// stillStarting is the interval between progress messages during a slow start.
const stillStarting = 5 * time.Second

// AwaitReady waits for the proxy to be configured and for Gateway statuses to settle. It then prints a
// summary and the "ready" line, and returns the time of readiness.
func (n *Printer) AwaitReady(ctx context.Context) (time.Time, error) {
	proxy, controller := inspect.NewClient(n.c.State.ProxySocket()), inspect.NewClient(n.c.State.ControllerSocket())
	defer proxy.Close()
	defer controller.Close()
	if err := n.awaitProxy(ctx, proxy); err != nil {
		return time.Time{}, err
	}
	statuses := pollStatuses(ctx, controller, settleTimeout, statusResponse.readyToReport)
	if ctx.Err() != nil {
		return time.Time{}, ctx.Err()
	}
	now := time.Now()
	ports, known := boundPorts(ctx, controller)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.printSummary(now, statuses, ports, known)
	if n.c.JSON {
		n.print(line{At: now, Kind: "ready", Message: "ready"})
	}
	n.flush(time.Time{})
	if !n.c.JSON {
		fmt.Fprintln(n.c.Out, "ready")
	}
	n.ready = true
	return now, nil
}

// awaitProxy waits until the proxy is configured, and periodically prints the cause of the delay.
func (n *Printer) awaitProxy(ctx context.Context, proxy *inspect.Client) error {
	printed := time.Now()
	return Until(ctx, func() bool {
		var s health.State
		err := proxy.Get(ctx, inspect.ReadyPath, &s)
		if err == nil && (s.State == health.Ready || s.State == health.Degraded) {
			return true
		}
		if time.Since(printed) < stillStarting {
			return false
		}
		printed = time.Now()
		why := "the proxy is not responding"
		if err == nil {
			why = reasonText(s)
		}
		n.Printf("starting", "still starting: %s (logs in %s)", why, filepath.Dir(n.c.State.Log("proxy")))
		return false
	})
}

// printSummary prints the Gateways, their problems and the bound ports. The caller must hold mu.
func (n *Printer) printSummary(at time.Time, statuses statusResponse, ports []uint32, known bool) {
	report := func(text string) { n.print(line{At: at, Kind: "served", Message: text}) }
	gateways := printer.Gateways(statuses.docs)
	for _, g := range gateways {
		n.print(line{At: at, Process: "controller", Kind: "gateway", Message: g.String(), Detail: g.Raw})
	}
	n.reportProblems(at, statuses)
	if slices.ContainsFunc(gateways, printer.Gateway.PortUnavailable) {
		report("! a port cannot be bound (see the listener's status): free the port, or move all listeners with " + n.offsetHint() + "; ports below 1024 usually require root")
	}
	switch {
	case !statuses.received:
		report("! the controller is not responding; serving the last known good configuration")
	case len(gateways) == 0:
		report("! no Gateway is served: " + n.c.Dir + " contains no Gateway whose GatewayClass is managed by Aether")
	case known && len(ports) == 0:
		report(noListener)
	default:
		n.reportPorts(at, ports)
	}
}

// offsetHint suggests how to use --port-offset to avoid a port conflict.
func (n *Printer) offsetHint() string {
	if n.c.PortOffset > 0 {
		return "a --port-offset other than " + strconv.Itoa(n.c.PortOffset)
	}
	return "--port-offset"
}

// statusResponse is the result of fetching statuses from the controller.
type statusResponse struct {
	docs     []inspect.StatusDocument
	idle     []string            // objects without a status; if settled, they have no effect
	parents  map[string][]string // the parentRefs of each route in idle
	received bool                // the controller responded
	settled  bool                // the controller has finished computing statuses
	backlog  int                 // see [inspect.Statuses]
	took     time.Duration       // duration of the last request
}

// settleTimeout is how long to wait for statuses to settle.
const settleTimeout = 3 * time.Second

// maxBacklog is the largest number of outstanding route and policy statuses that readiness waits for.
// Writing more takes seconds and does not affect traffic. Watch reports their problems afterward.
const maxBacklog = 5000

// pollStatuses polls the brief statuses until done returns true or the timeout expires, so that one stuck
// Gateway cannot block the output. With a zero timeout it fetches once.
func pollStatuses(ctx context.Context, controller *inspect.Client, timeout time.Duration, done func(statusResponse) bool) statusResponse {
	until := time.Now().Add(timeout)
	var a statusResponse
	_ = Until(ctx, func() bool { // on cancellation, return the latest response
		if now := fetchStatuses(ctx, controller, inspect.BriefStatusPath); now.received {
			a = now
		}
		return done(a) || !time.Now().Before(until)
	})
	return a
}

func fetchStatuses(ctx context.Context, controller *inspect.Client, path string) statusResponse {
	began := time.Now()
	var s inspect.Statuses
	if controller.Get(ctx, path, &s) != nil {
		return statusResponse{}
	}
	return statusResponse{docs: s.Documents, idle: s.Idle, parents: s.Parents, received: true, settled: s.Settled, backlog: s.Backlog, took: time.Since(began)}
}

// stable reports whether all statuses are computed and no Gateway is pending.
func (a statusResponse) stable() bool { return a.settled && a.gatewaysKnown() }

// readyToReport is like stable, but does not wait for a large backlog.
func (a statusResponse) readyToReport() bool {
	return (a.settled || a.backlog > maxBacklog) && a.gatewaysKnown()
}

func (a statusResponse) gatewaysKnown() bool {
	return a.received && !slices.ContainsFunc(printer.Gateways(a.docs), printer.Gateway.Pending)
}
