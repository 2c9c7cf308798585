//go:build cluster

package kubernetes_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/identity/svid"
	meshmodel "aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
)

// meshPod returns a ServiceAccount and a pod of the same name, except that agents share one account.
func meshPod(ns, name, node string) string {
	account, labels := name, ""
	if strings.HasPrefix(name, "agent") {
		account, labels = svid.AgentAccount, "app.kubernetes.io/component: agent"
	}
	return fmt.Sprintf(`---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: %[4]s, namespace: %[1]s}}
---
apiVersion: v1
kind: Pod
metadata: {name: %[2]s, namespace: %[1]s, labels: {%[5]s}}
spec:
  nodeName: %[3]s
  serviceAccountName: %[4]s
  containers: [{name: c, image: i, ports: [{name: admin, containerPort: 8081}], readinessProbe: {httpGet: {port: admin}}}]
`, ns, name, node, account, labels)
}

const meshObjects = `
{apiVersion: v1, kind: Namespace, metadata: {name: aether-system}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {aether.io/managed: "true"}}}
---
{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default, namespace: shop}, spec: {proxy: {emitStatsPod: true}}}
`

// agentClient calls the controller as an agent does. It acknowledges every snapshot.
type agentClient struct {
	discoveryv1.DiscoveryClient
	r    *rig
	name string
	key  *ecdsa.PrivateKey
	csr  []byte
}

// connect returns a client of the controller that presents the given certificates.
func (r *rig) connect(port int, certs ...tls.Certificate) discoveryv1.DiscoveryClient {
	r.Helper()
	conf := &tls.Config{MinVersion: tls.VersionTLS13, Certificates: certs, InsecureSkipVerify: true} // only the server's checks are under test
	conn, err := grpc.NewClient("passthrough:///"+r.at(port), grpc.WithTransportCredentials(credentials.NewTLS(conf)))
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() { _ = conn.Close() })
	return discoveryv1.NewDiscoveryClient(conn)
}

func (r *rig) pod(ns, name string) *corev1.Pod {
	r.Helper()
	pod, err := r.core.Pods(ns).Get(r.Context(), name, metav1.GetOptions{})
	if err != nil {
		r.Fatal(err)
	}
	return pod
}

func (r *rig) podRef(ns, name string) *discoveryv1.PodRef {
	r.Helper()
	return &discoveryv1.PodRef{Namespace: ns, Name: name, Uid: string(r.pod(ns, name).UID)}
}

// bootstrapAgent exchanges the token of an agent pod for an SVID.
func (r *rig) bootstrapAgent(name string) *agentClient {
	r.Helper()
	token, err := r.core.ServiceAccounts(namespace).CreateToken(r.Context(), svid.AgentAccount, &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{
		Audiences:      []string{"coxswain-discovery"},
		BoundObjectRef: &authenticationv1.BoundObjectReference{Kind: "Pod", APIVersion: "v1", Name: name, UID: r.pod(namespace, name).UID},
	}}, metav1.CreateOptions{})
	if err != nil {
		r.Fatal(err)
	}
	a := &agentClient{r: r, name: name}
	if a.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		r.Fatal(err)
	}
	if a.csr, err = x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, a.key); err != nil {
		r.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(r.Context(), waitTimeout)
	defer cancel()
	resp, err := r.connect(r.boot).Bootstrap(ctx, &discoveryv1.BootstrapRequest{SaToken: token.Status.Token, CsrDer: a.csr}, grpc.WaitForReady(true))
	if err != nil {
		r.Fatal(err)
	}
	return a.presenting(resp.GetSvidChainDer())
}

// presenting returns a client with the same key and another SVID.
func (a *agentClient) presenting(chain [][]byte) *agentClient {
	other := *a
	other.DiscoveryClient = a.r.connect(a.r.stream, tls.Certificate{Certificate: chain, PrivateKey: a.key})
	return &other
}

// subscribe opens a stream. It returns a function that lists the current resources, or the error of the
// first response.
func (a *agentClient) subscribe(s scope.Scope) (current func() []*resource.Resource, err error) {
	stream, err := a.Stream(a.r.Context(), grpc.WaitForReady(true))
	if err != nil {
		return nil, err
	}
	subscribe := &discoveryv1.Subscribe{NodeId: a.name, WireVersion: discovery.WireVersion, Scope: discovery.ScopeToProto(s)}
	_ = stream.Send(&discoveryv1.ClientMessage{Message: &discoveryv1.ClientMessage_Subscribe{Subscribe: subscribe}}) // Recv reports failures
	m, err := stream.Recv()
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex // guards held
	held := map[resource.Name]*resource.Resource{}
	go func() { // until the test's context ends the stream
		var chunks discovery.Assembler
		for err := error(nil); err == nil; m, err = stream.Recv() {
			snap, done, err := chunks.Add(m.GetSnapshot())
			if err != nil || !done {
				continue
			}
			mu.Lock()
			for _, r := range snap.Changed {
				held[r.Name] = r
			}
			maps.DeleteFunc(held, func(n resource.Name, _ *resource.Resource) bool { return slices.Contains(snap.Removed, n) })
			mu.Unlock()
			_ = stream.Send(discovery.AnswerToProto(snapshot.Response{Nonce: snap.Nonce, Version: snap.Version}))
		}
	}()
	return func() []*resource.Resource {
		mu.Lock()
		defer mu.Unlock()
		return slices.Collect(maps.Values(held))
	}, nil
}

// watch subscribes to a scope. The result waits until the scope has exactly the given records, besides
// the trust bundle.
func (a *agentClient) watch(s scope.Scope) func(want ...proto.Message) {
	a.r.Helper()
	var current func() []*resource.Resource
	a.r.eventually("the initial sync", func(context.Context) bool {
		var err error
		if current, err = a.subscribe(s); err != nil && status.Code(err) != codes.Unavailable {
			a.r.Fatalf("subscribe to %s: %v", s, err)
		}
		return err == nil
	})
	return func(want ...proto.Message) {
		a.r.Helper()
		a.r.eventually(fmt.Sprintf("scope %s holds %v", s, want), func(context.Context) bool {
			list := current()
			return len(list) == len(want)+1 && !slices.ContainsFunc(list, func(r *resource.Resource) bool {
				got, err := r.Any().UnmarshalNew()
				return r.Name.Name != "trust-bundle" && (err != nil || !slices.ContainsFunc(want, func(m proto.Message) bool { return proto.Equal(m, got) }))
			})
		})
	}
}

func (a *agentClient) report(pod *discoveryv1.PodRef, meshed bool, reason, message string) error {
	_, err := a.ReportWorkload(a.r.Context(), &discoveryv1.ReportWorkloadRequest{Pod: pod, Meshed: meshed, Reason: reason, Message: message})
	return err
}

func (r *rig) wantCode(what string, err error, want codes.Code) {
	r.Helper()
	if status.Code(err) != want {
		r.Errorf("%s: %v, want %s", what, err, want)
	}
}

func TestControllerServesAgents(t *testing.T) {
	r := newRig(t)
	r.kubectl(meshObjects+meshPod(namespace, "agent-1", "node-1")+meshPod(namespace, "agent-2", "node-2")+meshPod(namespace, "agent-3", "node-3")+
		meshPod("shop", "cart", "node-1")+meshPod("shop", "db", "node-2")+meshPod("default", "plain", "node-1"), "apply", "-f", "-")
	setStatus := func(ns, name, status string) {
		r.kubectl("", "patch", "pod", "-n", ns, name, "--subresource=status", "-p", `{"status":`+status+`}`)
	}
	for _, name := range []string{"agent-1", "agent-2", "agent-3"} {
		setStatus(namespace, name, `{"phase":"Running"}`)
	}
	r.startController("--mesh-enabled")
	agent, idle := r.bootstrapAgent("agent-1"), r.bootstrapAgent("agent-3")
	node1, _ := scope.Node("node-1")
	node3, _ := scope.Node("node-3")
	wantMesh, wantNode := agent.watch(scope.Mesh()), agent.watch(node1)
	idle.watch(scope.Mesh())
	idle.watch(node3)() // a node without meshed pods gets the trust bundle

	cart := r.podRef("shop", "cart")
	record := &meshv1.Workload{Uid: cart.Uid, Namespace: "shop", Name: "cart", Identity: "spiffe://cluster.local/ns/shop/sa/cart", ProbePorts: []uint32{8081}, KnowsRules: true, KnowsExtensions: true}
	wantNode(record)
	wantMesh(&meshv1.Settings{ManagedNamespaces: []string{"shop"}}, &meshv1.Telemetry{Namespace: "shop", EmitStatsPod: true, AccessLogSuccessSampleRate: 100, TraceSampleRate: 0.1})
	r.eventually("the MeshConfig counts each agent once", func(context.Context) bool {
		return r.jsonpath("meshconfig", "shop", "default", "{.status.proxies.applied}/{.status.proxies.total} {.status.proxies.laggards[*].name}") == "2/3 agent-2"
	})
	checkAgentRefusals(r, agent, record)

	setStatus("shop", "cart", `{"phase":"Running","podIP":"10.0.0.1","podIPs":[{"ip":"10.0.0.1"}],"conditions":[{"type":"Ready","status":"True"}]}`)
	checkConditionWrites(r, agent, cart)
	record.Ips, record.Enrollment = []string{"10.0.0.1"}, &meshv1.Enrollment{Meshed: true, Reason: meshmodel.ReasonEnrolledWhileRunning}
	wantNode(record)

	r.kubectl("", "create", "configmap", "-n", namespace, meshmodel.RemovalConfigMap)
	record.Exclusion, record.KnowsRules = string(meshmodel.MeshRemoval), false
	record.KnowsExtensions = false
	wantNode(record)
	wantMesh(&meshv1.Settings{ChangingNamespaces: []string{"shop"}})
	r.wantCode("enrolling during removal", agent.report(cart, true, meshmodel.ReasonEnrolled, ""), codes.FailedPrecondition)
	r.wantCode("removing the condition", agent.report(cart, false, "", ""), codes.OK)
	if got := r.jsonpath("pod", "shop", "cart", "{.status.conditions[*].type}"); got != "Ready" {
		t.Errorf("conditions after removal: %q, want only Ready", got)
	}
	wantNode()
	wantMesh(&meshv1.Settings{})

	r.kubectl("", "delete", "configmap", "-n", namespace, meshmodel.RemovalConfigMap)
	r.kubectl("", "delete", "pod", "-n", "shop", "cart", "--wait=false")
	record.Exclusion, record.Enrollment, record.Terminating, record.KnowsRules = "", nil, true, true
	record.KnowsExtensions = true
	wantNode(record)
	setStatus("shop", "cart", `{"phase":"Succeeded"}`)
	wantNode()
}

// checkAgentRefusals checks that an agent gets the SVID of its own meshed pod, and nothing else.
func checkAgentRefusals(r *rig, agent *agentClient, own *meshv1.Workload) {
	issue := func(by *agentClient, ns, name string) ([][]byte, error) {
		resp, err := by.IssueWorkload(r.Context(), &discoveryv1.IssueWorkloadRequest{Pod: r.podRef(ns, name), CsrDer: by.csr})
		return resp.GetSvidChainDer(), err
	}
	chain, err := issue(agent, own.Namespace, own.Name)
	if err != nil {
		r.Fatal(err)
	}
	if leaf, err := x509.ParseCertificate(chain[0]); err != nil || leaf.URIs[0].String() != own.Identity {
		r.Fatalf("the SVID is not for %s: %v", own.Identity, err)
	}
	_, err = issue(agent, "shop", "db")
	r.wantCode("the SVID of another node's pod", err, codes.PermissionDenied)
	r.wantCode("the condition of another node's pod", agent.report(r.podRef("shop", "db"), true, meshmodel.ReasonEnrolled, ""), codes.PermissionDenied)
	_, err = issue(agent, "default", "plain")
	r.wantCode("the SVID of an unmanaged pod", err, codes.FailedPrecondition)
	other, _ := scope.Node("node-2")
	_, err = agent.subscribe(other)
	r.wantCode("another node's scope", err, codes.PermissionDenied)

	workload := agent.presenting(chain)
	_, err = workload.subscribe(scope.Mesh())
	r.wantCode("a stream with a workload SVID", err, codes.PermissionDenied)
	_, err = issue(workload, own.Namespace, own.Name)
	r.wantCode("renewal with a workload SVID", err, codes.PermissionDenied)
}

// checkConditionWrites ends with the pod enrolled while running.
func checkConditionWrites(r *rig, agent *agentClient, pod *discoveryv1.PodRef) {
	const earlier = "2020-01-01T00:00:00Z"
	write := func(meshed bool, reason, message, want string, keepsTime bool) {
		r.Helper()
		r.wantCode("report "+reason, agent.report(pod, meshed, reason, message), codes.OK)
		stored := r.pod(pod.Namespace, pod.Name)
		c := meshmodel.ConditionOf(stored)
		if c == nil || len(stored.Status.Conditions) != 2 {
			r.Fatalf("conditions after %s: %+v, want Ready and Meshed", reason, stored.Status.Conditions)
		}
		if got := fmt.Sprint(c.Status, " ", c.Reason, " ", c.Message); got != want || c.LastTransitionTime.IsZero() || (c.LastTransitionTime.Year() < 2021) != keepsTime {
			r.Errorf("condition %+v, want %q, with the earlier time: %t", c, want, keepsTime)
		}
		r.kubectl("", "patch", "pod", "-n", pod.Namespace, pod.Name, "--subresource=status", "-p",
			`{"status":{"conditions":[{"type":"`+meshmodel.Condition+`","lastTransitionTime":"`+earlier+`"}]}}`)
	}
	write(false, "CaptureFailed", "first", "False CaptureFailed first", false)
	write(false, "CaptureFailed", "second", "False CaptureFailed second", true)
	write(true, meshmodel.ReasonEnrolledWhileRunning, "", "True EnrolledWhileRunning ", false)
	r.eventually("the pod's Events", func(ctx context.Context) bool {
		out, _ := r.server.Kubectl(ctx, "", "get", "events", "-n", pod.Namespace, "-o", "jsonpath={.items[*].reason}")
		return slices.Equal(slices.Sorted(strings.FieldsSeq(out)), []string{"EnrolledWhileRunning", "NotMeshed", "NotMeshed"})
	})
}
