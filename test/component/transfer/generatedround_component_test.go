//go:build component && linux

package transfer_test

import (
	"context"
	"crypto/tls"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/test/framework/exchange"
	"aether.io/aether/test/framework/testbed"
)

// exchangeTimeout detects a hang. The pauses of an exchange add up to about 10 s, plus the wait for its event.
const exchangeTimeout = 2 * time.Minute

// runner runs each scenario through Aether and directly.
type runner struct {
	bed    *testbed.Bed
	server exchange.Server
	// starting limits the requests on their way to a server. On a busy machine, a burst of handshakes would exceed
	// the connect timeouts.
	starting chan struct{}
}

func startRunner(t *testing.T, scenarios []scenario) *runner {
	r := &runner{starting: make(chan struct{}, 48)}
	config := testbed.Config{Serve: func(b testbed.Backend) { r.serve(t, b) }}
	for _, s := range scenarios {
		config.Routes = append(config.Routes, s.route)
	}
	r.bed = testbed.Start(t, config)
	return r
}

func (r *runner) serve(t *testing.T, b testbed.Backend) {
	if b.Packets != nil {
		r.server.ServeHTTP3(t, b.Packets, b.TLS)
		return
	}
	if b.TLS != nil {
		config := b.TLS.Clone()
		config.NextProtos = []string{"h2", "http/1.1"}
		b.Listener = tls.NewListener(b.Listener, config)
	}
	switch b.Protocol {
	case testbed.GRPC:
		r.server.ServeGRPC(t, b.Listener)
	case testbed.TCP:
		r.server.ServeTCP(t, b.Listener)
	default:
		r.server.ServeWeb(t, b.Listener)
	}
}

// runRound triggers the event when each exchange has either started, or waits for the event.
func (r *runner) runRound(t *testing.T, scenarios []scenario) []result {
	start, event := time.Now(), scenarios[0].event
	results := make([]result, len(scenarios))
	triggered := make(chan struct{})
	started := make([]chan struct{}, len(scenarios))
	var done sync.WaitGroup
	var ended atomic.Int64
	for i, s := range scenarios {
		through, direct := r.bed.Through(s.route), r.bed.Direct(s.route)
		results[i].scenario = s
		started[i] = make(chan struct{})
		ready := sync.OnceFunc(func() { close(started[i]) })
		done.Go(func() {
			results[i].through = r.act(t.Context(), s, through, cue{ready, triggered})
			ended.Add(1)
		})
		control := s
		control.FailsOnce = false // only a proxy retries
		done.Go(func() { results[i].direct = r.act(t.Context(), control, direct, cue{func() {}, triggered}) })
	}
	stuck := awaitStart(t.Context(), started)
	from := time.Since(start)
	if event != noEvent {
		r.bed.Trigger(event)
	}
	before, at := ended.Load(), time.Since(start)
	close(triggered)
	done.Wait()
	for _, i := range stuck {
		got := results[i]
		t.Errorf("exchange %d did not reach its server before the event: %s\nthrough: %s%s", got.index, got.scenario, got.through, got.logLines(r.bed))
	}
	t.Logf("%d exchanges in %.0f s; %s from %.0f to %.0f s, when %d had ended",
		len(scenarios), time.Since(start).Seconds(), event, from.Seconds(), at.Seconds(), before)
	return results
}

// awaitStart gives up before the exchanges time out, so that only those that hang fail. It returns their positions.
func awaitStart(ctx context.Context, started []chan struct{}) (stuck []int) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout/2)
	defer cancel()
	for i, ready := range started {
		exchange.Await(ctx, ready)
		select {
		case <-ready:
		default:
			stuck = append(stuck, i)
		}
	}
	return stuck
}

// cue orders an exchange and the event of its round.
type cue struct {
	ready     func() // may be called repeatedly
	triggered <-chan struct{}
}

func (r *runner) act(ctx context.Context, s scenario, target testbed.Target, c cue) exchange.Outcome {
	defer c.ready()
	client := &exchange.Client{
		Server: &r.server, Protocol: s.protocol, Host: target.Host, TLS: target.TLS, Window: s.window,
		Dial: func(ctx context.Context, network string) (net.Conn, error) {
			return target.Client.DialContext(ctx, network, target.Address)
		},
	}
	defer client.Close()
	if s.reused {
		first := r.run(ctx, client, exchange.Exchange{}, func() {})
		if first.Response.Err != nil {
			return first
		}
	}
	if s.late || s.event == testbed.MaximumAge {
		c.ready()
	}
	if s.late {
		exchange.Await(ctx, c.triggered)
	}
	if s.held {
		s = s.heldUntil(c.triggered)
	}
	exchange.Pause(ctx, s.delay)
	return r.run(ctx, client, s.Exchange, c.ready)
}

// heldUntil extends the pauses until the event. A client's abort can overtake its request, which then never arrives.
// Its other direction is not held, because the event waits for the end of such an exchange.
func (s scenario) heldUntil(event <-chan struct{}) scenario {
	s.Response.Write.Hold = event
	if s.Ending != exchange.UploadAborted {
		s.Response.Read.Hold = event
	}
	abortsAtOnce := s.Ending == exchange.DownloadAborted && s.CutAt == 0
	if s.arrivesBeforeBody() && !abortsAtOnce {
		s.Request.Write.Hold, s.Request.Read.Hold = event, event
	}
	return s
}

// arrivesBeforeBody reports whether the server sees a request whose upload pauses. Otherwise the event and the
// pause would wait for each other.
func (s scenario) arrivesBeforeBody() bool {
	collecting := []testbed.Policy{testbed.Buffering, testbed.Firewall, testbed.Processing}
	return !slices.Contains(collecting, s.route.Policy) && s.route.Path != testbed.Ingress
}

func (r *runner) run(ctx context.Context, client *exchange.Client, e exchange.Exchange, arrived func()) exchange.Outcome {
	r.starting <- struct{}{}
	client.Arrived = func() {
		<-r.starting
		arrived()
	}
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	return client.Run(ctx, e)
}
