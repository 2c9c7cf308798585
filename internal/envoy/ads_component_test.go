//go:build component

package envoy_test

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	discoveryv3 "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
)

// adsServer is a minimal delta ADS server for one Envoy. It responds to subscriptions immediately,
// pushes changes and records NACKs.
type adsServer struct {
	discoveryv3.UnimplementedAggregatedDiscoveryServiceServer

	mu        sync.Mutex // guards the fields below
	resources map[resource.Name]*resource.Resource
	nacks     []string
	changed   chan struct{} // closed and replaced at each change
}

func newADSServer() *adsServer {
	return &adsServer{resources: map[resource.Name]*resource.Resource{}, changed: make(chan struct{})}
}

func (s *adsServer) put(r *resource.Resource) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.resources[r.Name] = r
	close(s.changed)
	s.changed = make(chan struct{})
}

func (s *adsServer) rejections() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.nacks)
}

// order returns the resource types in the order in which they are sent.
func order() []string {
	return []string{
		envoy.RuntimeType, envoy.ClusterType, envoy.EndpointType,
		envoy.ScopedRouteType, envoy.ListenerType, envoy.SecretType, envoy.FilterType,
	}
}

// snapshot returns the sorted resources and a channel that is closed on the next change.
func (s *adsServer) snapshot() ([]*resource.Resource, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := slices.SortedFunc(maps.Values(s.resources), func(a, b *resource.Resource) int { return a.Name.Compare(b.Name) })
	return all, s.changed
}

// subscription tracks the requested and sent resources of one type.
type subscription struct {
	fresh bool // no response sent yet; the first is sent even if it is empty
	all   bool
	names map[string]bool
	sent  map[string]resource.Hash
}

// DeltaAggregatedResources serves one Envoy until its stream ends.
func (s *adsServer) DeltaAggregatedResources(stream discoveryv3.AggregatedDiscoveryService_DeltaAggregatedResourcesServer) error {
	requests := make(chan *discoveryv3.DeltaDiscoveryRequest)
	go func() { // ends with the stream
		defer close(requests)
		for {
			q, err := stream.Recv()
			if err != nil {
				return
			}
			select {
			case requests <- q:
			case <-stream.Context().Done():
				return
			}
		}
	}()
	subs := map[string]*subscription{}
	for {
		resources, changed := s.snapshot()
		if err := push(stream, subs, resources); err != nil {
			return err
		}
		select {
		case q, ok := <-requests:
			if !ok {
				return stream.Context().Err()
			}
			s.request(subs, q)
		case <-changed:
		}
	}
}

func (s *adsServer) request(subs map[string]*subscription, q *discoveryv3.DeltaDiscoveryRequest) {
	if q.GetErrorDetail() != nil {
		s.mu.Lock()
		s.nacks = append(s.nacks, fmt.Sprintf("%s: %s", q.GetTypeUrl(), q.GetErrorDetail().GetMessage()))
		s.mu.Unlock()
	}
	sub, known := subs[q.GetTypeUrl()]
	if !known {
		sub = &subscription{fresh: true, names: map[string]bool{}, sent: map[string]resource.Hash{}}
		sub.all = len(q.GetResourceNamesSubscribe()) == 0
		subs[q.GetTypeUrl()] = sub
	}
	for _, n := range q.GetResourceNamesSubscribe() {
		sub.all = sub.all || n == "*"
		sub.names[n] = true
		delete(sub.sent, n)
	}
	for _, n := range q.GetResourceNamesUnsubscribe() {
		delete(sub.names, n)
	}
}

// push sends the subscribed resources that changed, in one response per type.
func push(stream discoveryv3.AggregatedDiscoveryService_DeltaAggregatedResourcesServer, subs map[string]*subscription, resources []*resource.Resource) error {
	for _, typ := range order() {
		sub := subs[typ]
		if sub == nil {
			continue
		}
		m := &discoveryv3.DeltaDiscoveryResponse{TypeUrl: typ, Nonce: typ}
		for _, r := range resources {
			name := r.Name.Name
			if r.TypeURL != typ || !sub.all && !sub.names[name] || sub.sent[name] == r.Hash {
				continue
			}
			sub.sent[name] = r.Hash
			m.Resources = append(m.Resources, &discoveryv3.Resource{Name: name, Version: r.Hash.String(), Resource: r.Any()})
		}
		if len(m.GetResources()) == 0 && !sub.fresh {
			continue
		}
		sub.fresh = false
		if err := stream.Send(m); err != nil {
			return err
		}
	}
	return nil
}
