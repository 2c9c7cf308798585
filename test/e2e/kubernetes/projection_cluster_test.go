//go:build cluster

package kubernetes_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/meshconfig"
)

const projectedName = "aether-mesh-config"

// projected returns the data of the projected ConfigMap, or nil if it does not exist.
func (r *rig) projected(ctx context.Context) map[string]string {
	m, err := r.core.ConfigMaps(namespace).Get(ctx, projectedName, metav1.GetOptions{})
	if err != nil {
		return nil
	}
	if m.Data == nil {
		return map[string]string{}
	}
	return m.Data
}

// waitForProjection waits until the ConfigMap's data equals want.
func (r *rig) waitForProjection(when string, want map[string]string) {
	r.Helper()
	r.eventually(when, func(ctx context.Context) bool { return maps.Equal(r.projected(ctx), want) })
}

// condition returns the status, reason, observed generation and message of the Projected condition.
func (r *rig) condition(ns string) string {
	return r.jsonpath("meshconfig", ns, "default", `{range .status.conditions[?(@.type=="Projected")]}{.status} {.reason} {.observedGeneration} {.message}{end}`)
}

// waitForProjected waits until the Projected condition starts with want.
func (r *rig) waitForProjected(ns, want string) {
	r.Helper()
	got := ""
	r.eventually("Projected of "+ns+" is "+want, func(context.Context) bool {
		if now := r.condition(ns); now != got {
			got = now
			r.Logf("Projected of %s is %s", ns, got)
		}
		return strings.HasPrefix(got, want)
	})
}

func rateText(rate int) string {
	return fmt.Sprintf("proxy:\n  accessLogSuccessSampleRate: %d\n", rate)
}

func mesh(ns string, rate int) string { return fmt.Sprintf(meshConfig, ns, rate) }

const threeNamespaces = `
apiVersion: v1
kind: Namespace
metadata: {name: aether-system}
---
apiVersion: v1
kind: Namespace
metadata: {name: team}
---
apiVersion: v1
kind: Namespace
metadata: {name: later}
`

const teamGateway = `
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web, namespace: team}
spec: {gatewayClassName: coxswain, listeners: [{name: http, port: 80, protocol: HTTP}]}
`

// denyPolicy is an admission policy that denies writes to the projected ConfigMap.
const denyPolicy = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: forbid-projection}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [configmaps], resourceNames: [aether-mesh-config]}]
  validations: [{expression: "false", message: closed for today}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: forbid-projection}
spec: {policyName: forbid-projection, validationActions: [Deny]}
`

func TestMeshConfigsAreProjected(t *testing.T) {
	r := newRig(t)
	r.kubectl(threeNamespaces, "create", "-f", "-")
	controller := r.startController()
	r.kubectl(mesh(namespace, 0)+"---"+mesh("team", 20), "create", "-f", "-")
	r.waitForProjection("both", map[string]string{"mesh-config.yaml": rateText(0), "ns.team.yaml": rateText(20)})
	r.waitForProjected(namespace, "True Projected 1 key mesh-config.yaml of ConfigMap aether-system/aether-mesh-config")
	r.waitForProjected("team", "True Projected 1 key ns.team.yaml of ConfigMap aether-system/aether-mesh-config")
	r.kubectl(mesh("team", 30), "apply", "--server-side", "--force-conflicts", "-f", "-")
	r.waitForProjection("an edit", map[string]string{"mesh-config.yaml": rateText(0), "ns.team.yaml": rateText(30)})
	r.waitForProjected("team", "True Projected 2")

	// The controller reverts other writers' changes to its keys and preserves unrelated keys.
	own := map[string]string{"mesh-config.yaml": rateText(0), "ns.team.yaml": rateText(30)}
	theirs := maps.Clone(own)
	theirs["notes.txt"] = "theirs"
	r.kubectl("", "patch", "configmap", projectedName, "-n", namespace, "--type=merge", "-p", `{"data":{"ns.team.yaml":"proxy: {}","ns.ghost.yaml":"proxy: {}","notes.txt":"theirs"}}`)
	r.waitForProjection("a manual edit is reverted", theirs)
	r.kubectl(fmt.Sprintf("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: %s, namespace: %s}\ndata: {mesh-config.yaml: \"{}\", ns.other.yaml: \"{}\"}\n", projectedName, namespace),
		"apply", "--server-side", "--force-conflicts", "--field-manager=gitops", "-f", "-")
	r.waitForProjection("another field manager's edit is reverted", theirs)
	r.kubectl("", "delete", "configmap", projectedName, "-n", namespace)
	r.waitForProjection("the ConfigMap is recreated", own)
	r.kubectl("", "delete", "meshconfig", "default", "-n", "team")
	r.waitForProjection("a deleted MeshConfig is removed", map[string]string{"mesh-config.yaml": rateText(0)})

	// The API server rejects writes to the ConfigMap.
	r.kubectl(denyPolicy, "create", "-f", "-")
	r.eventually("the admission policy takes effect", func(ctx context.Context) bool {
		_, err := r.server.Kubectl(ctx, "", "annotate", "configmap", projectedName, "-n", namespace, "--dry-run=server", "--overwrite", "a=b")
		return err != nil && strings.Contains(err.Error(), "closed for today")
	})
	r.kubectl(mesh("team", 40), "create", "-f", "-")
	r.waitForProjected("team", "False ApplyFailed 1 write ConfigMap aether-system/aether-mesh-config: ")
	if got := r.condition("team"); !strings.Contains(got, "closed for today; will retry") {
		t.Errorf("the condition does not include the cause: %s", got)
	}
	if got := r.condition(namespace); !strings.HasPrefix(got, "True Projected 1") {
		t.Errorf("an already projected MeshConfig has condition %s, want True", got)
	}
	r.kubectl("", "delete", "validatingadmissionpolicybindings,validatingadmissionpolicies", "--all")
	r.waitForProjection("writes are allowed again", map[string]string{"mesh-config.yaml": rateText(0), "ns.team.yaml": rateText(40)})
	r.waitForProjected("team", "True Projected 1")

	// Neither an idle controller nor a restart causes a write.
	version := r.jsonpath("configmap", namespace, projectedName, "{.metadata.resourceVersion}")
	terminate(controller)
	r.startController()
	r.kubectl(mesh("default", 50), "create", "-f", "-")
	r.waitForProjected("default", "True Projected 1")
	r.kubectl("", "delete", "meshconfig", "default", "-n", "default")
	r.waitForProjection("the previous contents are restored", map[string]string{"mesh-config.yaml": rateText(0), "ns.team.yaml": rateText(40)})
	if writes := r.writesSince(version); writes != 2 {
		t.Errorf("%d writes for two changes and a restart", writes)
	}
}

// writesSince counts the writes to the ConfigMap after a resourceVersion.
func (r *rig) writesSince(version string) int {
	r.Helper()
	// A watch from that version delivers one event per write.
	ctx, cancel := context.WithTimeout(r.Context(), waitTimeout)
	defer cancel()
	w, err := r.core.ConfigMaps(namespace).Watch(ctx, metav1.ListOptions{ResourceVersion: version, FieldSelector: "metadata.name=" + projectedName})
	if err != nil {
		r.Fatal(err)
	}
	defer w.Stop()
	last := r.jsonpath("configmap", namespace, projectedName, "{.metadata.resourceVersion}")
	n := 0
	for e := range w.ResultChan() {
		m, is := e.Object.(*corev1.ConfigMap)
		if !is {
			r.Fatalf("unexpected watch event %v", e)
		}
		n++
		if m.ResourceVersion == last {
			return n
		}
	}
	r.Fatal("the watch ended early")
	return 0
}

// The test weakens the CRD to admit invalid MeshConfigs. They must not replace the last known good
// versions, even after a controller restart.
func TestInvalidMeshConfigKeepsLastGoodAcrossRestart(t *testing.T) {
	r := newRig(t)
	r.kubectl(threeNamespaces, "create", "-f", "-")
	r.kubectl("", "patch", "customresourcedefinition", "meshconfigs.config.aether.io", "--type=json", "-p",
		`[{"op":"remove","path":"/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties"}]`)
	r.kubectl(teamGateway, "create", "-f", "-")
	controller := r.startController()
	r.kubectl(mesh(namespace, 10)+"---"+mesh("team", 20)+"---"+mesh("default", 25), "create", "-f", "-")
	own := map[string]string{"mesh-config.yaml": rateText(10), "ns.team.yaml": rateText(20), "ns.default.yaml": rateText(25)}
	r.waitForProjection("all", own)

	r.eventually("an invalid MeshConfig is admitted", func(ctx context.Context) bool { // the CRD change takes effect asynchronously
		_, err := r.server.Kubectl(ctx, mesh(namespace, 200), "apply", "--server-side", "--force-conflicts", "-f", "-")
		return err == nil
	})
	r.kubectl(mesh("team", 300)+"---"+mesh("default", 400), "apply", "--server-side", "--force-conflicts", "-f", "-")
	for _, ns := range []string{namespace, "team", "default"} {
		r.waitForProjected(ns, "False InvalidConfig 2 ")
		if got := r.condition(ns); !strings.Contains(got, "proxy.accessLogSuccessSampleRate") || !strings.Contains(got, "the last good version stays in effect") {
			t.Errorf("Projected in %s does not mention the field and the last known good version: %s", ns, got)
		}
	}
	// Only MeshConfigs in use are stored: the release's, and that of "team", which has a Gateway.
	r.eventually("last known good versions are stored", func(ctx context.Context) bool {
		return r.storedState(ctx, "aether-last-good", "objects") == "MeshConfig/"+namespace+"/default\nMeshConfig/team/default\n"
	})
	r.waitForProjection("nothing was written", own)

	terminate(controller)
	r.startController()
	// Projecting a newer MeshConfig proves that the new controller has processed the older ones.
	r.kubectl(mesh("later", 30), "create", "-f", "-")
	own["ns.later.yaml"] = rateText(30)
	r.waitForProjection("after a restart", own)
	for ns, rate := range map[string]string{namespace: "10", "team": "20"} {
		r.eventually("the last known good version is in effect", func(context.Context) bool {
			return r.jsonpath("meshconfig", ns, "default", `{.status.effective.proxy.accessLogSuccessSampleRate.value}`) == rate
		})
	}
	if got := r.condition(namespace); !strings.HasPrefix(got, "False InvalidConfig 2 ") {
		t.Errorf("Projected after the restart is %s", got)
	}

	r.kubectl("", "delete", "meshconfig", "default", "-n", "default")
	delete(own, "ns.default.yaml")
	r.kubectl(mesh(namespace, 11)+"---"+mesh("team", 22), "apply", "--server-side", "--force-conflicts", "-f", "-")
	own["mesh-config.yaml"], own["ns.team.yaml"] = rateText(11), rateText(22)
	r.waitForProjection("the fixed MeshConfigs are projected", own)
	r.waitForProjected(namespace, "True Projected 3")
}

// specs returns every combination of fields, with unset, boundary and intermediate values.
func specs() []*configv1.MeshConfigSpec {
	out := []*configv1.MeshConfigSpec{{}, {Proxy: &configv1.ProxyConfig{}}}
	flags := []*bool{nil, proto.Bool(false), proto.Bool(true)}
	for _, logs := range flags {
		for _, rate := range []*uint32{nil, proto.Uint32(0), proto.Uint32(100)} {
			for _, tracing := range flags {
				for _, share := range []*float64{nil, proto.Float64(0), proto.Float64(1.0 / 3), proto.Float64(1e-7), proto.Float64(1)} {
					for _, pod := range flags {
						out = append(out, &configv1.MeshConfigSpec{Proxy: &configv1.ProxyConfig{
							AccessLogsEnabled: logs, AccessLogSuccessSampleRate: rate, TracingEnabled: tracing, TraceSampleRate: share, EmitStatsPod: pod,
						}})
					}
				}
			}
		}
	}
	return out
}

// many defaults to one MeshConfig per spec. A run with 5,000 takes minutes, mostly to create them.
var many = flag.Int("meshconfigs", len(specs()), "number of MeshConfigs in TestManyMeshConfigsRoundTrip")

// Every spec must pass unchanged through the API server, the informer and the projection.
func TestManyMeshConfigsRoundTrip(t *testing.T) {
	n := *many
	r := newRig(t)
	r.kubectl(threeNamespaces, "create", "-f", "-")
	r.startController()
	all := specs()
	want := map[string]*configv1.MeshConfigSpec{}
	client, err := dynamic.NewForConfig(r.server.Config)
	if err != nil {
		t.Fatal(err)
	}
	work := make(chan int)
	var workers sync.WaitGroup
	for range 16 {
		workers.Go(func() { // returns when work is closed
			for i := range work {
				if err := r.create(client, name(i), all[i%len(all)]); err != nil {
					t.Error(err)
				}
			}
		})
	}
	for i := range n {
		want["ns."+name(i)+".yaml"] = all[i%len(all)]
		work <- i
	}
	close(work)
	workers.Wait()
	var got map[string]string
	r.eventually("all are projected", func(ctx context.Context) bool {
		got = r.projected(ctx)
		return len(got) == n
	})
	for key, spec := range want {
		read, unknown, err := meshconfig.Parse([]byte(got[key]))
		if err != nil || len(unknown) > 0 || !proto.Equal(spec, read) {
			t.Fatalf("%s is %q, which reads %v (%v, %v), want %v", key, got[key], read, unknown, err, spec)
		}
	}
	r.eventually("all MeshConfigs report Projected", func(context.Context) bool { return len(r.without(name, n, "Projected")) == 0 })

	// Another writer fills the ConfigMap so that only half of the keys fit. The alphabetically last
	// MeshConfigs are omitted and report it.
	size := 0
	for k, v := range got {
		size += len(k) + len(v)
	}
	big, err := json.Marshal(map[string]any{"data": map[string]string{"big": strings.Repeat("x", configmap.MaxContent-size/2)}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.core.ConfigMaps(namespace).Patch(t.Context(), projectedName, types.MergePatchType, big, metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	var fits int
	r.eventually("some are left out", func(ctx context.Context) bool {
		fits = len(r.projected(ctx)) - 1
		return fits > 0 && fits < n
	})
	r.eventually("the omitted MeshConfigs report the failure", func(context.Context) bool { return len(r.without(name, n, "Projected")) == n-fits })
	left := r.without(name, n, "Projected")
	if first, last := left[0], left[len(left)-1]; first != name(fits) || last != name(n-1) {
		t.Errorf("omitted namespaces range from %s to %s, want %s to %s", first, last, name(fits), name(n-1))
	}
	r.waitForProjected(name(n-1), "False ApplyFailed 1 there is no room for key ns."+name(n-1)+".yaml in ConfigMap aether-system/aether-mesh-config")
	// The release namespace's MeshConfig is always included.
	r.kubectl(mesh(namespace, 1), "create", "-f", "-")
	r.waitForProjected(namespace, "True Projected 1")
	r.kubectl("", "patch", "configmap", projectedName, "-n", namespace, "--type=json", "-p", `[{"op":"remove","path":"/data/big"}]`)
	r.eventually("all MeshConfigs fit again", func(context.Context) bool { return len(r.without(name, n, "Projected")) == 0 })
}

func name(i int) string { return fmt.Sprintf("team-%04d", i) }

// create creates a namespace with a MeshConfig.
func (r *rig) create(client dynamic.Interface, ns string, spec *configv1.MeshConfigSpec) error {
	if _, err := r.core.Namespaces().Create(r.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: ns}}, metav1.CreateOptions{}); err != nil {
		return err
	}
	text, err := json.Marshal(&configv1.MeshConfig{
		TypeMeta: metav1.TypeMeta{APIVersion: configv1.GroupVersion().String(), Kind: configv1.KindMeshConfig}, ObjectMeta: metav1.ObjectMeta{Name: "default", Namespace: ns}, Spec: spec,
	})
	if err != nil {
		return err
	}
	o := &unstructured.Unstructured{}
	if err := o.UnmarshalJSON(text); err != nil {
		return err
	}
	_, err = client.Resource(configv1.GroupVersion().WithResource("meshconfigs")).Namespace(ns).Create(r.Context(), o, metav1.CreateOptions{})
	return err
}

// without returns, in sorted order, those of the n namespaces whose Projected condition lacks the
// reason.
func (r *rig) without(name func(int) string, n int, reason string) []string {
	r.Helper()
	out, err := r.server.Kubectl(r.Context(), "", "get", "meshconfigs", "-A", "-o",
		`jsonpath={range .items[*]}{.metadata.namespace} {.status.conditions[?(@.type=="Projected")].reason}{"\n"}{end}`)
	if err != nil {
		r.Fatal(err)
	}
	has := map[string]string{}
	for line := range strings.Lines(out) {
		ns, why, _ := strings.Cut(strings.TrimSpace(line), " ")
		has[ns] = why
	}
	var list []string
	for i := range n {
		if has[name(i)] != reason {
			list = append(list, name(i))
		}
	}
	slices.Sort(list)
	return list
}
