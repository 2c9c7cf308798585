package testbed

import (
	"context"
	"fmt"
	"net/netip"
	"testing"

	"google.golang.org/protobuf/proto"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/must"
)

func identityOf(ip netip.Addr) string { return controlplane.Identity(namespace, podName(ip)).String() }

// recordName returns a pod's name in the records. The mesh keeps its settings out of the filter chains, but each
// chain logs this name. Changing it stands in for an agent that starts with other flags or another version.
func (c *cluster) recordName(ip netip.Addr) string {
	return fmt.Sprint(podName(ip), "-", c.revision.listener)
}

// records returns the output of the controller and the registrar, before or after the pods have started.
func (c *cluster) records(running bool) map[scope.Scope][]*resource.Resource {
	out := map[scope.Scope][]*resource.Resource{}
	add := func(s scope.Scope, name string, m proto.Message) {
		out[s] = append(out[s], must.OrPanic(resource.New(name, m)))
	}
	add(scope.Mesh(), mesh.SettingsName, &meshv1.Settings{ManagedNamespaces: []string{namespace}})
	add(scope.Mesh(), namespace, &meshv1.Telemetry{Namespace: namespace, AccessLogsEnabled: true, AccessLogSuccessSampleRate: 100})
	for _, n := range c.nodes() {
		for key, pod := range n.pods {
			uid, ip := podName(pod.IP), pod.IP.String()
			add(must.OrPanic(scope.Node(n.name)), uid, c.workload(key.role, pod.IP, running))
			add(scope.Registry(), ip, &meshv1.Peer{Ip: ip, Uid: uid, Namespace: namespace, Name: c.recordName(pod.IP), Identity: identityOf(pod.IP), Node: n.name})
		}
	}
	for endpoint, s := range c.services {
		add(scope.Registry(), namespace+"/"+s.name, c.service(s, endpoint))
		if c.revision.route > 0 {
			policy := &meshv1.PortPolicy{Balancer: "Header", HashName: fmt.Sprint("revision-", c.revision.route)}
			add(scope.Mesh(), fmt.Sprintf("%s/%s/%d", namespace, s.name, servicePort), policy)
		}
	}
	return out
}

func (c *cluster) workload(role string, ip netip.Addr, running bool) *meshv1.Workload {
	w := &meshv1.Workload{Uid: podName(ip), Namespace: namespace, Name: c.recordName(ip), Identity: identityOf(ip), Strict: true}
	if running {
		w.Ips, w.Enrollment = []string{ip.String()}, &meshv1.Enrollment{Meshed: true, Reason: mesh.ReasonEnrolled}
	}
	switch role {
	case denyRole:
		w.Access = &meshv1.Access{}
	case egressRole:
		mesh.Policies{Egress: &mesh.Egress{Allow: c.outside}}.Encode(w)
	}
	return w
}

func (c *cluster) service(s meshService, endpoint netip.AddrPort) *meshv1.Service {
	ip := endpoint.Addr()
	return &meshv1.Service{
		Namespace: namespace, Name: s.name, Hostname: s.name + "." + namespace + ".aether.internal", ClusterIps: []string{s.clusterIP.String()}, HasSelector: true,
		Ports: []*meshv1.Port{{Port: servicePort, Http: s.http, Opaque: !s.http, Endpoints: []*meshv1.Endpoint{{
			Ip: ip.String(), Port: uint32(endpoint.Port()), PodNamespace: namespace, PodName: c.recordName(ip), Identity: identityOf(ip),
			Ready: true, Serving: true, Node: c.backendNode.name,
		}}}},
	}
}

// workloads implements server.Workloads for pods that all belong in the mesh.
type workloads struct {
	t  testing.TB
	ca *controlplane.Authority
}

func (w workloads) Issue(ctx context.Context, _ fleet.Peer, req *discoveryv1.IssueWorkloadRequest) (*discoveryv1.IssueWorkloadResponse, error) {
	id := controlplane.Identity(namespace, req.GetPod().GetUid())
	issued, err := w.ca.Sign(ctx, svid.Request{ID: id, PublicKey: must.OrPanic(svid.ParseCSR(req.GetCsrDer()))})
	return &discoveryv1.IssueWorkloadResponse{SvidChainDer: issued.Chain}, err
}

func (workloads) Report(context.Context, fleet.Peer, *discoveryv1.ReportWorkloadRequest) (*discoveryv1.ReportWorkloadResponse, error) {
	return &discoveryv1.ReportWorkloadResponse{}, nil
}

func (w workloads) Warn(_ context.Context, _ fleet.Peer, req *discoveryv1.WarnWorkloadRequest) (*discoveryv1.WarnWorkloadResponse, error) {
	w.t.Logf("pod %s has a warning: %s", req.GetPod().GetName(), req.GetMessage())
	return &discoveryv1.WarnWorkloadResponse{}, nil
}
