package xds

import (
	"context"
	"time"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/envoyadmin"
)

// pollRequest lists the checks for the poller to run.
type pollRequest struct {
	ports  []uint32 // ports of the accepted listeners
	alive  bool     // Envoy is connected, so its admin API can be queried
	pacing bool     // also fetch Envoy's drain time and heap
	// clusters means that a cluster may be warming. Envoy withholds its ACK meanwhile, so none is after all ACKs.
	clusters bool

	marker markerCall
	stream *stream // the stream of the Envoy that marker is for; only compared
}

type pollResult struct {
	request pollRequest
	warming []resource.Name // sorted
	bound   []uint32
	err     error // admin API error; warming is then unknown
	portErr error
	drain   time.Duration // at most maxPacedDrain
	heap    int64         // bytes that Envoy has allocated; 0 if unknown

	marker    marker // valid if markerErr is nil
	markerErr error
}

// poll runs checks one at a time until ctx is done, so that their I/O never blocks the event loop.
func (s *Server) poll(ctx context.Context, polls <-chan pollRequest, results chan<- pollResult) {
	admin := envoyadmin.New(s.cfg.AdminSocket)
	defer admin.Close()
	for {
		select {
		case <-ctx.Done():
			return
		case q := <-polls:
			v := pollResult{request: q, drain: maxPacedDrain}
			if q.alive && s.cfg.AdminSocket != "" {
				v.marker, v.markerErr = q.marker.do(ctx, admin)
				v.warming, v.err = warming(ctx, admin, q.clusters)
				if q.pacing {
					v.drain = drainTime(ctx, admin)
					v.heap, _, _ = admin.Heap(ctx) // the previous value stays in use after an error
				}
			}
			v.bound, v.portErr = envoyadmin.Listening(q.ports)
			results <- v // never blocks: capacity is 1 and only one request is outstanding
		}
	}
}

// warming returns the warming listeners and, if requested, clusters, sorted.
func warming(ctx context.Context, admin *envoyadmin.Client, withClusters bool) ([]resource.Name, error) {
	listeners, err := admin.WarmingListeners(ctx)
	if err != nil || !withClusters {
		return listeners, err
	}
	clusters, err := admin.WarmingClusters(ctx)
	return append(clusters, listeners...), err
}

// maxPacedDrain is Envoy's default drain time. Pacing listeners for a longer one could delay a new host for hours.
const maxPacedDrain = 10 * time.Minute

// drainTime returns how long Envoy is assumed to hold a replaced listener.
func drainTime(ctx context.Context, admin *envoyadmin.Client) time.Duration {
	d, err := admin.DrainTime(ctx)
	if err != nil {
		return maxPacedDrain
	}
	return min(d, maxPacedDrain)
}
