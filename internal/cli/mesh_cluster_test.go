//go:build cluster

package cli

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/wait"
)

const meshObjects = `
{apiVersion: v1, kind: Namespace, metadata: {name: aether-system}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {aether.io/managed: "true", aether.io/mtls: strict}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: aether-system}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
---
{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {clusterIP: 198.19.128.80, ports: [{port: 80}]}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: tenant, namespace: shop}, rules: [{apiGroups: [""], resources: [pods], verbs: [list]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: tenant, namespace: shop}, roleRef: {kind: Role, name: tenant}, subjects: [{kind: User, name: tenant}]}
`

// meshCluster is an API server with the pods of an installation and of an application.
type meshCluster struct {
	*testing.T
	server     *apiserver.Server
	kubeconfig string // for aetherctl
}

func (c meshCluster) kubectl(input string, args ...string) string {
	c.Helper()
	out, err := c.server.Kubectl(c.Context(), input, args...)
	if err != nil {
		c.Fatal(err)
	}
	return out
}

// want runs aetherctl and checks its exit status and its output, which includes the error.
func (c meshCluster) want(args string, status int, words ...string) {
	c.Helper()
	out, got, err := execute(c.T, "", append(strings.Fields(args), "--kubeconfig", c.kubeconfig)...)
	out = fmt.Sprint(out, err)
	c.Logf("aetherctl %s\n%s", args, out)
	if got != status {
		c.Errorf("%s: exit status %d, want %d", args, got, status)
	}
	for _, w := range words {
		if !strings.Contains(strings.Join(strings.Fields(out), " "), w) {
			c.Errorf("%s: the output lacks %q", args, w)
		}
	}
}

// tenant returns the view of a user who may only list the pods of namespace shop.
func (c meshCluster) tenant() meshCluster {
	config, err := clientcmd.LoadFromFile(c.server.Kubeconfig)
	if err != nil {
		c.Fatal(err)
	}
	current := config.Contexts[config.CurrentContext]
	current.Namespace, config.AuthInfos[current.AuthInfo].Impersonate = "shop", "tenant"
	file := filepath.Join(c.server.Dir, "tenant.kubeconfig")
	if err := clientcmd.WriteToFile(*config, file); err != nil {
		c.Fatal(err)
	}
	c.kubeconfig = file
	return c
}

func TestMeshCommands(t *testing.T) {
	server := apiserver.Start(t)
	c := meshCluster{t, server, server.Kubeconfig}
	manifest := meshObjects
	for _, p := range [][5]string{
		{"aether-system", "controller", "n1", "[--mesh-enabled]", "[{name: COXSWAIN_DISCOVERY_TRUST_DOMAIN, value: example.org}]"},
		{"aether-system", "registrar", "n1", "[--mesh-domain=mesh.test]", "[]"},
		{"aether-system", "agent", "n1", "[]", "[]"},
		{"shop", "web", "n1", "[]", "[]"},
		{"shop", "stranded", "n2", "[]", "[]"},
	} {
		manifest += fmt.Sprintf(`---
{apiVersion: v1, kind: Pod, metadata: {namespace: %s, name: %s, labels: {app.kubernetes.io/name: aether, app.kubernetes.io/component: %[2]s}},
 spec: {nodeName: %s, containers: [{name: c, image: i, args: %s, env: %s}]}}
`, p[0], p[1], p[2], p[3], p[4])
	}
	c.kubectl(manifest, "create", "--filename=-")
	for _, p := range [][3]string{{"aether-system", "agent", "Ready"}, {"shop", "web", "aether.io/Meshed"}} {
		c.kubectl("", "patch", "pod", "--namespace="+p[0], p[1], "--subresource=status", `--patch={"status":{"conditions":[{"type":"`+p[2]+`","status":"True"}]}}`)
	}

	c.want("get workloads -n shop", 0, "POD NODE IDENTITY MTLS REASON stranded n2 - none NoReadyAgent web n1 spiffe://example.org/ns/shop/sa/default strict -", "node n2 has no ready agent")
	c.want("get workloads -A", 0, "NAMESPACE POD", "aether-system agent n1 - none SystemNamespace")
	c.want("get workloads -n shop -o json", 0, `"mtls": "strict"`)
	c.want("get workloads -n typo", 1, "namespace typo does not exist")
	c.tenant().want("get workloads", 0, "web n1 spiffe://?/ns/shop/sa/default unknown -", "stranded n2 - none Unknown")
	c.tenant().want("get workloads -A", 1, "select one with -n")
	c.want("get processes", 0, "registrar - false", "agent - true")
	c.want("mesh remove", 1, "pass the aether-agent image")
	c.want("mesh remove --image agent", 0, "(1 now)", "Dry run")
	c.checkEndDrain()
	c.checkDNS()

	// Pod Security warns about a Deployment whose pods it would reject.
	const example = "--filename=../../examples/mesh/"
	c.kubectl("", "create", "--warnings-as-errors", example+"app.yaml", example+"client.yaml", example+"outside.yaml")
}

// No kubelet runs, so deleted pods stay. Only node n1 has a Ready agent.
func (c meshCluster) checkEndDrain() {
	const system = "--namespace=aether-system"
	c.want("mesh end-drain --yes", 0, "No agent is draining")
	c.want("mesh end-drain --yes --node typo", 1, "no agent pod on node typo")
	c.want("mesh end-drain --yes --node=", 1, "--node is empty")
	for _, node := range []string{"n1", "n2"} {
		c.kubectl("", "run", system, "old-"+node, "--image=i", "--labels=app.kubernetes.io/name=aether,app.kubernetes.io/component=agent",
			`--overrides={"spec": {"nodeName": "`+node+`"}}`)
	}
	c.kubectl("", "delete", system, "pods", "old-n1", "old-n2", "--grace-period=3600", "--wait=false")
	expectGrace := func(want string) {
		c.Helper()
		got := c.kubectl("", "get", system, "pods", "--output=jsonpath={.items[*].metadata.deletionGracePeriodSeconds}")
		if got != want {
			c.Errorf("the terminating pods have the grace periods %q, want %q", got, want)
		}
	}
	c.want("mesh end-drain", 0, "n1 old-n1", "n2 old-n2", "Dry run")
	c.want("mesh end-drain --yes --node n2", 1, "without a Ready agent")
	expectGrace("3600 3600")
	c.want("mesh end-drain --yes --timeout 1ms", 1, "did not stop within 1ms: old-n1 on n1")
	expectGrace("1 3600")
}

func (c meshCluster) checkDNS() {
	const rule = "rewrite name suffix .mesh.test. .svc.corp.example. answer auto"
	c.tenant().want("mesh dns", 2, "pass --mesh-domain")
	c.want("mesh dns --apply", 1, "Found no Corefile")
	c.kubectl("", "create", "configmap", "--namespace=kube-system", "kube-dns")
	c.want("mesh dns --apply", 1, "stubDomains")

	port := freeport.One(c.T)
	corefile := fmt.Sprintf(".:%d {\n  kubernetes corp.example {\n    kubeconfig %s\n  }\n  cache 5\n}\n", port, c.server.Kubeconfig)
	c.kubectl("", "create", "configmap", "--namespace=kube-system", "coredns", "--from-literal=Corefile="+corefile)
	c.want("mesh dns", 1, rule, "Pass --apply")
	c.want("mesh dns --apply", 0, "Added the rule", "rollout restart")
	c.want("mesh dns --apply", 0, "has the rule")
	c.want("mesh dns", 0, "has the rule")
	c.resolve(c.kubectl("", "get", "configmap", "--namespace=kube-system", "coredns", "--output=jsonpath={.data.Corefile}"), port)

	c.kubectl("", "patch", "configmap", "--namespace=kube-system", "coredns", `--patch={"data":{"Corefile":". {\n kubernetes corp.example\n import custom/*.override\n reload\n}"}}`)
	c.want("mesh dns --apply", 0, "Added the rule to ConfigMap kube-system/coredns-custom", "reloads")
	c.want("mesh dns", 0, "coredns-custom (key aether.override) has the rule")
}

// resolve runs CoreDNS with a Corefile and looks up a Service by its mesh hostname.
func (c meshCluster) resolve(corefile string, port int) {
	root, rootErr := build.Root(".")
	cache, err := build.Cache()
	if err != nil || rootErr != nil {
		c.Fatal(err, rootErr)
	}
	program, err := build.CoreDNS(root).Find(cache)
	if err != nil {
		c.Fatal(err)
	}
	file := filepath.Join(c.TempDir(), "Corefile")
	if err := os.WriteFile(file, []byte(corefile), 0o600); err != nil {
		c.Fatal(err)
	}
	cmd := exec.CommandContext(c.Context(), program, "-conf", file)
	cmd.Stdout, cmd.Stderr = c.Output(), c.Output()
	if err := cmd.Start(); err != nil {
		c.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill(); _ = cmd.Wait() }()
	resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprint("127.0.0.1:", port))
	}}
	// The canonical name is the name in the answer. glibc discards answers with another name.
	var name string
	var addresses []net.IP
	wait.ForContext(c, "CoreDNS answers", func(ctx context.Context) error {
		if addresses, err = resolver.LookupIP(ctx, "ip4", "web.shop.mesh.test."); err == nil {
			name, err = resolver.LookupCNAME(ctx, "web.shop.mesh.test.")
		}
		return err
	})
	if got := fmt.Sprint(name, addresses); got != "web.shop.mesh.test.[198.19.128.80]" {
		c.Errorf("CoreDNS answers %s", got)
	}
}
