package svidstore

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"github.com/spiffe/go-spiffe/v2/svid/x509svid"
	delegatedv1 "github.com/spiffe/spire-api-sdk/proto/spire/api/agent/delegatedidentity/v1"
	"github.com/spiffe/spire-api-sdk/proto/spire/api/types"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/backoff"
)

// receiver is the client side of a subscription.
type receiver[T any] interface{ Recv() (T, error) }

// opener opens a stream that ends with its context.
type opener[T any] func(context.Context) (receiver[T], error)

// subscribe passes a stream's messages to receive and its errors to fail, until ctx is done. It opens a new
// stream after each error, and when receive returns false.
func subscribe[T any](ctx context.Context, open opener[T], receive func(T) bool, fail func(error)) {
	for delays := backoff.Jittered(minRetry, maxRetry); ctx.Err() == nil; _ = delays.Wait(ctx) {
		streamCtx, cancel := context.WithCancel(ctx)
		stream, err := open(streamCtx)
		for more := true; more && err == nil; {
			var m T
			if m, err = stream.Recv(); err == nil {
				delays.Reset()
				more = receive(m)
			}
		}
		if cancel(); err != nil && ctx.Err() == nil {
			fail(explain(err))
		}
	}
}

// explain adds the fix to the error of a stream. A pod without an entry causes no error, so
// PERMISSION_DENIED always refers to the agent itself.
func explain(err error) error {
	s := status.Convert(err)
	if s.Code() == codes.PermissionDenied {
		return fmt.Errorf("SPIRE rejects aether-agent (%s); register it, and add its SPIFFE ID to authorized_delegates of the SPIRE agent", s.Message())
	}
	return fmt.Errorf("the SPIRE agent does not answer; check that it runs on the node, and that spire.adminSocket is its admin_socket_path: %s", s.Message())
}

// watchPod confirms the loss of an SVID on a new stream. An open stream omits the SVIDs that SPIRE has yet to
// sign, as after it taints a CA or replaces an entry. The first answer of a new stream waits for them.
func (s *SPIRE) watchPod(ctx context.Context, client delegatedv1.DelegatedIdentityClient, sub *subscription) {
	request, err := requestFor(sub.pod, s.c.Node)
	if err != nil {
		s.update(sub, nil, &Failure{Reason: mesh.ReasonUnexpectedSPIFFEID, Message: err.Error(), Rejected: true})
		return
	}
	var accepted bool // the last answer of the current stream was no rejection
	subscribe(ctx, func(ctx context.Context) (receiver[*delegatedv1.SubscribeToX509SVIDsResponse], error) {
		accepted = false
		return client.SubscribeToX509SVIDs(ctx, request)
	}, func(m *delegatedv1.SubscribeToX509SVIDsResponse) bool {
		next, failure := choose(m.GetX509Svids(), sub.pod.Identity, time.Now())
		rejected := failure != nil && failure.Rejected
		if rejected && accepted {
			return false
		}
		accepted = !rejected
		s.update(sub, next, failure)
		return true
	}, func(err error) { s.update(sub, nil, unavailable(err)) })
}

// requestFor names a pod by the selectors of SPIRE's k8s workload attestor that never change. SPIRE
// cannot attest the pod itself, because a new pod has no process yet.
func requestFor(pod Pod, node string) (*delegatedv1.SubscribeToX509SVIDsRequest, error) {
	id, err := spiffeid.FromString(pod.Identity)
	if err != nil {
		return nil, fmt.Errorf("identity %q: %w", pod.Identity, err)
	}
	_, account, err := svid.ParseServiceAccount(id)
	if err != nil {
		return nil, fmt.Errorf("identity %q: %w", pod.Identity, err)
	}
	request := &delegatedv1.SubscribeToX509SVIDsRequest{}
	for _, value := range []string{"ns:" + pod.Namespace, "sa:" + account, "pod-uid:" + pod.UID, "pod-name:" + pod.Name, "node-name:" + node} {
		request.Selectors = append(request.Selectors, &types.Selector{Type: "k8s", Value: value})
	}
	return request, nil
}

// choose returns the SVID of an identity that expires last. It verifies each SVID, because an invalid
// secret can crash Envoy.
func choose(offered []*delegatedv1.X509SVIDWithKey, identity string, now time.Time) (*SVID, *Failure) {
	var best *x509svid.SVID
	var others []string
	var invalid error
	for _, o := range offered {
		parsed, err := x509svid.ParseRaw(bytes.Join(o.GetX509Svid().GetCertChain(), nil), o.GetX509SvidKey())
		switch {
		case err != nil:
			invalid = fmt.Errorf("SPIRE sent an invalid SVID: %w", err)
		case parsed.ID.String() != identity:
			others = append(others, parsed.ID.String())
		case !now.Before(parsed.Certificates[0].NotAfter):
			invalid = fmt.Errorf("SPIRE's SVID expired at %s; check the SPIRE server and the node's clock", parsed.Certificates[0].NotAfter.Format(time.RFC3339))
		case best == nil || parsed.Certificates[0].NotAfter.After(best.Certificates[0].NotAfter):
			best = parsed
		}
	}
	switch slices.Sort(others); {
	case best != nil:
		chosen, err := newSVID(best, now)
		if err != nil {
			return nil, unavailable(err)
		}
		return chosen, nil
	case invalid != nil:
		return nil, unavailable(invalid)
	case len(others) > 0:
		return nil, &Failure{Reason: mesh.ReasonUnexpectedSPIFFEID, Rejected: true, Message: fmt.Sprintf(
			"the mesh needs the SPIFFE ID %s; add a registration entry for it, because SPIRE gives the pod only %s", identity, strings.Join(slices.Compact(others), ", "))}
	}
	return nil, &Failure{Reason: mesh.ReasonNoRegistrationEntry, Rejected: true, Message: fmt.Sprintf(
		"SPIRE has no registration entry for the pod; create one for %s that uses only the selectors k8s:ns, k8s:sa, k8s:pod-uid, k8s:pod-name or k8s:node-name", identity)}
}
