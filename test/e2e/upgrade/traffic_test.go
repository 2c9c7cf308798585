//go:build cluster

package upgrade_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"aether.io/aether/test/framework/traffic"
	"aether.io/aether/test/framework/wait"
)

const requestTimeout = 15 * time.Second

// featureInterval is the request interval of the features, whose clients run beside all the others.
const featureInterval = 4 * requestInterval

// requestKinds are the clients that send plain HTTP requests.
var requestKinds = []traffic.Kind{traffic.KeepAlive, traffic.Fresh, traffic.HTTP2}

// http1Kinds also work over TLS without ALPN.
var http1Kinds = []traffic.Kind{traffic.KeepAlive, traffic.Fresh}

// flows are running clients whose requests must all succeed, by name.
type flows map[string]*traffic.Flow

// startFlows starts each set of clients as soon as one of its requests succeeds.
func (c testCluster) startFlows(interval time.Duration, configs map[string]traffic.Config) flows {
	c.t.Helper()
	out := flows{}
	for name, config := range configs {
		config.Interval = interval
		c.awaitSuccess(config)
		out[name] = traffic.StartWith(c.t, config)
	}
	return out
}

func (c testCluster) awaitSuccess(config traffic.Config) {
	c.t.Helper()
	c.await("a request to "+config.Address+" succeeds", func() error { return config.Send(c.t.Context(), config.Kinds[0]) })
}

// finish waits for the requests in flight, and fails the test if any request was lost.
func (c testCluster) finish(all flows) {
	c.t.Helper()
	var finishing sync.WaitGroup
	for _, flow := range all {
		finishing.Go(flow.Finish)
	}
	finishing.Wait()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		c.t.Logf("%s: %d requests lost", name, all[name].Losses())
		all[name].Stop(c.t)
	}
}

// A denial makes one attempt that must be denied. It returns an error for any other outcome.
type denial func(context.Context) error

// respondsWith is respondsTo for a GET request.
func (c testCluster) respondsWith(status int, dial traffic.Dial, address, host string) denial {
	return c.respondsTo(request{dial: dial, address: address, host: host}, status, "")
}

type request struct {
	dial    traffic.Dial
	method  string // default GET
	address string // host:port, optionally with a path; a slash is appended
	host    string
}

// respondsTo expects a status, and a body that contains text.
// It sends a request on a new connection and another on a connection that stays open, because
// only open connections use a draining proxy.
func (c testCluster) respondsTo(q request, status int, text string) denial {
	fresh, reused := &http.Transport{DialContext: q.dial, DisableKeepAlives: true}, &http.Transport{DialContext: q.dial}
	c.t.Cleanup(reused.CloseIdleConnections)
	send := func(ctx context.Context, transport *http.Transport) error {
		req, err := http.NewRequestWithContext(ctx, q.method, "http://"+q.address+"/", http.NoBody)
		if err != nil {
			return err
		}
		req.Host = q.host
		resp, err := transport.RoundTrip(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		matches := resp.StatusCode == status && strings.Contains(string(body), text)
		return errors.Join(err, wait.Expect(matches, "got %s %.200q, want %d with %q", resp.Status, body, status, text))
	}
	return func(ctx context.Context) error { return errors.Join(send(ctx, fresh), send(ctx, reused)) }
}

// refused opens a TCP connection, which the destination must refuse.
func refused(dial traffic.Dial, address string) denial {
	return func(ctx context.Context) error {
		conn, err := dial(ctx, "tcp", address)
		switch {
		case err == nil:
			return errors.Join(fmt.Errorf("%s accepted the connection", address), conn.Close())
		case errors.Is(err, syscall.ECONNREFUSED):
			return nil
		}
		return err
	}
}

// closed sends one request, whose connection must close without a response.
func closed(config traffic.Config, kind traffic.Kind) denial {
	return func(ctx context.Context) error {
		err := config.Send(ctx, kind)
		switch {
		case err == nil:
			return fmt.Errorf("%s responded", config.Address)
		case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
			return nil
		}
		return err
	}
}

func (d denial) attempt(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return d(ctx)
}

// keepDenied waits until each denial holds, and then repeats it until the returned function is called.
// The first attempt that is not denied fails the test.
func (c testCluster) keepDenied(interval time.Duration, denials map[string]denial) (stop func()) {
	c.t.Helper()
	stopped := make(chan struct{})
	var running sync.WaitGroup
	stop = sync.OnceFunc(func() { close(stopped); running.Wait() })
	c.t.Cleanup(stop)
	ctx := context.WithoutCancel(c.t.Context()) // so that the end of the test does not fail an attempt
	for name, d := range denials {
		c.await(name+" is denied", func() error { return d.attempt(ctx) })
		running.Go(func() {
			for attempts := 1; ; attempts++ {
				if err := d.attempt(ctx); err != nil {
					c.t.Errorf("%s %s was not denied: %v", time.Now().UTC().Format(time.TimeOnly), name, err)
					return
				}
				select {
				case <-stopped:
					c.t.Logf("%s: denied %d times", name, attempts)
					return
				case <-time.After(interval):
				}
			}
		})
	}
	return stop
}
