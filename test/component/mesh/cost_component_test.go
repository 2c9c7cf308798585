//go:build component && linux

package mesh_test

import (
	"encoding/json"
	"fmt"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/routing/meshquota"
	"aether.io/aether/test/framework/must"
)

// heap returns the bytes that Envoy has allocated.
func (r *rig) heap() int {
	r.t.Helper()
	page, err := r.plane.Admin(r.t.Context(), "/memory")
	must.NoError(r.t, err)
	var memory struct {
		Allocated int `json:"allocated,string"`
	}
	must.NoError(r.t, json.Unmarshal([]byte(page), &memory))
	return memory.Allocated
}

func TestMemoryPerPod(t *testing.T) {
	bothModes(t, func(t *testing.T, r *rig) {
		const pods, remote, limit = 10, 100, 3 << 19
		first := r.pod("shop", "first")
		r.sync()
		before := r.heap()
		for i := range pods {
			r.pod("shop", fmt.Sprint("pod-", i))
		}
		r.sync()
		local := r.heap()
		for i := range remote {
			ip := fmt.Sprintf("198.18.%d.%d", 200+i/256, i%256)
			r.put(plan.Registry, ip, &meshv1.Peer{Ip: ip, Identity: first.identity})
		}
		r.sync()
		peers := r.heap()
		for i := range remote {
			r.service(fmt.Sprint("service-", i), isHTTP, first.endpoint(echoPort))
		}
		r.sync()
		t.Logf("KiB per local pod: %d, per remote pod: %d, per Service port: %d",
			(local-before)/pods>>10, (peers-local)/remote>>10, (r.heap()-peers)/remote>>10)
		if each := (peers - local) / remote; each > 4<<10 {
			t.Errorf("a remote pod that nobody calls takes %d bytes, want at most 4 KiB", each)
		}
		if each := (local - before) / pods; each > limit {
			t.Errorf("a pod takes %d bytes, want at most %d", each, limit)
		}
	})
}

// The quotas of the mesh rely on these estimates. They may err on the high side.
func TestQuotaEstimatesMatchEnvoy(t *testing.T) {
	const ports, endpoints, grants = 100, 20, 100
	r := newRig(t, plan.Config{})
	first := r.pod("shop", "first")
	r.sync()
	expect := func(what string, estimate, n int, change func()) {
		t.Helper()
		before := r.heap()
		change()
		r.sync()
		each := (r.heap() - before) / n
		t.Logf("%s takes %d bytes", what, each)
		if estimate < each*8/10 || estimate > each*3 {
			t.Errorf("%s takes %d bytes, but the estimate is %d", what, each, estimate)
		}
	}
	var services []service
	expect("a port", meshquota.PortSize, ports, func() {
		for i := range ports {
			services = append(services, r.service(fmt.Sprint("service-", i), isHTTP, first.endpoint(echoPort)))
		}
	})
	expect("an endpoint", meshquota.EndpointSize, ports*endpoints, func() {
		for n, s := range services {
			list := []*meshv1.Endpoint{first.endpoint(echoPort)}
			for i := range endpoints {
				e := first.endpoint(echoPort)
				e.Ip, e.PodName = fmt.Sprintf("198.18.%d.%d", 100+n, 1+i), fmt.Sprintf("service-%d-5d8f7c9b6d-%05d", n, i)
				list = append(list, e)
			}
			r.setEndpoints(s, list...)
		}
	})
	expect("a grant", envoymesh.GrantSize, grants, func() {
		var list []mesh.Grant
		for i := range grants {
			list = append(list, mesh.Grant{Principal: identity("web", fmt.Sprint("caller-", i)), Port: echoPort})
		}
		r.allow(first, list...)
	})
	for name, deny := range map[string]bool{"an Allow rule": false, "a Deny rule": true} {
		to, rules := r.pod("shop", fmt.Sprint("rules-", deny)), &mesh.Rules{}
		r.allow(to)
		for i := range grants {
			paths := []mesh.PathPattern{mesh.PathPattern(fmt.Sprintf("/api/v1/orders-%d/{id}/items", i)), mesh.PathPattern(fmt.Sprintf("/files-%d/*", i))}
			rules.Allow = append(rules.Allow, mesh.Rule{Name: "p", Principals: []string{first.identity}, Ports: []uint32{echoPort}, Requests: []mesh.RequestMatch{{Paths: paths}}})
		}
		if deny {
			rules.Allow, rules.Deny = nil, rules.Allow
		}
		expect(name+" of size 1", envoymesh.GrantSize, rules.Size(), func() { r.setAccess(to, rules, nil) })
	}
}
