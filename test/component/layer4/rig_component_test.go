//go:build component

// Package layer4_test sends connections and datagrams through TLSRoutes, TCPRoutes and UDPRoutes on a
// standalone instance.
package layer4_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const timeout = time.Minute

const common = `---
{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: aether}, spec: {controllerName: config.aether.io/gateway-controller}}
---
{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default, namespace: aether-system}, spec: {proxy: {accessLogsEnabled: true}}}
`

// rig is a standalone instance.
type rig struct{ *instance.Instance }

// start serves the given files, with a drain time of one second unless args has another.
func start(t *testing.T, files map[string]string, offset int, args ...string) rig {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		must.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	in, err := instance.Start(t.Context(), instance.Config{
		Aetherctl: programs.Path(t, "aetherctl"), Envoy: programs.Envoy(t),
		Dir: dir, StateDir: filepath.Join(t.TempDir(), "state"), Offset: offset, Args: append([]string{"--drain", "1s"}, args...),
	})
	must.NoError(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(in.Dump())
		}
		must.NoError(t, in.Stop())
	})
	return rig{in}
}

// TestRoutes shares one instance. Each subtest has its own Gateway, ports and object names.
func TestRoutes(t *testing.T) {
	r := start(t, map[string]string{"common.yaml": common}, 0)
	t.Run("changes", r.testChanges)
	t.Run("weights", r.testWeights)
	t.Run("takeover", r.testTakeover)
	t.Run("termination", r.testTermination)
	t.Run("PROXY protocol", r.testProxyProtocol)
	t.Run("TrafficPolicy", r.testTrafficPolicy)
	t.Run("TLS settings", r.testTLSSettings)
	t.Run("UDP", r.testUDP)
	t.Run("UDP idle timeout", r.testUDPIdleTimeout)
	t.Run("restarts", r.testRestarts)
}

// apply replaces the file <name>.yaml and waits until Envoy has acknowledged the change. Envoy's workers
// apply it shortly afterward.
func (r rig) apply(t *testing.T, name string, documents ...string) {
	t.Helper()
	if len(documents) == 0 { // an empty file would keep its objects
		documents = []string{"{apiVersion: v1, kind: ConfigMap, metadata: {name: " + name + "}}"}
	}
	change, err := r.Apply(t.Context(), name+".yaml", file(documents...))
	must.NoError(t, err)
	if change.State != propagation.Live && change.State != propagation.NoEffect {
		t.Fatalf("the change is not live: %s", change)
	}
}

// logged waits for an access log entry that has all the given fields.
func (r rig) logged(t *testing.T, want map[string]string) {
	t.Helper()
	wait.For(t, "the access log has the entry", func() error {
		text, _ := os.ReadFile(r.State.Log("access")) // the file may not exist yet
		for line := range strings.Lines(string(text)) {
			var entry map[string]json.RawMessage
			matches := json.Unmarshal([]byte(line), &entry) == nil
			for name, value := range want {
				matches = matches && strings.Trim(string(entry[name]), `"`) == value
			}
			if matches {
				return nil
			}
		}
		return fmt.Errorf("no access log entry has %v:\n%s", want, text[max(0, len(text)-3000):])
	})
}

func file(documents ...string) string {
	return "---\n" + strings.Join(documents, "\n---\n") + "\n"
}

func object(kind, name, spec string) string {
	return fmt.Sprintf("{apiVersion: gateway.networking.k8s.io/v1, kind: %s, metadata: {name: %s}, spec: {%s}}", kind, name, spec)
}

func gateway(name string, listeners ...string) string {
	return object("Gateway", name, "gatewayClassName: aether, listeners: ["+strings.Join(listeners, ", ")+"]")
}

// gatewayWithParameters refers to the GatewayParameters of the same name.
func gatewayWithParameters(name, listener string) string {
	return object("Gateway", name, "gatewayClassName: aether, listeners: ["+listener+
		"], infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: "+name+"}}")
}

// listener takes further fields in flow style.
func listener(name, protocol string, port int, fields ...string) string {
	return fmt.Sprintf("{name: %s, protocol: %s, port: %d, %s}", name, protocol, port, strings.Join(fields, ", "))
}

// route attaches a route to <gateway>/<listener>. A TLSRoute gets the hostname <name>.test. Each backend is
// "<service>" or "<service>=<weight>".
func route(kind, name, parent string, backends ...string) string {
	gateway, section, _ := strings.Cut(parent, "/")
	var refs []string
	for _, b := range backends {
		refs = append(refs, "{port: 7, name: "+strings.Replace(b, "=", ", weight: ", 1)+"}")
	}
	spec := fmt.Sprintf("parentRefs: [{name: %s, sectionName: %s}], rules: [{backendRefs: [%s]}]", gateway, section, strings.Join(refs, ", "))
	if kind == "TLSRoute" {
		spec += ", hostnames: [" + name + ".test]"
	}
	return object(kind, name, spec)
}

// service returns a Service with port 7, and an endpoint on each of the given loopback ports.
func service(name, protocol string, ports ...int) string {
	text := fmt.Sprintf("{apiVersion: v1, kind: Service, metadata: {name: %s}, spec: {ports: [{port: 7, protocol: %s}]}}", name, protocol)
	for _, port := range ports {
		text += fmt.Sprintf(`
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: %[1]s-%[3]d, labels: {kubernetes.io/service-name: %[1]s}},
  addressType: IPv4, ports: [{port: %[3]d, protocol: %[2]s}], endpoints: [{addresses: [127.0.0.1]}]}`, name, protocol, port)
	}
	return text
}
