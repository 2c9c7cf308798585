//go:build component

package standalone_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/identity/attest"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/test/framework/wait"
)

// private is a Gateway that requests dedicated proxies, which standalone mode does not provide.
const private = dedicated + `---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: private}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}}
  listeners: [{name: http, protocol: HTTP, port: 8081}]
`

// fakeEnvoy stands in for Envoy and accepts every update.
type fakeEnvoy struct {
	mu      sync.Mutex
	holding *snapshot.Store
	updates int
}

func (a *fakeEnvoy) Apply(_ context.Context, u resource.Update) (resource.Outcome, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	_, err := a.holding.Apply(u)
	a.updates++
	return resource.Outcome{}, err
}

func (a *fakeEnvoy) Held() resource.Received {
	a.mu.Lock()
	defer a.mu.Unlock()
	return resource.Received{Version: a.holding.Version(), Resources: slices.Collect(a.holding.All())}
}

func (a *fakeEnvoy) Observe() <-chan struct{} { return nil }

func (a *fakeEnvoy) Observed() resource.Observed {
	a.mu.Lock()
	defer a.mu.Unlock()
	return resource.Observed{Version: a.holding.Version(), EnvoyConnected: true, EnvoyVersion: "none", Configured: a.updates > 0}
}

// join registers a token for the ServiceAccount and uses it to run a discovery client that subscribes
// to the Gateway default/private.
func (w *rig) join(account, pod string) *fakeEnvoy {
	w.t.Helper()
	token := attest.NewToken()
	w.addToken(attest.Entry{Token: token, Identity: svid.Workload{Namespace: "default", ServiceAccount: account, Pod: svid.Pod{Name: pod, UID: pod, Node: "node"}}})
	path := filepath.Join(w.t.TempDir(), "token")
	if err := os.WriteFile(path, []byte(token.Reveal()), 0o600); err != nil {
		w.t.Fatal(err)
	}
	var settings standalone.Settings
	text, err := os.ReadFile(w.State.Settings())
	if err := errors.Join(err, json.Unmarshal(text, &settings)); err != nil {
		w.t.Fatal(err)
	}
	td, err := svid.ParseTrustDomain(standalone.TrustDomain)
	if err != nil {
		w.t.Fatal(err)
	}
	id, err := svid.ControllerID(td, standalone.ReleaseNamespace)
	if err != nil {
		w.t.Fatal(err)
	}
	source, err := identity.New(identity.Config{
		Endpoint: "https://" + settings.BootstrapAddr, TokenPath: path, BundlePath: w.State.TrustBundle(), TrustDomain: td, ServerID: id,
	})
	if err != nil {
		w.t.Fatal(err)
	}
	own, err := scope.Gateway("default", "private")
	if err != nil {
		w.t.Fatal(err)
	}
	applier := &fakeEnvoy{holding: &snapshot.Store{}}
	stream, err := client.New(client.Config{Endpoint: "https://" + settings.StreamAddr, Identity: source, Applier: applier, Scope: own, NodeID: pod})
	if err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = source.Run(ctx) })
	running.Go(func() { _ = stream.Run(ctx) })
	w.t.Cleanup(func() { cancel(); running.Wait() })
	return applier
}

// addToken makes the controller accept e in addition to the shared proxy's token.
func (w *rig) addToken(e attest.Entry) {
	w.t.Helper()
	old, err := os.ReadFile(w.State.Token())
	if err != nil {
		w.t.Fatal(err)
	}
	proxy := attest.Entry{Token: svid.TokenFromString(string(old)), Identity: svid.Workload{
		Namespace: standalone.ReleaseNamespace, ServiceAccount: svid.SharedProxyAccount,
		Pod: svid.Pod{Name: standalone.ProxyName, UID: "uid", Node: "standalone"},
	}}
	if err := attest.WriteTokenFile(w.State.Tokens(), []attest.Entry{proxy, e}); err != nil {
		w.t.Fatal(err)
	}
}

func TestStandaloneIssuesNoDedicatedProxyIdentity(t *testing.T) {
	for _, account := range []string{"private-coxswain", "somebody-else"} {
		t.Run(account, func(t *testing.T) {
			w := start(t, map[string]string{"gateway.yaml": gateway, "private.yaml": private})
			w.conditionBecomes("gateway/default/private.yaml", "Programmed", "True")
			unauthorized := w.join(account, "private-2")
			wait.Contains(w.t, "NotAllowed", func() string { return w.aetherctl("get", "identity") })
			if got := unauthorized.Held().Resources; len(got) != 0 {
				t.Fatalf("an unauthorized client received %d resources", len(got))
			}
		})
	}
}
