package ha

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
)

const discoveryService = "discovery"

func slice(namespace, name, service string, endpoints ...discoveryv1.Endpoint) object.Change {
	return object.Change{Key: object.Key{Kind: object.EndpointSlice, Namespace: namespace, Name: name}, Object: &discoveryv1.EndpointSlice{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: map[string]string{discoveryv1.LabelServiceName: service}},
		Ports:      []discoveryv1.EndpointPort{{Name: new("bootstrap"), Port: new(int32(2))}, {Name: new("stream"), Port: new(int32(1))}},
		Endpoints:  endpoints,
	}}
}

func pod(name, address string, c discoveryv1.EndpointConditions) discoveryv1.Endpoint {
	return discoveryv1.Endpoint{TargetRef: &corev1.ObjectReference{Kind: "Pod", Name: name}, Addresses: []string{address}, Conditions: c}
}

func TestPeersAreTheOtherPodsOfTheDiscoveryService(t *testing.T) {
	ready := discoveryv1.EndpointConditions{}
	starting := discoveryv1.EndpointConditions{Ready: new(false)}
	draining := discoveryv1.EndpointConditions{Ready: new(false), Serving: new(true), Terminating: new(true)}
	for name, c := range map[string]struct {
		changes []object.Change
		want    []Peer
	}{
		"only this pod":     {[]object.Change{slice("system", "s", discoveryService, pod("me", "192.0.2.1", ready))}, nil},
		"another Service":   {[]object.Change{slice("system", "s", "web", pod("a", "192.0.2.2", ready))}, nil},
		"another namespace": {[]object.Change{slice("shop", "s", discoveryService, pod("a", "192.0.2.2", ready))}, nil},
		"pods in every state": {
			[]object.Change{slice("system", "s", discoveryService, pod("c", "192.0.2.4", draining), pod("b", "192.0.2.3", starting), pod("a", "192.0.2.2", ready))},
			[]Peer{
				{Endpoint: Endpoint{"a", "192.0.2.2:1"}, Ready: true, Serving: true},
				{Endpoint: Endpoint{"b", "192.0.2.3:1"}},
				{Endpoint: Endpoint{"c", "192.0.2.4:1"}, Serving: true, Terminating: true},
			},
		},
		"a pod in two slices": {
			[]object.Change{slice("system", "s", discoveryService, pod("a", "2001:db8::1", ready)), slice("system", "t", discoveryService, pod("a", "2001:db8::1", ready))},
			[]Peer{{Endpoint: Endpoint{"a", "[2001:db8::1]:1"}, Ready: true, Serving: true}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := NewReplicas("system", discoveryService, "me")
			if changed := r.Observe(c.changes); changed != (c.want != nil) {
				t.Errorf("Observe returned %t", changed)
			}
			if diff := cmp.Diff(c.want, r.Peers()); diff != "" {
				t.Errorf("peers (-want +got):\n%s", diff)
			}
			if r.Observe(c.changes) {
				t.Error("the same slices count as a change")
			}
			for _, change := range c.changes {
				r.Observe([]object.Change{{Key: change.Key}})
			}
			if peers := r.Peers(); len(peers) > 0 {
				t.Errorf("after deleting the slices: %v", peers)
			}
		})
	}
}
