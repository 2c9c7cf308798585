//go:build cluster

package spire_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/cluster/spire"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
)

const host = "shop.example.com"

// interval paces each client. The default would take the CPU that SPIRE needs to renew SVIDs in time.
const interval = 100 * time.Millisecond

const dedicatedGateway = `
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: own}
spec: {mode: Dedicated, dedicated: {replicas: 1}, drainSeconds: 5}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: own}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}}
  listeners: [{name: http, protocol: HTTP, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: own}
spec: {parentRefs: [{name: own}], hostnames: [` + host + `], rules: [{backendRefs: [{name: server, port: 80}]}]}
`

// meshRig is a permissive namespace with a client, a server on another node, and two Gateways.
type meshRig struct {
	rig
	client, server spire.Entry
	callers        map[string]traffic.Config // the ways to the server, by the caller's SPIFFE ID
}

func TestMesh(t *testing.T) {
	r := &meshRig{rig: newRig(t), callers: map[string]traffic.Config{}}
	must.NoError(r, r.RegisterAether(t.Context()))
	r.use(t.Context())
	r.WaitForRollout("coxswain-shared-proxy", "shared-proxy")
	r.System("rollout", "status", "daemonset/aether-agent", "--timeout="+pods.Timeout.String())
	t.Cleanup(func() { // a pod with a SPIRE volume cannot terminate after the CSI driver
		r.Kubectl("delete", "gateways", "--all")
		r.Kubectl("delete", "deployments,pods", "--all", "--timeout="+pods.Timeout.String())
	})
	r.Kubectl("label", "namespace", r.Namespace, mesh.ManagedLabel+"=true")
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"a new pod waits for its entry", r.entries},
		{"Gateways use their SVIDs", r.gateways},
		{"an AccessPolicy matches SPIRE's identities", r.policy},
		{"SVIDs and the CA rotate without losing a request", r.rotation},
		{"a deleted entry closes the pod until it returns", r.deletedEntry},
		{"the agents restart while SPIRE is down", r.outage},
	} {
		if !t.Run(step.name, func(t *testing.T) {
			outer, inner := r.Rig, *r.Rig
			inner.TB, r.Rig = t, &inner
			defer func() { r.Rig = outer }()
			step.run(t)
		}) {
			return
		}
	}
}

// awaitOutput waits until the output of a command contains the text.
func (r *meshRig) awaitOutput(text string, command func(...string) string, args ...string) {
	r.Helper()
	r.Eventually(func(context.Context) string {
		if out := command(args...); !strings.Contains(out, text) {
			return fmt.Sprintf("the output of %v lacks %q:\n%s", args, text, out)
		}
		return ""
	})
}

// awaitFailure waits until the server's condition, an Event and aetherctl all give the reason.
func (r *meshRig) awaitFailure(reason string) {
	r.Helper()
	r.awaitOutput("False "+reason, r.Kubectl, "get", "pods", "--selector=app=server",
		`--output=jsonpath={range .items[*].status.conditions[?(@.type=="`+mesh.Condition+`")]}{.status} {.reason}{end}`)
	r.awaitOutput(reason, r.Kubectl, "get", "events", "--field-selector=reason=NotMeshed")
	r.awaitOutput(reason, r.Aetherctl, "get", "workloads", "--namespace", r.Namespace)
}

// awaitCallers waits until the server sees each caller with its SPIFFE ID.
func (r *meshRig) awaitCallers() {
	r.Helper()
	for id, c := range r.callers {
		r.Eventually(func(ctx context.Context) string {
			if header, err := forwardedCertificate(ctx, c); err != nil || !strings.Contains(header, "URI="+id) {
				return fmt.Sprintf("the server saw %q, want %s (error: %v)", header, id, err)
			}
			return ""
		})
	}
}

func forwardedCertificate(ctx context.Context, c traffic.Config) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.Address, http.NoBody)
	if err != nil {
		return "", err
	}
	req.Host = c.Host
	resp, err := (&http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DialContext: c.Dial, DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	var seen echo.Seen
	if err := json.NewDecoder(resp.Body).Decode(&seen); err != nil {
		return "", fmt.Errorf("%s: %w", resp.Status, err)
	}
	return strings.Join(seen.Headers["x-forwarded-client-cert"], ","), nil
}

func (r *meshRig) entries(t *testing.T) {
	ctx := t.Context()
	r.client = spire.Entry{Namespace: r.Namespace, ServiceAccount: "client"}
	must.NoError(r, r.Register(ctx, r.client))
	r.Deploy(pods.App{Name: "client", Node: "node-1"})

	server := pods.App{Name: "server", Node: "node-2"}
	r.Apply(server.Manifest())
	r.awaitFailure(mesh.ReasonNoRegistrationEntry)
	r.server = spire.Entry{Namespace: r.Namespace, ServiceAccount: "server", PodUID: r.PodField("server", ".metadata.uid")}
	other := r.server
	other.Path = "/other"
	must.NoError(r, r.Register(ctx, other))
	r.awaitFailure(mesh.ReasonUnexpectedSPIFFEID)
	if phase := r.PodField("server", ".status.phase"); phase != "Pending" {
		t.Errorf("a pod without an SVID is %s, want Pending", phase)
	}
	must.NoError(r, r.Unregister(ctx, other))
	must.NoError(r, r.Register(ctx, r.server))
	r.Deploy(server)

	r.callers[r.client.ID()] = traffic.Config{Dial: r.DialFrom(r.PodField("client", ".metadata.name")), Address: r.ServiceAddress("server", "80"), Host: "server", Interval: interval}
	r.awaitCallers()
	r.awaitOutput(r.server.ID(), r.Aetherctl, "get", "workloads", "--namespace", r.Namespace)
}

func (r *meshRig) gateways(t *testing.T) {
	r.Gateway("edge", host, "server")
	r.Apply(dedicatedGateway)
	own := spire.Entry{Namespace: r.Namespace}
	r.Eventually(func(context.Context) string {
		own.ServiceAccount = r.Kubectl("get", "pods", "--selector=app.kubernetes.io/component=dedicated-proxy", "--output=jsonpath={.items[*].spec.serviceAccountName}")
		if own.ServiceAccount == "" {
			return "the dedicated Gateway has no pod"
		}
		return ""
	})
	must.NoError(r, r.Register(t.Context(), own))
	shared := spire.Entry{Namespace: release.Namespace, ServiceAccount: svid.SharedProxyAccount}
	r.callers[shared.ID()] = traffic.Config{Address: r.Address("edge"), Host: host, Interval: interval}
	r.callers[own.ID()] = traffic.Config{Address: r.Address("own"), Host: host, Interval: interval}
	r.awaitCallers()
	r.Eventually(func(ctx context.Context) string {
		if out, err := r.AetherctlCommand(ctx, "check").CombinedOutput(); err != nil || !strings.Contains(string(out), "trust domain "+spire.TrustDomain) {
			return fmt.Sprintf("aetherctl check does not pass with SPIRE (error: %v):\n%s", err, out)
		}
		return ""
	})
}

func (r *meshRig) policy(*testing.T) {
	allow := func(callers string) {
		r.Apply(`{apiVersion: config.aether.io/v1, kind: AccessPolicy, metadata: {name: server},
  spec: {podSelector: {matchLabels: {app: server}}, allow: [{from: [` + callers + `]}]}}`)
		r.Kubectl("wait", "--for=condition=Applied", "accesspolicy/server", "--timeout="+pods.Timeout.String())
	}
	allow("{namespace: " + r.Namespace + ", serviceAccount: client}")
	for id, c := range r.callers {
		r.Eventually(func(ctx context.Context) string {
			err := c.Send(ctx, traffic.Once)
			if id == r.client.ID() && err == nil || id != r.client.ID() && strings.Contains(fmt.Sprint(err), "allows "+id) {
				return ""
			}
			return fmt.Sprintf("only the client is allowed, but the request of %s returned %v", id, err)
		})
	}
	allow("{namespace: " + r.Namespace + "}, {namespace: " + release.Namespace + ", serviceAccount: " + svid.SharedProxyAccount + "}")
	r.awaitCallers()
	r.Kubectl("delete", "accesspolicy", "server")
}

// toPod returns the way from the client to the server's pod IP. Each of its connections needs a handshake.
func (r *meshRig) toPod() traffic.Config {
	c := r.callers[r.client.ID()]
	c.Address, c.Kinds = net.JoinHostPort(r.PodField("server", ".status.podIP"), "8080"), []traffic.Kind{traffic.Fresh}
	return c
}

func (r *meshRig) componentPods(component string) []string {
	r.Helper()
	names := strings.Fields(r.System("get", "pods", "--selector=app.kubernetes.io/component="+component, "--output=jsonpath={.items[*].metadata.name}"))
	if len(names) == 0 {
		r.Fatalf("component %s has no pods", component)
	}
	return names
}

// awaitLogs waits until each pod of a component has logged the text a number of times.
func (r *meshRig) awaitLogs(component, container, text string, times int) {
	r.Helper()
	for _, pod := range r.componentPods(component) {
		r.Eventually(func(context.Context) string {
			if log := r.System("logs", pod, "--container="+container); strings.Count(log, text) < times {
				return fmt.Sprintf("%s has logged %q less than %d times:\n%s", pod, text, times, log)
			}
			return ""
		})
	}
}

func (r *meshRig) rotation(t *testing.T) {
	flows := []*traffic.Flow{traffic.StartWith(t, r.toPod())}
	for _, c := range r.callers {
		c.Kinds = append(slices.Clone(traffic.Kinds), traffic.Once)
		flows = append(flows, traffic.StartWith(t, c))
	}
	id, err := r.Prepare(t.Context())
	must.NoError(r, err)
	r.awaitLogs("agent", "aether-agent", `"trust bundle from SPIRE"`, 2)
	must.NoError(r, r.Activate(t.Context(), id))
	must.NoError(r, r.Taint(t.Context()))
	// The first SVID of the new CA arrives at once. At the third, all SVIDs of the old CA have expired.
	for times := 1; times <= 3; times++ {
		r.awaitLogs("agent", "aether-agent", id, times)
		r.awaitLogs("shared-proxy", "aether-proxy", id, times)
	}
	for _, flow := range flows {
		flow.Finish()
		flow.Stop(t)
	}
	r.awaitCallers()
}

func (r *meshRig) deletedEntry(t *testing.T) {
	ctx := t.Context()
	must.NoError(r, r.Unregister(ctx, r.server))
	r.awaitFailure(mesh.ReasonNoRegistrationEntry)
	for id, c := range r.callers {
		r.Eventually(func(ctx context.Context) string {
			if c.Send(ctx, traffic.Once) == nil {
				return id + " still reaches the server"
			}
			return ""
		})
	}
	if err := r.toPod().Send(ctx, traffic.Once); err == nil {
		t.Error("the client still reaches the server's pod IP")
	}
	// The outage in the next step takes longer than ttl.
	r.client.TTL, r.server.TTL = time.Hour, time.Hour
	must.NoError(r, r.Register(ctx, r.client))
	must.NoError(r, r.Register(ctx, r.server))
	r.awaitCallers()
}

func (r *meshRig) outage(t *testing.T) {
	ctx := t.Context()
	for _, pod := range r.componentPods("agent") {
		r.Eventually(func(context.Context) string {
			if left := r.svidLifetime(pod); left < 10*ttl {
				return fmt.Sprintf("an SVID of %s expires in %s", pod, left)
			}
			return ""
		})
	}
	flows := []*traffic.Flow{traffic.StartWith(t, r.toPod()), traffic.StartWith(t, r.callers[r.client.ID()])}
	must.NoError(r, r.Agents(ctx, false))
	for _, pod := range r.componentPods("agent") {
		restarts := []string{"get", "pod", pod, `--output=jsonpath={.status.initContainerStatuses[?(@.name=="aether-agent")]['restartCount','ready']}`}
		var before int
		_, err := fmt.Sscan(r.System(restarts...), &before)
		must.NoError(r, err)
		must.NoError(r, syscall.Kill(r.Process(release.Namespace, pod, "aether-agent"), syscall.SIGKILL))
		r.awaitOutput(fmt.Sprint(before+1, " true"), r.System, restarts...)
	}
	must.NoError(r, r.toPod().Send(ctx, traffic.Once))
	must.NoError(r, r.Agents(ctx, true))
	r.awaitCallers()
	for _, flow := range flows {
		flow.Finish()
		flow.Stop(t)
	}
}

// svidLifetime returns the time until the first pod SVID of an agent expires.
func (r *meshRig) svidLifetime(pod string) time.Duration {
	r.Helper()
	metrics := r.System("get", "--raw", "/api/v1/namespaces/"+release.Namespace+"/pods/"+pod+":8080/proxy/metrics")
	_, value, _ := strings.Cut(metrics, "\naether_agent_svid_earliest_expiry_timestamp_seconds ")
	var expiry float64
	_, err := fmt.Sscan(value, &expiry)
	must.NoError(r, err)
	return time.Until(time.Unix(int64(expiry), 0))
}
