package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"aether.io/aether/test/bench/rig"
)

const (
	// Two Envoys take turns in short slices, so that changes in the host's speed affect both equally.
	slicesPerRound, requestsPerSlice = 40, 320

	sliceClients = 8
)

// comparison holds the CPU time that two Envoys need for the requests to one hostname.
type comparison struct {
	name, host string
	cpu        [2][]time.Duration // CPU time per slice: the baseline first, then the measured Envoy
}

// addRound lets both Envoys serve slicesPerRound slices. Each round should have new processes, because an
// Envoy's speed also depends on its memory layout.
func (c *comparison) addRound(ctx context.Context, baseline, measured runningEnvoy) error {
	sides := [2]runningEnvoy{baseline, measured}
	for n := -2; n < slicesPerRound; n++ { // the first two slices warm Envoy up
		for _, i := range []int{n & 1, 1 - n&1} {
			cpu, err := sides[i].slice(ctx, c.host)
			if err != nil {
				return fmt.Errorf("%w\n%s", err, sides[i].logs())
			}
			if n >= 0 {
				c.cpu[i] = append(c.cpu[i], cpu)
			}
		}
	}
	return nil
}

// cost returns the median, over a range of slices, of the measured Envoy's CPU time divided by the baseline's.
func (c *comparison) cost(from, to int) float64 {
	var ratios []float64
	for i := from; i < to; i++ {
		ratios = append(ratios, float64(c.cpu[1][i])/float64(c.cpu[0][i]))
	}
	slices.Sort(ratios)
	return ratios[len(ratios)/2]
}

// row returns the name, the requests per second of CPU time of both Envoys, and the cost overall and in each round.
func (c *comparison) row(format func(cost float64) string) string {
	rate := func(side int) float64 {
		return requestsPerSlice / sample{took: slices.Sorted(slices.Values(c.cpu[side]))}.quantile(0.5).Seconds()
	}
	var rounds []string
	for i := 0; i < len(c.cpu[0]); i += slicesPerRound {
		rounds = append(rounds, format(c.cost(i, i+slicesPerRound)))
	}
	return fmt.Sprintf("%-12s %9.0f %9.0f %11s  %s", c.name, rate(0), rate(1), format(c.cost(0, len(c.cpu[0]))), strings.Join(rounds, " "))
}

// runningEnvoy is an Envoy process with one listener.
type runningEnvoy struct {
	port, pid int
	logs      func() string
}

// slice returns Envoy's CPU time for requestsPerSlice requests. It first opens new connections, because their
// distribution over Envoy's workers affects the result.
func (e runningEnvoy) slice(ctx context.Context, host string) (time.Duration, error) {
	clients := make([]*http.Client, sliceClients)
	for i := range clients {
		clients[i] = &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{}}
	}
	defer func() {
		for _, c := range clients {
			c.CloseIdleConnections()
		}
	}()
	connectErr := sendRequests(ctx, clients, e.port, host, 1)
	before, beforeErr := rig.ThreadCPU(e.pid)
	loadErr := sendRequests(ctx, clients, e.port, host, requestsPerSlice/sliceClients)
	after, afterErr := rig.ThreadCPU(e.pid)
	return after - before, errors.Join(connectErr, beforeErr, loadErr, afterErr)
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
