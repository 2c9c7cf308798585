//go:build cluster

package kubernetes_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/audit"
)

// release is a Helm release whose controller runs as a local process with the chart's RBAC
// permissions.
type release struct {
	*replica
	namespace string
}

// install installs or upgrades the chart in a namespace. All releases use the same name.
func (r *rig) install(ns string, values ...string) {
	r.Helper()
	cache, err := build.Cache()
	if err != nil {
		r.Fatal(err)
	}
	helm, err := build.Helm("../../..").Find(cache)
	if err != nil {
		r.Fatal(err)
	}
	args := []string{"upgrade", "--install", "aether", "../../../charts/aether", "--namespace", ns, "--set", strings.Join(values, ",")}
	cmd := exec.CommandContext(r.Context(), helm, args...)
	home := filepath.Join(r.dir, "helm")
	cmd.Env = append(os.Environ(), "KUBECONFIG="+r.server.Kubeconfig, "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home)
	if out, err := cmd.CombinedOutput(); err != nil {
		r.Fatalf("helm %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// account returns the path of a kubeconfig for the controller's ServiceAccount.
func (r *rig) account(ns string) string {
	r.Helper()
	config, err := clientcmd.LoadFromFile(r.server.Kubeconfig)
	if err != nil {
		r.Fatal(err)
	}
	token := strings.TrimSpace(r.kubectl("", "create", "token", "aether-controller", "--namespace="+ns, "--duration=1h"))
	for name := range config.AuthInfos {
		user := config.AuthInfos[name]
		user.ClientCertificate, user.ClientCertificateData, user.ClientKey, user.ClientKeyData = "", nil, "", nil
		user.Token = token
	}
	file := filepath.Join(r.dir, ns+".kubeconfig")
	if err := clientcmd.WriteToFile(*config, file); err != nil {
		r.Fatal(err)
	}
	return file
}

// startRelease runs a controller with the release, class and namespace flags from the chart's
// Deployment.
func (r *rig) startRelease(name, ns string) *release {
	r.Helper()
	args := []string{"--kubeconfig=" + r.account(ns)}
	for arg := range strings.FieldsSeq(r.jsonpath("deployment", ns, "aether-controller", "{.spec.template.spec.containers[0].args}")) {
		for arg := range strings.SplitSeq(strings.Trim(arg, "[]"), ",\"") {
			arg = strings.Trim(arg, `"`)
			for _, flag := range []string{"--release-namespace=", "--release-name=", "--gateway-class=", "--watch-namespaces="} {
				if strings.HasPrefix(arg, flag) {
					args = append(args, arg)
				}
			}
		}
	}
	if len(args) < 4 {
		r.Fatalf("the chart's arguments are %v", args)
	}
	return &release{r.startReplica(name, args...), ns}
}

// readiness returns the body of /readyz regardless of the status code.
func (c *release) readiness(ctx context.Context) string {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.at(c.health)+"/readyz", http.NoBody)
	if err != nil {
		return ""
	}
	resp, err := c.client.Do(req)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

// writes returns a program's successful writes from the audit log.
func (r *rig) writes(program string) (out []audit.Write) {
	r.Helper()
	all, err := audit.Since(r.server.AuditLog, 0)
	if err != nil {
		r.Fatal(err)
	}
	for _, w := range all {
		if w.Program() == program && w.Succeeded() {
			out = append(out, w)
		}
	}
	return out
}

// checkWriteScope checks that the release wrote only to the given namespaces and GatewayClass and was never
// denied a request. TokenReviews and SubjectAccessReviews are exempt because they store nothing.
func (c *release) checkWriteScope(class string, namespaces ...string) {
	c.Helper()
	all := c.writes(c.name)
	for _, w := range all {
		ref := w.ObjectRef
		own := ref.Resource == "gatewayclasses" && ref.Name == class || ref.Resource == "tokenreviews" || ref.Resource == "subjectaccessreviews"
		for _, n := range namespaces {
			own = own || ref.Namespace == n
		}
		if !own {
			c.Errorf("unexpected write by %s: %s", c.name, w)
		}
	}
	if len(all) == 0 {
		c.Errorf("the audit log has no writes by %s", c.name)
	}
	log, err := os.ReadFile(filepath.Join(c.dir, c.name+".log"))
	if err != nil {
		c.Fatal(err)
	}
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, "forbidden") {
			c.Errorf("%s was denied a request: %s", c.name, line)
		}
	}
}

// uninstall simulates uninstalling the release. It stops the controller, checks that the Deployment owns
// the Leases and deletes them as the garbage collector would.
func (c *release) uninstall() {
	c.Helper()
	if err := c.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		c.Fatal(err)
	}
	if err := c.cmd.Wait(); err != nil {
		c.Errorf("%s exited with %v", c.name, err)
	}
	uid := c.jsonpath("deployment", c.namespace, "aether-controller", "{.metadata.uid}")
	owners := c.kubectl("", "get", "leases", "--namespace="+c.namespace, "--selector=config.aether.io/release=aether", "-o", "jsonpath={.items[*].metadata.ownerReferences[*].uid}")
	if owners != uid || uid == "" {
		c.Errorf("the Leases of %s are owned by %q, and its Deployment is %q", c.namespace, owners, uid)
	}
	c.kubectl("", "delete", "leases", "--namespace="+c.namespace, "--selector=config.aether.io/release=aether")
}

const gatewayOf = `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: %[2]s, namespace: %[1]s}
spec: {gatewayClassName: %[2]s, listeners: [{name: http, port: 80, protocol: HTTP}]}
`

func (r *rig) accepted(ns, name string) bool {
	return r.jsonpath("gateway", ns, name, `{.status.conditions[?(@.type=="Accepted")].status}`) == "True"
}

// projects waits until the namespace's MeshConfig reports Projected.
func (r *rig) projects(ns string) {
	r.Helper()
	r.eventually("the MeshConfig of "+ns, func(context.Context) bool { return strings.HasPrefix(r.condition(ns), "True ") })
}

func TestSeveralReleasesInOneCluster(t *testing.T) {
	r := newRig(t)
	for _, ns := range []string{"team-a", "team-b", "team-c", "shop", "billing", "others"} {
		r.kubectl("", "create", "namespace", ns)
	}
	r.install("team-a", "watchNamespaces={shop}", "gatewayClass.name=a", "webhook.enabled=false")
	r.install("team-b", "watchNamespaces={billing}", "gatewayClass.name=b", "webhook.enabled=false")
	a, b := r.startRelease("release-a", "team-a"), r.startRelease("release-b", "team-b")
	r.eventually("both are ready", func(ctx context.Context) bool { return a.ready(ctx) && b.ready(ctx) })

	// Each release handles only its own class in its own namespaces.
	r.kubectl(strings.Join([]string{
		fmt.Sprintf(gatewayOf, "shop", "a"), fmt.Sprintf(gatewayOf, "shop", "b"), fmt.Sprintf(gatewayOf, "billing", "b"), fmt.Sprintf(gatewayOf, "others", "a"),
		mesh("shop", 10), mesh("billing", 20), mesh("others", 30),
	}, "---"), "create", "-f", "-")
	r.eventually("the Gateways", func(context.Context) bool { return r.accepted("shop", "a") && r.accepted("billing", "b") })
	for _, ns := range []string{"team-a", "team-b", "shop", "billing"} {
		r.projects(ns)
	}
	for _, of := range []string{"shop/b", "others/a"} {
		ns, name, _ := strings.Cut(of, "/")
		// An unprocessed Gateway has only the CRD's default Pending conditions.
		if got := r.jsonpath("gateway", ns, name, `{.status.conditions[?(@.reason!="Pending")].type}`); got != "" {
			t.Errorf("Gateway %s has the conditions %s", of, got)
		}
	}
	if got := r.jsonpath("meshconfig", "others", "default", "{.status}"); got != "" {
		t.Errorf("the MeshConfig in an unwatched namespace has status %s", got)
	}

	// The third release watches the same namespace as the first. It must wait and name the first.
	r.install("team-c", "watchNamespaces={shop}", "gatewayClass.name=c", "webhook.enabled=false")
	c := r.startRelease("release-c", "team-c")
	r.eventually("the newer release reports the overlap", func(ctx context.Context) bool {
		text := c.readiness(ctx)
		return strings.Contains(text, "release aether of namespace team-a") && strings.Contains(text, "namespace shop")
	})
	r.eventually("the Event", func(context.Context) bool {
		text, _ := r.server.Kubectl(t.Context(), "", "get", "events.events.k8s.io", "--namespace=team-c", "-o", "yaml")
		return strings.Contains(text, "reason: ReleasesOverlap") && strings.Contains(text, "team-a")
	})
	r.kubectl(fmt.Sprintf(gatewayOf, "shop", "c"), "create", "-f", "-")
	r.kubectl("", "patch", "meshconfig", "default", "--namespace=shop", "--type=merge", "-p", `{"spec":{"proxy":{"accessLogSuccessSampleRate":11}}}`)
	r.eventually("the older release stays active", func(context.Context) bool {
		return r.jsonpath("meshconfig", "shop", "default", "{.status.observedGeneration}") == "2"
	})
	if c.ready(t.Context()) || c.leads(t.Context()) {
		t.Errorf("the waiting release is ready or is the leader:\n%s", c.readiness(t.Context()))
	}
	for _, w := range r.writes(c.name) {
		switch w.ObjectRef.Resource {
		case "leases", "events", "secrets", "tokenreviews", "subjectaccessreviews":
			if w.ObjectRef.Namespace != "" && w.ObjectRef.Namespace != "team-c" {
				t.Errorf("the waiting release wrote %s", w)
			}
		default:
			t.Errorf("the waiting release wrote %s", w)
		}
	}
	a.checkWriteScope("a", "team-a", "shop")

	// Uninstall the older release.
	a.uninstall()
	r.eventually("the newer release is ready", func(ctx context.Context) bool { return c.ready(ctx) && c.leads(ctx) })
	r.eventually("the newer release accepts its Gateway", func(context.Context) bool { return r.accepted("shop", "c") })
	c.checkWriteScope("c", "team-c", "shop")

	// Upgrade the second release so that it overlaps with the third. Its new replica must wait while
	// the old one stays active.
	r.install("team-b", "watchNamespaces={billing,shop}", "gatewayClass.name=b", "webhook.enabled=false")
	next := r.startRelease("release-b-next", "team-b")
	r.eventually("the new replica reports the overlap", func(ctx context.Context) bool {
		text := next.readiness(ctx)
		return strings.Contains(text, "release aether of namespace team-c") && strings.Contains(text, "namespace shop")
	})
	r.kubectl("", "patch", "meshconfig", "default", "--namespace=billing", "--type=merge", "-p", `{"spec":{"proxy":{"accessLogSuccessSampleRate":21}}}`)
	r.eventually("the old replica stays active", func(context.Context) bool {
		return r.jsonpath("meshconfig", "billing", "default", "{.status.observedGeneration}") == "2"
	})
	if next.ready(t.Context()) || next.leads(t.Context()) || !b.leads(t.Context()) || !c.ready(t.Context()) {
		t.Errorf("want the new replica waiting, the old replica leading and the third release ready:\n%s", next.readiness(t.Context()))
	}
	b.checkWriteScope("b", "team-b", "billing")
	if !b.ready(t.Context()) {
		t.Errorf("the replica without an overlap is not ready:\n%s", b.readiness(t.Context()))
	}
}
