package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"aether.io/aether/test/bench/rig"
)

const (
	// Proxies take turns in short slices, so that changes in the host's speed affect all equally.
	slicesPerRound, requestsPerSlice = 40, 320

	handshakesPerSlice = 40 // replaces requestsPerSlice if each request has its own connection
	sliceClients       = 8
)

// comparison holds the CPU time that several sides need for the requests to one hostname.
type comparison struct {
	name, host string
	cpu        [][]time.Duration // CPU time per request, by side and slice
}

// addRound lets each side serve slicesPerRound slices. Every round must have the same sides in the same order.
// Each round should have new processes, because a proxy's speed also depends on its memory layout.
func (c *comparison) addRound(ctx context.Context, sides ...runningProxy) error {
	if c.cpu == nil {
		c.cpu = make([][]time.Duration, len(sides))
	}
	const warmUpSlices = 2
	for n := range warmUpSlices + slicesPerRound {
		for turn := range sides {
			i := (n + turn) % len(sides)
			cpu, err := sides[i].slice(ctx, c.host)
			if err != nil {
				return fmt.Errorf("%w\n%s", err, sides[i].logs())
			}
			if n >= warmUpSlices {
				c.cpu[i] = append(c.cpu[i], cpu)
			}
		}
	}
	return nil
}

// micros returns the median CPU time per request of one side, in microseconds.
func (c *comparison) micros(side int) float64 {
	return sample{took: slices.Sorted(slices.Values(c.cpu[side]))}.quantile(0.5).Seconds() * 1e6
}

// cost returns the median, over a range of slices, of the last side's CPU time divided by that of the side before it.
func (c *comparison) cost(from, to int) float64 {
	baseline, measured := c.cpu[len(c.cpu)-2], c.cpu[len(c.cpu)-1]
	var ratios []float64
	for i := from; i < to; i++ {
		ratios = append(ratios, float64(measured[i])/float64(baseline[i]))
	}
	slices.Sort(ratios)
	return ratios[len(ratios)/2]
}

// row returns the name, each side's CPU time per request, and the cost overall and in each round.
func (c *comparison) row(format func(cost float64) string) string {
	var sides, rounds []string
	for side := range c.cpu {
		sides = append(sides, fmt.Sprintf("%9.1f", c.micros(side)))
	}
	for i := 0; i < len(c.cpu[0]); i += slicesPerRound {
		rounds = append(rounds, format(c.cost(i, i+slicesPerRound)))
	}
	return fmt.Sprintf("%-12s %s %11s  %s", c.name, strings.Join(sides, " "), format(c.cost(0, len(c.cpu[0]))), strings.Join(rounds, " "))
}

// runningProxy is one listener of an Envoy or nginx process, and the way in which clients connect to it.
type runningProxy struct {
	port, pid int
	address   string // if set, the host:port that clients connect to, in place of port on 127.0.0.1
	logs      func() string
	tls       *tls.Config   // nil for cleartext
	reconnect bool          // each request opens a new connection
	template  *http.Request // if set, it supplies the host and the headers of each request
	others    []int         // further processes whose CPU time counts
}

func (p runningProxy) cpu() (total time.Duration, err error) {
	for _, pid := range append([]int{p.pid}, p.others...) {
		used, readErr := rig.TreeCPU(pid)
		total, err = total+used, errors.Join(err, readErr)
	}
	return total, err
}

func (p runningProxy) dial(ctx context.Context, network, address string) (net.Conn, error) {
	address = cmp.Or(p.address, address)
	if p.tls != nil {
		return (&tls.Dialer{Config: p.tls}).DialContext(ctx, network, address)
	}
	return (&net.Dialer{}).DialContext(ctx, network, address)
}

// templated gives each request the host and the headers of a template, if there is one.
type templated struct {
	*http.Transport
	template *http.Request
}

func (t templated) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.template != nil {
		r = r.WithContext(r.Context())
		r.Host, r.Header = t.template.Host, t.template.Header
	}
	return t.Transport.RoundTrip(r)
}

// slice returns the proxy's CPU time per request in one slice. It first opens new connections, because their
// distribution over the workers affects the result.
func (p runningProxy) slice(ctx context.Context, host string) (time.Duration, error) {
	clients := make([]*http.Client, sliceClients)
	for i := range clients {
		transport := &http.Transport{DisableKeepAlives: p.reconnect, DialContext: p.dial}
		clients[i] = &http.Client{Timeout: 5 * time.Second, Transport: templated{transport, p.template}}
	}
	defer func() {
		for _, c := range clients {
			c.CloseIdleConnections()
		}
	}()
	requests := requestsPerSlice
	if p.reconnect {
		requests = handshakesPerSlice
	}
	connectErr := sendRequests(ctx, clients, p.port, host, 1)
	before, beforeErr := p.cpu()
	loadErr := sendRequests(ctx, clients, p.port, host, requests/sliceClients)
	after, afterErr := p.cpu()
	return (after - before) / time.Duration(requests), errors.Join(connectErr, beforeErr, loadErr, afterErr)
}

// sendRequests sends n requests with each client, all of which must succeed.
func sendRequests(ctx context.Context, clients []*http.Client, port int, host string, n int) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, client := range clients {
		group.Go(func() error {
			for range n {
				if code := get(ctx, client, port, host); code != http.StatusOK {
					return fmt.Errorf("%s returned %d", host, code)
				}
			}
			return nil
		})
	}
	return group.Wait()
}
