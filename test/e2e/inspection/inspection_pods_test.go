//go:build cluster

// Package inspection_test runs aetherctl against a cluster: with the documented RBAC permissions, with
// fewer permissions and during failures.
package inspection_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/check"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/canary"
	"aether.io/aether/test/framework/pods"
)

// commandTimeout is a backstop for one command. Each command's own deadline is much shorter.
const commandTimeout = time.Minute

// result holds a command's output and exit code.
type result struct {
	out, err string
	code     int
}

// aetherctl runs aetherctl with the given kubeconfig.
func aetherctl(ctx context.Context, r *pods.Rig, kubeconfig string, args ...string) result {
	r.Helper()
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(r.Programs, "aetherctl"), args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+kubeconfig, "XDG_STATE_HOME="+r.TempDir())
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	if _, ended := errors.AsType[*exec.ExitError](err); err != nil && !ended {
		r.Fatal(err)
	}
	return result{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

// kubeconfigFor creates a ServiceAccount with the RBAC rules, which may be empty, and returns the path of its
// kubeconfig.
func kubeconfigFor(r *pods.Rig, account, rules string) string {
	r.Helper()
	r.Apply("{apiVersion: v1, kind: ServiceAccount, metadata: {name: " + account + "}}")
	if rules != "" {
		name := r.Namespace + "-" + account
		manifest := fmt.Sprintf(`
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: %[1]s, namespace: %[2]s}
rules:
%[3]s
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: %[1]s, namespace: %[2]s}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: %[1]s}
subjects: [{kind: ServiceAccount, name: %[4]s, namespace: %[5]s}]
`, name, release.Namespace, rules, account, r.Namespace)
		if _, err := r.Cluster.Kubectl(r.Context(), manifest, "apply", "--server-side", "-f", "-"); err != nil {
			r.Fatal(err)
		}
		r.Cleanup(func() { r.System("delete", "role,rolebinding", name) })
	}
	text, err := os.ReadFile(r.Cluster.Kubeconfig())
	if err != nil {
		r.Fatal(err)
	}
	file := filepath.Join(r.TempDir(), "kubeconfig")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		r.Fatal(err)
	}
	token := r.Kubectl("create", "token", account)
	r.Kubectl("config", "--kubeconfig="+file, "set-credentials", account, "--token="+token)
	r.Kubectl("config", "--kubeconfig="+file, "set-context", "--current", "--user="+account)
	return file
}

// documentedRules returns the RBAC rules from the inspection reference.
func documentedRules(r *pods.Rig) string {
	r.Helper()
	text, err := os.ReadFile(filepath.Join(r.Root, "docs/reference/inspection.md"))
	if err != nil {
		r.Fatal(err)
	}
	m := regexp.MustCompile(`(?s)\nrules:\n(.*?)` + "```").FindSubmatch(text)
	if m == nil {
		r.Fatal("the guide has no rules")
	}
	return string(m[1])
}

func TestPodsInspectionWithDocumentedPermissions(t *testing.T) {
	r := pods.New(t)
	r.Backend("shop")
	r.Gateway("web", "shop.example.com", "shop")
	r.Address("web")
	viewer := kubeconfigFor(r, "viewer", documentedRules(r))

	got := aetherctl(t.Context(), r, viewer, "status", "gateway", "-n", r.Namespace)
	if got.code != 0 || !regexp.MustCompile(`Gateway/`+r.Namespace+`/web +1 +Accepted=True Programmed=True`).MatchString(got.out) {
		t.Errorf("status: %+v", got)
	}
	var proxies []fleet.Proxy
	if got = aetherctl(t.Context(), r, viewer, "get", "proxies", "-o", "json"); got.code != 0 || json.Unmarshal([]byte(got.out), &proxies) != nil {
		t.Fatalf("get proxies: %+v", got)
	}
	names := strings.Fields(r.System("get", "pods", "--selector=app.kubernetes.io/component=shared-proxy", "--output=jsonpath={.items[*].metadata.name}"))
	for _, name := range names {
		if n := slices.IndexFunc(proxies, func(p fleet.Proxy) bool { return p.ID == name }); n < 0 || !proxies[n].Connected {
			t.Errorf("pod %s is not among the proxies that are connected: %s", name, got.out)
		}
	}
	controllers := strings.Fields(r.System("get", "pods", "--selector=app.kubernetes.io/component=controller", "--output=jsonpath={.items[*].metadata.name}"))
	r.Eventually(func(ctx context.Context) string {
		got := aetherctl(ctx, r, viewer, "status")
		if got.code != 0 || strings.Count(got.out, ": serves ") != 2 || strings.Contains(got.out, "cannot read its problems") {
			return fmt.Sprintf("status does not cover both of the replicas %v: %+v", controllers, got)
		}
		return ""
	})
	for what, want := range map[string]string{
		"processes": "kubectl logs --namespace aether-system " + names[0],
		"resources": "Gateway/" + r.Namespace + "/web",
		"identity":  "CN=Aether discovery CA", // the list of issued SVIDs is lost on restart, so check only the CA
	} {
		if got := aetherctl(t.Context(), r, viewer, "get", what); got.code != 0 || !strings.Contains(got.out, want) {
			t.Errorf("get %s: %+v, want %q", what, got, want)
		}
	}
}

func TestPodsBundle(t *testing.T) {
	r := pods.New(t)
	r.Gateway("web", "shop.example.com", "shop")
	r.Address("web")
	r.Kubectl("annotate", "gateway/web", "example.com/key=CanaryAnnotation")
	file := filepath.Join(t.TempDir(), "bundle.tar.gz")
	got := aetherctl(t.Context(), r, r.Cluster.Kubeconfig(), "bundle", "-f", file)
	if t.Log(got.out); got.code != 0 {
		t.Fatalf("bundle: %+v", got)
	}
	a := canary.Read(t, file)
	key := r.System("get", "secret/coxswain-discovery-ca", `--output=go-template={{index .data "tls.key" | base64decode}}`)
	a.Lacks(t, "CanaryAnnotation", strings.Split(key, "\n")[1])
	a.Has(t, "status.txt", "Gateway/"+r.Namespace+"/web")
	a.Has(t, "objects/gateways.json", r.Namespace)
	a.Has(t, "check.json", "controller-pods")
	a.Has(t, "replicas.json", "aether-controller")
	dir := func(component string) string {
		names := r.System("get", "pods", "--selector=app.kubernetes.io/component="+component, "--output=jsonpath={.items[*].metadata.name}")
		return "pods/" + release.Namespace + "/" + strings.Fields(names)[0] + "/"
	}
	controller, proxy := dir("controller"), dir("shared-proxy")
	a.Has(t, controller+"aether-controller.log", `"level":"INFO"`)
	a.Has(t, controller+"metrics.txt", "coxswain_")
	a.Has(t, proxy+"pod.json", "--scope=shared")
	a.Has(t, proxy+"health.json", "Ready")
	a.Has(t, proxy+"aether-proxy.log", `"level":"INFO"`)
	a.Has(t, proxy+"envoy.log")
	if log := a[controller+"aether-controller.log"]; strings.Contains(log, `"time":"[masked]`) {
		t.Errorf("the log has lost its times:\n%.1000s", log)
	}
}

// checkResults runs "aetherctl check" and returns its exit code and its checks by name.
func checkResults(ctx context.Context, r *pods.Rig, kubeconfig string) (result, check.Report, map[string]check.Check) {
	r.Helper()
	got := aetherctl(ctx, r, kubeconfig, "check", "-o", "json")
	var report check.Report
	if err := json.Unmarshal([]byte(got.out), &report); err != nil {
		r.Fatalf("check: %+v: %v", got, err)
	}
	byName := map[string]check.Check{}
	for _, c := range report.Checks {
		byName[c.Name] = c
	}
	return got, report, byName
}

func TestPodsCheckFindsWrongTokenAudience(t *testing.T) {
	r := pods.New(t)
	r.Eventually(func(ctx context.Context) string {
		if got, report, checks := checkResults(ctx, r, r.Cluster.Kubeconfig()); got.code != 0 || !report.Complete || checks["webhook"].Result != check.OK || checks["proxies"].Result != check.OK {
			return fmt.Sprintf("the healthy installation does not pass: %+v", got)
		}
		return ""
	})

	// A copy of a proxy pod leaves the Deployment untouched. Without its template hash, no ReplicaSet adopts it.
	var pod corev1.Pod
	if err := json.Unmarshal([]byte(r.System("get", "deployment/coxswain-shared-proxy", "--output=jsonpath={.spec.template}")), &pod); err != nil {
		t.Fatal(err)
	}
	pod.APIVersion, pod.Kind, pod.Name, pod.Namespace = "v1", "Pod", "wrong-audience", release.Namespace
	manifest, err := json.Marshal(pod)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Cluster.Kubectl(t.Context(), strings.Replace(string(manifest), `"audience":"coxswain-discovery"`, `"audience":"other"`, 1), "create", "-f", "-"); err != nil {
		t.Fatal(err)
	}
	r.Cleanup(func() { r.System("delete", "pod", pod.Name, "--grace-period=1") })
	r.Eventually(func(ctx context.Context) string {
		got, _, checks := checkResults(ctx, r, r.Cluster.Kubeconfig())
		if got.code != 1 || !strings.Contains(got.err, "start with token-audience") || !strings.Contains(checks["token-audience"].Fix, "coxswain-discovery") ||
			!strings.Contains(checks["proxies"].Message, "wrong-audience: NotReady NoIdentity") || !strings.Contains(checks["proxies"].Message, "WrongAudience") {
			return fmt.Sprintf("check does not explain the pod: %+v", got)
		}
		return ""
	})
}

const ownProxies = `
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: own}
spec: {mode: Dedicated, dedicated: {replicas: 1}, drainSeconds: 5} # a short drain speeds up namespace deletion
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: own}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}}
  listeners: [{name: http, protocol: HTTP, port: 80}]
`

func TestPodsDedicatedProxiesAreListed(t *testing.T) {
	r := pods.New(t)
	r.Backend("shop")
	r.Gateway("web", "shop.example.com", "shop")
	r.Address("web")
	r.Apply(ownProxies)
	r.Address("own")
	row := regexp.MustCompile(`(?m)^own-coxswain-\S+ +- +true +kubectl logs --namespace ` + r.Namespace)
	r.Eventually(func(ctx context.Context) string {
		if got := aetherctl(ctx, r, r.Cluster.Kubeconfig(), "get", "processes"); got.code != 0 || !row.MatchString(got.out) {
			return fmt.Sprintf("get processes: %+v", got)
		}
		return ""
	})
	scope := regexp.MustCompile(`(?m)^own-coxswain-\S+ +\S*` + r.Namespace + `/own\S* +true`)
	if got := aetherctl(t.Context(), r, r.Cluster.Kubeconfig(), "get", "proxies"); got.code != 0 || !scope.MatchString(got.out) {
		t.Errorf("get proxies: %+v", got)
	}
	var all []inspect.Resource
	got := aetherctl(t.Context(), r, r.Cluster.Kubeconfig(), "get", "resources", "-o", "json")
	if err := json.Unmarshal([]byte(got.out), &all); err != nil {
		t.Fatalf("get resources: %+v: %v", got, err)
	}
	sent := 0
	for _, res := range all {
		own, of := res.Scope == "Gateway/"+r.Namespace+"/own", strings.HasPrefix(res.Name, r.Namespace+"/own/")
		if res.Type == "Listener" && (own || of) {
			sent++
			if own != of {
				t.Errorf("scope %s is sent %s", res.Scope, res.Name)
			}
		}
	}
	if sent == 0 {
		t.Error("no listener of the Gateway is sent to its proxies")
	}
}

func TestPodsMissingPermissionIsReported(t *testing.T) {
	r := pods.New(t)
	for account, test := range map[string]struct{ rules, want string }{
		"nobody": {"", "you need permission to list pods in namespace aether-system"},
		"lister": {`- {apiGroups: [""], resources: [pods], verbs: [list]}`, "you need permission to create pods/portforward in namespace aether-system"},
	} {
		t.Run(account, func(t *testing.T) {
			got := aetherctl(t.Context(), r, kubeconfigFor(r, account, test.rules), "status")
			if got.code != 1 || !strings.Contains(got.err, test.want) || !strings.Contains(got.err, "forbidden") {
				t.Errorf("got %+v, want %q", got, test.want)
			}
		})
	}
	got := aetherctl(t.Context(), r, r.Cluster.Kubeconfig(), "status", "--release-namespace", r.Namespace)
	if got.code != 1 || !strings.Contains(got.err, "found no controller pods in namespace "+r.Namespace) {
		t.Errorf("status for a namespace without a release: %+v", got)
	}
}

func TestPodsLongMissingCRDIsReported(t *testing.T) {
	r := pods.New(t)
	const crd = "backendtlspolicies.gateway.networking.k8s.io"
	r.Cleanup(func() {
		if err := r.GatewayAPI(context.WithoutCancel(r.Context())); err != nil {
			r.Error(err)
		}
	})
	r.Kubectl("delete", "customresourcedefinition", crd)
	status := func(ctx context.Context) result {
		return aetherctl(ctx, r, r.Cluster.Kubeconfig(), "status", "--check")
	}
	r.Eventually(func(ctx context.Context) string {
		if got := status(ctx); got.code != 1 || !strings.Contains(got.out, crd+": is not installed") {
			return fmt.Sprintf("status does not report the missing CRD: %+v", got)
		}
		return ""
	})
	if err := r.GatewayAPI(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.Eventually(func(ctx context.Context) string {
		if got := status(ctx); strings.Contains(got.out, crd) {
			return fmt.Sprintf("status still reports the CRD: %+v", got)
		}
		return ""
	})
}

func TestPodsLongStatusQueriesProxiesWithoutController(t *testing.T) {
	r := pods.New(t)
	r.Cleanup(func() { r.WaitForRollout("aether-controller", "controller") })
	r.RestoreAfter() // unlike kubectl, this returns ownership of the replica count to Helm
	r.System("scale", "deployment/aether-controller", "--replicas=0")
	r.WaitForRollout("aether-controller", "controller")
	degraded := regexp.MustCompile(`(?m)^coxswain-shared-proxy-\S+ +Ready +\d+ +Degraded +Disconnected`)
	r.Eventually(func(ctx context.Context) string {
		got := aetherctl(ctx, r, r.Cluster.Kubeconfig(), "status")
		want := r.System("get", "deployment", "coxswain-shared-proxy", "--output=jsonpath={.spec.replicas}")
		if n := len(degraded.FindAllString(got.out, -1)); got.code != 1 || fmt.Sprint(n) != want || !strings.Contains(got.err, "no controller is available") {
			return fmt.Sprintf("%d proxies are listed as Degraded, want %s: %+v", n, want, got)
		}
		return ""
	})
}
