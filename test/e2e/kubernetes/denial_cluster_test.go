//go:build cluster

package kubernetes_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/framework/programs"
)

const (
	deniedAgents   = "spiffe://cluster.local/ns/aether-system/sa/aether-agent"
	deniedWorkload = "spiffe://cluster.local/ns/shop/sa/cart"
	// releaseService lets aetherctl recognize the release, whose controllers are not pods here.
	releaseService = `---
{apiVersion: v1, kind: Service, metadata: {name: coxswain-controller-discovery, namespace: aether-system}, spec: {ports: [{port: 50051}]}}
`
)

// identity runs "aetherctl identity" and returns its standard output and standard error.
func (r *rig) identity(args ...string) (out, errOut string) {
	r.Helper()
	cmd := exec.CommandContext(r.Context(), programs.Path(r, "aetherctl"), slices.Concat([]string{"identity"}, args, []string{"--kubeconfig", r.server.Kubeconfig})...)
	var warnings strings.Builder
	cmd.Stderr = &warnings
	text, err := cmd.Output()
	if err != nil {
		r.Errorf("aetherctl identity %s: %v\n%s", args, err, &warnings)
	}
	return string(text), warnings.String()
}

// anyPage returns the body of a GET request, whatever its status.
func (r *rig) anyPage(ctx context.Context, address, path string) string {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, http.NoBody)
	if err != nil {
		return ""
	}
	resp, err := r.client.Do(req)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

// awaitMetric waits until the replica reports a sample.
func (c *replica) awaitMetric(sample string) {
	c.Helper()
	c.eventually(c.name+" reports "+sample, func(ctx context.Context) bool {
		return strings.Contains(c.page(ctx, c.metrics, "/metrics"), "\n"+sample+"\n")
	})
}

func containsAll(text string, parts []string) bool {
	return !slices.ContainsFunc(parts, func(p string) bool { return !strings.Contains(text, p) })
}

func (r *rig) awaitEvent(parts ...string) {
	r.Helper()
	r.eventually(fmt.Sprintf("an Event with %q", parts), func(ctx context.Context) bool {
		list, err := r.core.Events(namespace).List(ctx, metav1.ListOptions{})
		return err == nil && slices.ContainsFunc(list.Items, func(e corev1.Event) bool { return containsAll(e.Reason+": "+e.Message, parts) })
	})
}

// awaitProxyState waits until the rig's proxy reports a state and a reason.
func (r *rig) awaitProxyState(state, reason string) {
	r.Helper()
	proxy := inspect.NewClient(filepath.Join(r.dir, "inspect.sock"))
	defer proxy.Close()
	r.eventually("the proxy is "+state+" "+reason, func(ctx context.Context) bool {
		var s health.State
		return proxy.Get(ctx, inspect.ReadyPath, &s) == nil && s.State == state && s.Reason == reason
	})
}

// bootstrapPod sends a Bootstrap request with a new token of a pod in the release namespace.
func (r *rig) bootstrapPod(port int, name, audience string, csr []byte) (*discoveryv1.BootstrapResponse, error) {
	r.Helper()
	pod := r.pod(namespace, name)
	token, err := r.core.ServiceAccounts(namespace).CreateToken(r.Context(), pod.Spec.ServiceAccountName, &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{
		Audiences: []string{audience}, BoundObjectRef: &authenticationv1.BoundObjectReference{Kind: "Pod", APIVersion: "v1", Name: name, UID: pod.UID},
	}}, metav1.CreateOptions{})
	if err != nil {
		r.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(r.Context(), waitTimeout)
	defer cancel()
	return r.connect(port).Bootstrap(ctx, &discoveryv1.BootstrapRequest{SaToken: token.Status.Token, CsrDer: csr}, grpc.WaitForReady(true))
}

func (r *rig) wantDenied(what string, err error) {
	r.Helper()
	if !discovery.IsDenied(err) {
		r.Errorf("%s: %v, want a denial", what, err)
	}
}

// withheldDenials returns a kubeconfig whose requests for the denial list block until release is called.
func (r *rig) withheldDenials() (kubeconfig string, release func()) {
	r.Helper()
	api, err := url.Parse(r.server.Config.Host)
	if err != nil {
		r.Fatal(err)
	}
	forward := httputil.NewSingleHostReverseProxy(api)
	if forward.Transport, err = rest.TransportFor(r.server.Config); err != nil {
		r.Fatal(err)
	}
	released, release := context.WithCancel(r.Context())
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if strings.Contains(req.URL.RawQuery, deny.ConfigMapName) {
			<-released.Done()
		}
		forward.ServeHTTP(w, req)
	}))
	r.Cleanup(front.Close)
	kubeconfig = filepath.Join(r.dir, "withheld.kubeconfig")
	text := fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: c, clusters: [{name: c, cluster: {server: %q}}], contexts: [{name: c, context: {cluster: c}}]}`, front.URL)
	if err := os.WriteFile(kubeconfig, []byte(text), 0o600); err != nil {
		r.Fatal(err)
	}
	return kubeconfig, release
}

func TestDenialAppliesToAllReplicasAndSurvivesRestart(t *testing.T) {
	r := newRig(t)
	r.kubectl(objects+releaseService+"---"+slice(r.backend.Listener.Addr().String())+"---"+route("shop", host)+"---"+meshObjects+
		meshPod(namespace, "agent-1", "node-1")+meshPod(namespace, svid.RegistrarAccount, "node-1")+meshPod("shop", "cart", "node-1"), "apply", "-f", "-")
	inspectPort := r.port()
	a, b := r.startReplica("controller-a", "--mesh-enabled", "--inspect-port="+strconv.Itoa(inspectPort)), r.startReplica("controller-b", "--mesh-enabled")
	r.eventually("controller-a is ready", a.ready)
	r.eventually("controller-b is ready", b.ready)

	// The proxy uses replica a, and the agent uses replica b.
	r.stream, r.boot = a.stream, a.boot
	r.startProxy("proxy-1")
	r.stream, r.boot = b.stream, b.boot
	agent := r.bootstrapAgent("agent-1")
	agent.watch(scope.Mesh())
	port := 0
	r.eventually("the route answers", func(ctx context.Context) bool {
		port, _ = strconv.Atoi(r.jsonpath("service", namespace, "default-web-coxswain", "{.spec.ports[0].targetPort}"))
		return r.get(ctx, port, host) == http.StatusOK
	})
	r.awaitProxyState(health.Ready, "")

	r.identity("deny", "pod/aether-system/proxy-1", "--reason", "stolen key")
	r.awaitProxyState(health.Degraded, health.Denied)
	r.awaitEvent("BootstrapRejected", "(pod proxy-1): Denied", "Fix: ")
	if page := r.anyPage(t.Context(), "127.0.0.1:"+strconv.Itoa(inspectPort), inspect.DenialsPath); !strings.Contains(page, "denies all shared proxies") {
		t.Errorf("the controller does not warn that its only shared proxy is denied: %s", page)
	}
	checkWorkloadDenial(b, agent)
	checkAgentDenial(a, b, agent)

	b.kill()
	checkRestartKeepsDenials(r, agent)
	if code := r.get(t.Context(), port, host); code != http.StatusOK {
		t.Errorf("the denied proxy answers %d", code)
	}

	// After the undo, the proxy returns by itself and receives the change that it missed.
	r.kubectl(route("blog", "blog.example.com"), "create", "-f", "-")
	r.identity("allow", "pod/aether-system/proxy-1")
	r.awaitProxyState(health.Ready, "")
	r.eventually("the new route answers", func(ctx context.Context) bool { return r.get(ctx, port, "blog.example.com") == http.StatusOK })

	r.kubectl("", "delete", "configmap", "-n", namespace, deny.ConfigMapName)
	a.awaitMetric("coxswain_discovery_denied_identities 0")
	r.stream, r.boot = a.stream, a.boot
	r.bootstrapAgent("agent-1").watch(scope.Mesh())
}

// checkWorkloadDenial denies a workload by editing the ConfigMap, next to a malformed entry.
func checkWorkloadDenial(c *replica, agent *agentClient) {
	issue := func() error {
		_, err := agent.IssueWorkload(c.Context(), &discoveryv1.IssueWorkloadRequest{Pod: c.podRef("shop", "cart"), CsrDer: agent.csr})
		return err
	}
	c.wantCode("a workload SVID before the denial", issue(), codes.OK)
	c.kubectl("", "patch", "configmap", "-n", namespace, deny.ConfigMapName, "-p", `{"data":{"a-typo":"spiffe:/shop","cart":"`+deniedWorkload+`"}}`)
	c.awaitMetric("coxswain_discovery_denied_identities 2")
	c.awaitEvent("InvalidDenial", "data[a-typo]")
	c.wantCode("the SVID of a denied workload", issue(), codes.PermissionDenied)
}

// checkAgentDenial denies all agents. The agent's stream is on replica b.
func checkAgentDenial(a, b *replica, agent *agentClient) {
	resp, err := b.bootstrapPod(b.boot, svid.RegistrarAccount, svid.Audience, agent.csr)
	if err != nil {
		b.Fatal(err)
	}
	registrar := agent.presenting(resp.GetSvidChainDer())
	registrar.name = svid.RegistrarAccount
	trust, err := registrar.subscribe(scope.Trust())
	if err != nil {
		b.Fatal(err)
	}
	b.awaitMetric(`coxswain_discovery_connected_clients{scope="Mesh"} 1`)
	if _, warnings := b.identity("deny", deniedAgents); !strings.Contains(warnings, "denies all agents") || !strings.Contains(warnings, "a-typo") {
		b.Errorf("aetherctl warned %q", warnings)
	}
	b.awaitMetric(`coxswain_discovery_connected_clients{scope="Mesh"} 0`)
	_, err = agent.subscribe(scope.Mesh())
	b.wantDenied("a new stream", err)
	_, err = agent.IssueWorkload(b.Context(), &discoveryv1.IssueWorkloadRequest{})
	b.wantDenied("IssueWorkload", err)
	b.wantDenied("ReportWorkload", agent.report(b.podRef("shop", "cart"), false, "", ""))
	a.awaitMetric("coxswain_discovery_denied_identities 3")
	for _, c := range []*replica{a, b} {
		_, err := c.bootstrapPod(c.boot, "agent-1", svid.Audience, agent.csr)
		c.wantDenied("Bootstrap on "+c.name, err)
	}
	want := &discoveryv1.DenialList{SpiffeIds: []string{deniedAgents, deniedWorkload}, PodUids: []string{string(b.pod(namespace, "proxy-1").UID)}}
	b.eventually("the registrar has the trust bundle and the denial list", func(context.Context) bool {
		return len(trust()) == 2 && slices.ContainsFunc(trust(), func(r *resource.Resource) bool {
			got, err := r.Any().UnmarshalNew()
			return err == nil && proto.Equal(got, want)
		})
	})
}

// checkListenersClosed waits until the readiness report has the given checks, and then expects both
// discovery ports to be closed.
func (c *replica) checkListenersClosed(checks ...string) {
	c.Helper()
	c.eventually(fmt.Sprintf("%s reports %s", c.name, checks), func(ctx context.Context) bool {
		return containsAll(c.anyPage(ctx, c.at(c.health), "/readyz"), checks)
	})
	for _, port := range []int{c.boot, c.stream} {
		if conn, err := new(net.Dialer).DialContext(c.Context(), "tcp", c.at(port)); err == nil {
			_ = conn.Close()
			c.Errorf("port %d is open although %s reports %s", port, c.name, checks)
		}
	}
}

func TestListenersStayClosedWithoutCA(t *testing.T) {
	r := newRig(t)
	r.kubectl("", "create", "namespace", namespace)
	r.startReplica("controller-a", "--discovery-ca-mode=external").checkListenersClosed(`"ca","state":"failed"`, `"denial list","state":"ok"`)
}

// checkRestartKeepsDenials starts a replica that has everything except the denial list.
func checkRestartKeepsDenials(r *rig, agent *agentClient) {
	kubeconfig, release := r.withheldDenials()
	c := r.startReplica("controller-c", "--mesh-enabled", "--kubeconfig="+kubeconfig)
	c.checkListenersClosed(`"ca","state":"ok"`, `"source","state":"ok"`, `"denial list","state":"failed"`)
	release()
	_, err := r.bootstrapPod(c.boot, "agent-1", svid.Audience, agent.csr)
	r.wantDenied("Bootstrap after the restart", err)
}

func TestConcurrentDenialsAreAllStored(t *testing.T) {
	t.Parallel()
	r := newEmptyRig(t, servers.Get(t))
	r.kubectl("{apiVersion: v1, kind: Namespace, metadata: {name: aether-system}}\n"+releaseService, "create", "-f", "-")
	var want, got []string
	var commands sync.WaitGroup
	for i := range 8 {
		id := deniedWorkload + strconv.Itoa(i)
		want = append(want, id)
		commands.Go(func() { r.identity("deny", id) })
	}
	commands.Wait()
	out, _ := r.identity("list", "-o", "json")
	var doc deny.Document
	if err := json.Unmarshal([]byte(out), &doc); err != nil {
		t.Fatal(err)
	}
	for _, e := range doc.Entries {
		got = append(got, e.Value)
	}
	if !slices.Equal(got, want) {
		t.Errorf("stored %q, want %q", got, want)
	}
}

func TestBootstrapRejectedEventNamesTheReason(t *testing.T) {
	r := newRig(t)
	r.kubectl(objects+meshPod(namespace, "stranger", "node-1"), "apply", "-f", "-")
	r.startController()
	const proxyID = "spiffe://cluster.local/ns/aether-system/sa/coxswain-shared-proxy"
	_, err := r.bootstrapPod(r.boot, "proxy-1", "other", nil)
	if st := status.Convert(err); st.Code() != codes.Unauthenticated || st.Message() != "not authenticated" {
		t.Errorf("the caller got %v, want an opaque error", err)
	}
	r.awaitEvent("BootstrapRejected: unverified "+proxyID+" (pod proxy-1, ", `WrongAudience: expected audience "coxswain-discovery", but the token has "other". Fix: set the audience`)
	_, err = r.bootstrapPod(r.boot, "proxy-1", svid.Audience, []byte("text"))
	r.wantCode("a malformed CSR", err, codes.InvalidArgument)
	r.awaitEvent("BootstrapRejected: "+proxyID+" (pod proxy-1): MalformedCSR", "Fix: ")
	_, err = r.bootstrapPod(r.boot, "stranger", svid.Audience, nil)
	r.wantCode("another ServiceAccount", err, codes.PermissionDenied)
	r.awaitEvent("BootstrapRejected: spiffe://cluster.local/ns/aether-system/sa/stranger (pod stranger): NotAllowed", "Fix: ")
}
