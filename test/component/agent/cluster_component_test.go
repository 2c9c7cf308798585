//go:build component

package agent_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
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
	"aether.io/aether/test/framework/netns"
)

// The test has a network namespace of its own, so all ports are free.
const (
	bootstrapAddress  = "127.0.0.1:7001"
	controllerAddress = "127.0.0.1:7002"
	registrarAddress  = "127.0.0.1:7003"

	release   = controlplane.Namespace
	namespace = "shop"
	nodeName  = "node-1"
	agentPod  = "aether-agent-1"

	servicePort = 80
	appPort     = 8080
	probePort   = 8081
)

// cluster runs the real CA and discovery servers. It stands in for the API server, and for the code that
// derives records from its objects. The one namespace is strict, and its Service "web" selects the pod "web".
type cluster struct {
	*controlplane.Plane
	podStats   atomic.Bool // enables per-pod metrics with the next change
	accessLogs atomic.Bool // likewise

	t           *testing.T
	stopStreams map[string]func() // stops one of the servers that serve has started, by address
	token       string            // path

	mu        sync.Mutex // guards the fields below
	managed   bool
	unready   bool                        // the Service's endpoint
	pods      map[string]*meshv1.Workload // by name, which is also the UID and the ServiceAccount
	lagging   map[string]*meshv1.Workload // outdated records that the agent gets instead, as on a slow node; nil for no record
	extra     []*resource.Resource        // further resources of the Mesh scope
	elsewhere []*resource.Resource        // further resources of the Registry scope
	warnings  []*discoveryv1.WarnWorkloadRequest

	statusOnly  bool   // the registrar ignores SandboxIPs, as 0.4.0 does
	noSuccessor string // the answer to a terminating agent
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{Plane: controlplane.New(t, newCA(t)), t: t, managed: true, pods: map[string]*meshv1.Workload{}}
	c.token = c.Token(svid.AgentAccount, svid.Pod{Name: agentPod, UID: "agent-uid", Node: nodeName})
	c.edit(func() {})
	return c
}

// serve starts the listeners of the controller and the registrar.
func (c *cluster) serve() (stop func()) {
	listen := func(address string) net.Listener {
		return must.OrPanic(new(net.ListenConfig).Listen(c.t.Context(), "tcp", address))
	}
	stops := map[string]func(){
		bootstrapAddress:  c.ServeBootstrap(listen(bootstrapAddress)),
		controllerAddress: c.ServeController(listen(controllerAddress), c),
		registrarAddress:  c.ServeRegistrar(listen(registrarAddress)),
	}
	c.stopStreams = stops
	return func() {
		var all sync.WaitGroup
		for _, stop := range stops {
			all.Go(stop)
		}
		all.Wait()
	}
}

// Issue implements server.Workloads.
func (c *cluster) Issue(ctx context.Context, _ fleet.Peer, req *discoveryv1.IssueWorkloadRequest) (*discoveryv1.IssueWorkloadResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.pods[req.GetPod().GetUid()]
	if w == nil || !c.managed || w.GetExclusion() != "" {
		return nil, status.Error(codes.FailedPrecondition, "the pod does not belong in the mesh")
	}
	issued, err := c.CA.Sign(ctx, svid.Request{ID: controlplane.Identity(namespace, w.GetName()), PublicKey: must.OrPanic(svid.ParseCSR(req.GetCsrDer()))})
	return &discoveryv1.IssueWorkloadResponse{SvidChainDer: issued.Chain}, err
}

// Report implements server.Workloads.
func (c *cluster) Report(_ context.Context, _ fleet.Peer, req *discoveryv1.ReportWorkloadRequest) (*discoveryv1.ReportWorkloadResponse, error) {
	if req.GetAgentTerminating() || req.GetAgentDraining() {
		c.mu.Lock()
		defer c.mu.Unlock()
		return &discoveryv1.ReportWorkloadResponse{NoSuccessor: c.noSuccessor}, nil
	}
	c.edit(func() {
		if w := c.pods[req.GetPod().GetUid()]; w != nil {
			if w.Enrollment = nil; req.GetReason() != "" {
				w.Enrollment = &meshv1.Enrollment{Meshed: req.GetMeshed(), Reason: req.GetReason(), Message: req.GetMessage(), SandboxIps: req.GetSandboxIps()}
			}
		}
	})
	return &discoveryv1.ReportWorkloadResponse{}, nil
}

// Warn implements server.Workloads.
func (c *cluster) Warn(_ context.Context, _ fleet.Peer, req *discoveryv1.WarnWorkloadRequest) (*discoveryv1.WarnWorkloadResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.warnings = append(c.warnings, req)
	return &discoveryv1.WarnWorkloadResponse{}, nil
}

// warned returns an error unless a pod has a warning whose message contains text.
func (c *cluster) warned(name, reason, text string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, w := range c.warnings {
		if w.GetPod().GetName() == name && w.GetReason() == reason && strings.Contains(w.GetMessage(), text) {
			return nil
		}
	}
	return fmt.Errorf("pod %s has no warning %s with %q among %v", name, reason, text, c.warnings)
}

// schedule creates a pod, or applies change to an existing one.
func (c *cluster) schedule(name string, change func(*meshv1.Workload)) {
	c.edit(func() {
		c.pods[name] = cmp.Or(c.pods[name], &meshv1.Workload{
			Uid: name, Namespace: namespace, Name: name, Identity: controlplane.Identity(namespace, name).String(), Strict: true, ProbePorts: []uint32{probePort},
		})
		change(c.pods[name])
	})
}

// reason returns the reason of a pod's Meshed condition, or "".
func (c *cluster) reason(name string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.pods[name].GetEnrollment().GetReason()
}

// edit changes the cluster and publishes the resulting records.
func (c *cluster) edit(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	c.Replace(c.records())
}

func (c *cluster) records() map[scope.Scope][]*resource.Resource {
	node := must.OrPanic(scope.Node(nodeName))
	out := map[scope.Scope][]*resource.Resource{scope.Mesh(): slices.Clone(c.extra), scope.Registry(): slices.Clone(c.elsewhere), node: nil}
	add := func(s scope.Scope, name string, m proto.Message) {
		out[s] = append(out[s], must.OrPanic(resource.New(name, m)))
	}
	settings := &meshv1.Settings{}
	if c.managed {
		settings.ManagedNamespaces = []string{namespace}
		add(scope.Mesh(), namespace, &meshv1.Telemetry{Namespace: namespace, AccessLogSuccessSampleRate: 100, EmitStatsPod: c.podStats.Load(), AccessLogsEnabled: c.accessLogs.Load()})
	}
	port, ipv6Port := &meshv1.Port{Port: servicePort, Http: true}, &meshv1.Port{Port: servicePort, Http: true}
	selectedBy := map[string]*meshv1.Port{"web": port, "single": ipv6Port, "dual": ipv6Port}
	for _, name := range slices.Sorted(maps.Keys(c.pods)) {
		w := proto.CloneOf(c.pods[name])
		if !c.managed {
			w.Exclusion = string(mesh.NamespaceNotManaged)
		}
		switch outdated, lags := c.lagging[name]; {
		case outdated != nil:
			add(node, name, outdated)
		case !lags && (c.managed || w.GetEnrollment() != nil):
			add(node, name, w)
		}
		if mesh.IsChanging(w) {
			settings.ChangingNamespaces = []string{namespace}
		}
		for _, ip := range w.GetEnrollment().GetSandboxIps() {
			if !c.statusOnly && !slices.Contains(w.GetIps(), ip) {
				add(scope.Registry(), ip, &meshv1.Peer{Ip: ip, Uid: name, Namespace: namespace, Name: name, Identity: w.GetIdentity(), Node: nodeName})
			}
		}
		for _, ip := range w.GetIps() {
			identity := ""
			if w.GetEnrollment().GetMeshed() {
				identity = w.GetIdentity()
				add(scope.Registry(), ip, &meshv1.Peer{Ip: ip, Uid: name, Namespace: namespace, Name: name, Identity: identity, Node: nodeName})
			}
			if p := selectedBy[name]; p != nil {
				p.Endpoints = append(p.Endpoints, &meshv1.Endpoint{
					Ip: ip, Port: appPort, PodNamespace: namespace, PodName: name, Identity: identity, Ready: !c.unready, Serving: !c.unready, Node: nodeName,
				})
			}
		}
	}
	add(scope.Mesh(), mesh.SettingsName, settings)
	add(scope.Registry(), namespace+"/web", &meshv1.Service{
		Namespace: namespace, Name: "web", Hostname: "web.shop.aether.internal", ClusterIps: []string{netns.NodeIP().String()},
		HasSelector: true, Ports: []*meshv1.Port{port},
	})
	// A pod learns its caller's identity only on a port that a Service declares as HTTP.
	if len(ipv6Port.GetEndpoints()) > 0 {
		add(scope.Registry(), namespace+"/ipv6", &meshv1.Service{
			Namespace: namespace, Name: "ipv6", Hostname: "ipv6.shop.aether.internal", ClusterIps: []string{netns.NodeIPv6().String()},
			HasSelector: true, Ports: []*meshv1.Port{ipv6Port},
		})
	}
	return out
}

// subscriber returns the controller's view of the agent's Mesh stream.
func (c *cluster) subscriber() fleet.Proxy {
	for _, p := range c.Cache.Proxies() {
		if p.Scope == scope.Mesh() {
			return p
		}
	}
	return fleet.Proxy{}
}
