// Package largemesh generates the Registry records of a mesh whose pods do not exist. Each Service has one
// HTTP port and its own ServiceAccount, each namespace has ten Services, and each node has 100 pods.
package largemesh

import (
	"fmt"
	"net/netip"
	"slices"

	"google.golang.org/protobuf/proto"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/resource"
)

// Mesh is the size of a mesh. Its pods are spread evenly over its Services.
type Mesh struct{ Services, Pods int }

// Records returns all Service and Peer records, sorted.
func (m Mesh) Records() []*resource.Resource {
	var all []*resource.Resource
	for i := range m.Services {
		s := m.Service(i)
		all = append(all, Record(s.GetNamespace()+"/"+s.GetName(), s))
	}
	for i := range m.Pods {
		p := m.Peer(i)
		all = append(all, Record(p.GetIp(), p))
	}
	slices.SortFunc(all, func(a, b *resource.Resource) int { return a.Compare(b.Name) })
	return all
}

// Service returns Service i, with all endpoints ready.
func (m Mesh) Service(i int) *meshv1.Service {
	port := &meshv1.Port{Port: 80, Http: true}
	for j := i; j < m.Pods; j += m.Services {
		p := m.Peer(j)
		port.Endpoints = append(port.Endpoints, &meshv1.Endpoint{
			Ip: p.GetIp(), Port: 8080, PodNamespace: p.GetNamespace(), PodName: p.GetName(), Identity: p.GetIdentity(), Node: p.GetNode(),
			Ready: true, Serving: true,
		})
	}
	return &meshv1.Service{
		Namespace: namespace(i), Name: name(i), Hostname: name(i) + "." + namespace(i) + ".aether.internal",
		ClusterIps: []string{address(96, i)}, HasSelector: true, Ports: []*meshv1.Port{port},
	}
}

// Peer returns pod i. From m.Pods upward, it returns pods that are not in Records.
func (m Mesh) Peer(i int) *meshv1.Peer {
	service := i % m.Services
	return &meshv1.Peer{
		Ip: address(128, i), Uid: fmt.Sprintf("00000000-0000-4000-8000-%012d", i), Node: fmt.Sprint("remote-node-", i/100),
		Namespace: namespace(service), Name: fmt.Sprintf("%s-6d4b75cb6d-%05d", name(service), i),
		Identity: "spiffe://cluster.local/ns/" + namespace(service) + "/sa/" + name(service),
	}
}

// Record encodes a record. It panics if the record has a string that is not UTF-8.
func Record(name string, m proto.Message) *resource.Resource {
	r, err := resource.New(name, m)
	if err != nil {
		panic(err)
	}
	return r
}

func namespace(service int) string { return fmt.Sprint("team-", service/10) }

func name(service int) string { return fmt.Sprint("service-", service) }

func address(network byte, i int) string {
	return netip.AddrFrom4([4]byte{10, network, byte(i / 250), byte(1 + i%250)}).String()
}
