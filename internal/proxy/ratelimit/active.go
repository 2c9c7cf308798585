package ratelimit

import (
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strings"
	"sync"
	"time"

	processv3 "github.com/envoyproxy/go-control-plane/envoy/service/ext_proc/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"aether.io/aether/internal/envoy/wire"
)

// Beyond maxActive open streams, a request is counted only if its limit has fewer than minShare. That bounds the
// memory, and one busy limit cannot disable the others.
const (
	maxActive = 4096
	minShare  = 128
)

// A client can start a request before the end of its last one has been counted, so a refusal is checked again. One long
// wait would not do, because it can pass while the whole process has no CPU.
const (
	rechecks     = 5
	recheckDelay = 20 * time.Millisecond
)

var (
	errOverLimit = errors.New("the client has too many requests in progress")
	errFull      = errors.New("too many requests are being counted")
)

// Active limits the requests that each client has in progress. It implements Envoy's external processing service.
// A request counts for as long as its stream is open, so no lost message can leave a count behind. Use NewActive.
type Active struct {
	mu     sync.Mutex // guards the other fields
	counts map[client]int
	shares map[string]int // by owner
	total  int
}

type client struct {
	owner   string
	network netip.Prefix
}

// NewActive returns an Active without requests.
func NewActive() *Active { return &Active{counts: map[client]int{}, shares: map[string]int{}} }

// Process admits or refuses one request.
func (a *Active) Process(stream processv3.ExternalProcessor_ProcessServer) error {
	q, err := parseActive(strings.Join(metadata.ValueFromIncomingContext(stream.Context(), wire.ActiveLimitKey), ""))
	if err != nil {
		return status.Errorf(codes.InvalidArgument, "%s: %v", wire.ActiveLimitKey, err)
	}
	err = a.enter(q.client, q.limit)
	for i := 0; i < rechecks && errors.Is(err, errOverLimit); i++ {
		<-time.After(recheckDelay)
		err = a.enter(q.client, q.limit)
	}
	switch {
	case errors.Is(err, errOverLimit):
		return refuse(stream, q.status)
	case errors.Is(err, errFull):
		return nil // Envoy continues without the stream
	}
	defer a.leave(q.client)
	return follow(stream)
}

type activeRequest struct {
	client client
	limit  int
	status typev3.StatusCode
}

func parseActive(text string) (q activeRequest, err error) {
	var address string
	_, err = fmt.Sscanf(text, wire.ActiveLimitFormat, &q.limit, &q.status, &q.client.owner, &address)
	if err != nil {
		return q, err
	}
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return q, err
	}
	ip = ip.Unmap()
	q.client.network, err = ip.Prefix(min(ip.BitLen(), 64)) // one IPv6 client controls a whole /64
	return q, err
}

func (a *Active) enter(c client, limit int) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case a.counts[c] >= limit:
		return errOverLimit
	case a.total >= maxActive && a.shares[c.owner] >= minShare:
		return errFull
	}
	a.counts[c]++
	a.shares[c.owner]++
	a.total++
	return nil
}

func (a *Active) leave(c client) {
	a.mu.Lock()
	defer a.mu.Unlock()
	decrement(a.counts, c)
	decrement(a.shares, c.owner)
	a.total--
}

func decrement[K comparable](counts map[K]int, key K) {
	counts[key]--
	if counts[key] == 0 {
		delete(counts, key)
	}
}

func refuse(stream processv3.ExternalProcessor_ProcessServer, code typev3.StatusCode) error {
	_, err := stream.Recv()
	if err != nil {
		return err
	}
	return stream.Send(&processv3.ProcessingResponse{Response: &processv3.ProcessingResponse_ImmediateResponse{
		ImmediateResponse: &processv3.ImmediateResponse{Status: &typev3.HttpStatus{Code: code}, Details: "too_many_active_requests"},
	}})
}

// follow admits a request, and waits for its end.
func follow(stream processv3.ExternalProcessor_ProcessServer) error {
	_, err := stream.Recv()
	if err != nil {
		return err
	}
	err = stream.Send(&processv3.ProcessingResponse{Response: &processv3.ProcessingResponse_RequestHeaders{RequestHeaders: &processv3.HeadersResponse{}}})
	if err != nil {
		return err
	}
	_, err = stream.Recv() // the only further message holds the trailers of the response, which need no answer
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}
