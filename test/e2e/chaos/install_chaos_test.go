//go:build cluster

package chaos_test

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
)

// Tenant namespaces. Their Gateways use the same name, port and host.
const (
	mainTenant    = "stays"  // has a plain backend
	meshTenant    = "meshed" // has a client and a server in strict mode
	deletedTenant = "goes"   // deleted by one scenario
)

// The mesh's client and server run on different nodes.
const (
	clientNode = "node-1"
	serverNode = "node-2"
)

const (
	// kubeletSync and bundleRefresh shorten a CA rotation. A kubelet adds up to 50% of jitter to its period.
	kubeletSync   = 10 * time.Second
	bundleRefresh = 2 * kubeletSync
)

// settings are the Helm values that differ between scenarios.
type settings struct {
	svidTTL time.Duration
	caMode  string
}

var (
	shortSVIDs = settings{2 * time.Minute, "auto"}
	externalCA = settings{2 * time.Minute, "external"}
	// longSVIDs is for faults that can prevent renewal for more than half of a short SVID's lifetime.
	longSVIDs = settings{time.Hour, "auto"}
)

// withValues returns a copy of a release with additional Helm values.
func (r *rig) withValues(rel release.Release, values string) release.Release {
	r.Helper()
	file := filepath.Join(r.TempDir(), "values.yaml")
	must.NoError(r, os.WriteFile(file, []byte(values), 0o600))
	rel.Values = append(slices.Clone(rel.Values), file)
	return rel
}

// releaseWith returns the release of the working tree with the settings.
func (r *rig) releaseWith(s settings) release.Release {
	r.Helper()
	return r.withValues(r.current, fmt.Sprintf("discovery: {svidTtl: %s, ca: {mode: %s, bundleRefresh: %s}}", s.svidTTL, s.caMode, bundleRefresh))
}

// install installs or upgrades to the working tree.
func (r *rig) install(s settings) {
	r.Helper()
	must.NoError(r, r.releaseWith(s).Up(r.Context()))
	r.installed = &s
}

// installPrevious installs the -previous revision, with its mesh if it has one.
func (r *rig) installPrevious(s settings) {
	r.Helper()
	dir, err := build.Revision(r.Context(), r.current.Root, *previous, r.Output())
	if err != nil {
		r.Fatalf("%v (use -previous to choose another revision)", err)
	}
	old := r.withValues(r.current, fmt.Sprintf("discovery: {svidTtl: %s}", s.svidTTL))
	old.Root, old.Programs = dir, filepath.Join(dir, "bin")
	_, err = os.Stat(filepath.Join(old.Programs, "aether-agent"))
	old.Mesh = err == nil
	must.NoError(r, old.Up(r.Context()))
}

// configure applies the settings and waits until all SVIDs have the new lifetime.
func (r *rig) configure(s settings) {
	r.Helper()
	was, agents := r.installed, r.incarnations("agent")
	if was == nil || *was != s {
		r.install(s)
	}
	if now := r.incarnations("agent"); was != nil && now != agents {
		r.Errorf("changing the settings from %v to %v restarted agents: they are\n%s\nwere\n%s", *was, s, now, agents)
	}
	r.waitForTerminatingPods()
	if n := len(r.pods("controller")); n != 2 {
		r.Fatalf("the release has %d controller replicas, but the scenarios need 2", n)
	}
	for _, component := range []string{"shared-proxy", "agent", "registrar"} {
		for name, address := range r.pods(component) {
			r.eventually(fmt.Sprintf("the SVIDs of %s last for %s", name, s.svidTTL), func(ctx context.Context) error {
				return r.checkLifetimes(ctx, address, s.svidTTL)
			})
		}
	}
}

// checkLifetimes returns an error unless a pod's SVIDs fit the lifetime. An SVID is renewed halfway through.
func (r *rig) checkLifetimes(ctx context.Context, pod string, lifetime time.Duration) error {
	remaining, err := r.metric(ctx, pod, "coxswain_discovery_client_svid_remaining_seconds")
	if err != nil {
		return err
	}
	all := []float64{remaining}
	if expiry, err := r.metric(ctx, pod, "aether_agent_svid_earliest_expiry_timestamp_seconds"); err == nil && !math.IsInf(expiry, 0) { // infinite without meshed pods
		all = append(all, expiry-float64(time.Now().Unix()))
	}
	if slices.Min(all) < lifetime.Seconds()/4 || slices.Max(all) > lifetime.Seconds()+1 {
		return fmt.Errorf("they expire in %.0f s", all)
	}
	return nil
}

// createTenant creates the objects of testdata/tenant.yaml and waits until its Gateway serves.
func (r *rig) createTenant(name string) {
	r.Helper()
	manifest, err := os.ReadFile("testdata/tenant.yaml")
	must.NoError(r, err)
	r.kubectl(strings.NewReplacer("NAMESPACE", name, "IMAGE", release.ProbeImage).Replace(string(manifest)), "apply", "-f", "-")
	r.kubectl("", "rollout", "status", "--namespace="+name, "deployment/backend", "--timeout="+waitTimeout.String())
	r.waitForCode(r.address(name), shop, http.StatusOK)
}

func (r *rig) createDeletedTenant() { r.createTenant(deletedTenant) }

// mesh returns the namespace of the meshed applications.
func (r *rig) mesh() *pods.Rig { return pods.In(r.T, r.current, meshTenant) }

// createMeshTenant creates the meshed applications and their Gateway, once the mesh is installed.
func (r *rig) createMeshTenant() {
	r.Helper()
	installed, err := r.current.MeshInstalled(r.Context())
	must.NoError(r, err)
	if r.meshed || !installed {
		return
	}
	m := r.mesh()
	m.Apply(fmt.Sprintf(`{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {%s: "true", %s: %s}}}`, meshTenant, mesh.ManagedLabel, mesh.MTLSLabel, mesh.MTLSStrict))
	m.Gateway("web", shop, "server")
	m.Deploy(pods.App{Name: "server", Node: serverNode, MilliCPU: 100}, pods.App{Name: "client", Node: clientNode})
	r.waitForCode(r.address(meshTenant), shop, http.StatusOK)
	r.waitForMeshed("client")
	r.waitForMeshed("server")
	r.meshed = true
}

// waitForMeshed waits until an application's pod is in the mesh. Otherwise its traffic would prove nothing.
func (r *rig) waitForMeshed(app string) {
	r.Helper()
	r.mesh().Kubectl("wait", "--for=condition="+mesh.Condition, "pod", "--selector=app="+app, "--timeout="+waitTimeout.String())
}
