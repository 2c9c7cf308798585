//go:build cluster

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
	"aether.io/aether/test/framework/wait"
)

// Labels, paths and JSON fields are spelled out in this file, because they must stay as they were released.

const meshNamespace = "meshed"

// The clients and the server run on different nodes.
const clientNode, serverNode network.Node = 1, 2

// meshApps are the applications of the strict namespace. The AccessPolicy selects shop and allows only
// alice and the shared proxies. The outsider is not in the mesh.
var meshApps = []pods.App{
	{Name: "shop", Node: serverNode.Name(), MilliCPU: 100},
	{Name: "alice", Node: clientNode.Name()},
	{Name: "bob", Node: clientNode.Name()},
	{Name: "outsider", Node: serverNode.Name(), Labels: `aether.io/managed: "false"`},
}

// enrolled maps the applications in the mesh to their nodes.
var enrolled = map[string]network.Node{"shop": serverNode, "alice": clientNode, "bob": clientNode}

const strictNamespace = `{apiVersion: v1, kind: Namespace, metadata: {name: ` + meshNamespace + `, labels: {aether.io/managed: "true", aether.io/mtls: strict}}}`

// accessPolicy allows the shared proxies and the named ServiceAccounts to call shop.
func accessPolicy(accounts ...string) string {
	from := "{namespace: aether-system, serviceAccount: coxswain-shared-proxy}"
	for _, name := range accounts {
		from += fmt.Sprintf(", {namespace: %s, serviceAccount: %s}", meshNamespace, name)
	}
	return `---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: shop}
spec:
  podSelector: {matchLabels: {app: shop}}
  allow: [{from: [` + from + `], ports: [8080, 9090]}]
`
}

// authPolicy protects the route admin. The only user of passwordFile has the credentials below.
const (
	credentials  = "ann:password"
	passwordFile = "ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="
	authPolicy   = `---
apiVersion: v1
kind: Secret
metadata: {name: admins}
stringData: {.htpasswd: "` + passwordFile + `"}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: admin}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: admin}]
  basic: {secretRef: {name: admins}}
`
)

// strictMesh is a namespace in strict mode, with a Gateway and both kinds of policy.
type strictMesh struct {
	testCluster
	rig *pods.Rig
}

// createMesh creates the objects, and does not wait for the pods.
func (c testCluster) createMesh() strictMesh {
	c.t.Helper()
	m := strictMesh{testCluster: c, rig: pods.In(c.t, c.current, meshNamespace)}
	m.rig.Apply(strictNamespace)
	// The agents must list the namespace first, or they would enroll its pods only after they have started.
	for _, node := range []network.Node{clientNode, serverNode} {
		c.await(node.Name()+" lists the namespace", func() error {
			_, err := os.Stat(m.registry(node, "namespaces/"+meshNamespace))
			return err
		})
	}
	manifest := fixture.NewCertificate(c.t).Secret + fixture.Gateway + fixture.Route("shop", fixture.ValidMatch) +
		fixture.Route("admin", fixture.ValidMatch) + authPolicy + accessPolicy("alice")
	for _, app := range meshApps {
		manifest += "---" + app.Manifest()
	}
	m.rig.Apply(manifest)
	return m
}

func (m strictMesh) awaitPods() {
	m.t.Helper()
	m.rig.Kubectl("wait", "--for=condition=Available", "deployments", "--all", "--timeout="+waitTimeout.String())
	m.rig.Kubectl("wait", "--for=condition=aether.io/Meshed", "pods", "--selector=app!=outsider", "--timeout="+waitTimeout.String())
}

func (m strictMesh) awaitApplied(policy string) {
	m.t.Helper()
	m.rig.Kubectl("wait", "--for=condition=Applied", policy, "--timeout="+waitTimeout.String())
}

func (m strictMesh) registry(node network.Node, name string) string {
	return m.current.Cluster.Node(node).Host("/var/lib/aether/registry/" + name)
}

func (m strictMesh) from(app string) traffic.Dial {
	m.t.Helper()
	return m.rig.DialFrom(m.rig.PodField(app, ".metadata.name"))
}

// greeter returns the address of a pod's TCP server. Unlike the HTTP port, it is not open to the kubelet.
func (m strictMesh) greeter(app string) string {
	m.t.Helper()
	return net.JoinHostPort(m.rig.PodField(app, ".status.podIP"), "9090")
}

// startTraffic starts the clients that are allowed.
func (m strictMesh) startTraffic() flows {
	m.t.Helper()
	gateway, alice := httpAddress(m.awaitProgrammed(meshNamespace)), m.from("alice")
	return m.startFlows(requestInterval, map[string]traffic.Config{
		"Gateway to a strict pod": {Address: gateway, Host: "shop.example.com", Kinds: traffic.Kinds},
		// The HTTP clients send the user information of the URL as basic authentication.
		"Gateway with credentials": {Address: credentials + "@" + gateway, Host: "admin.example.com", Kinds: requestKinds},
		"pod to pod": {
			Dial: alice, Address: m.rig.ServiceAddress("shop", "80"), Host: "shop",
			Kinds: append([]traffic.Kind{traffic.Once, traffic.GRPC}, traffic.Kinds...),
		},
		"pod to pod over TCP": {Dial: alice, Address: m.rig.ServiceAddress("shop", "90"), Kinds: []traffic.Kind{traffic.TCP}},
	})
}

// denials returns the attempts that the policies and strict mode deny.
func (m strictMesh) denials() map[string]denial {
	m.t.Helper()
	gateway, outsider := httpAddress(m.awaitProgrammed(meshNamespace)), m.from("outsider")
	// A refusal shows strict mode only if the port is open.
	m.awaitSuccess(traffic.Config{Dial: m.from("bob"), Address: m.greeter("alice"), Kinds: []traffic.Kind{traffic.TCP}})
	return map[string]denial{
		"a request without credentials":            m.respondsWith(http.StatusUnauthorized, new(net.Dialer).DialContext, gateway, "admin.example.com"),
		"a caller that the AccessPolicy omits":     m.respondsWith(http.StatusForbidden, m.from("bob"), m.rig.ServiceAddress("shop", "80"), "shop"),
		"plaintext to a pod with an AccessPolicy":  refused(outsider, m.greeter("shop")),
		"plaintext to a pod of a strict namespace": refused(outsider, m.greeter("alice")),
	}
}

// sandbox returns the name and the content of the node's file for an application's pod.
func (m strictMesh) sandbox(app string, node network.Node) (path, content string) {
	m.t.Helper()
	uid := m.rig.PodField(app, ".metadata.uid")
	for _, path := range must.Get(filepath.Glob(m.registry(node, "sandboxes/*.json")))(m.t) {
		data := must.Get(os.ReadFile(path))(m.t)
		var file struct {
			Phase string
			Pod   struct{ UID string }
		}
		must.NoError(m.t, json.Unmarshal(data, &file))
		if file.Pod.UID == uid && file.Phase == "Enrolled" {
			return path, string(data)
		}
	}
	m.t.Fatalf("%s has no sandbox file in which %s is Enrolled", node.Name(), app)
	return "", ""
}

// enrollment returns the state of the pods and the nodes that an upgrade must not change. It checks that
// each enrolled pod has the rules of capture and of strict mode.
func (m strictMesh) enrollment() map[string]string {
	m.t.Helper()
	state := map[string]string{"pods": m.rig.Kubectl("get", "pods", "--output=jsonpath="+each(
		`{.metadata.uid} {.status.containerStatuses[*]['containerID','restartCount']} {.status.conditions[?(@.type=="aether.io/Meshed")]}`))}
	for app, node := range enrolled {
		path, content := m.sandbox(app, node)
		state[path] = content
		conflist := m.current.Cluster.Node(node).Overlay("/etc/cni/net.d/10-pods.conflist")
		state[conflist] = string(must.Get(os.ReadFile(conflist))(m.t))

		netns := fmt.Sprintf("--net=/proc/%d/ns/net", m.rig.Process(meshNamespace, m.rig.PodField(app, ".metadata.name"), "probe"))
		rules := string(must.Get(exec.CommandContext(m.t.Context(), "nsenter", netns, "nft", "list", "table", "inet", "aether").Output())(m.t))
		for _, want := range []string{`comment "to HTTP Services"`, `comment "to TCP Services"`, `comment "to enrolled pods"`, "@probe_sources4 accept"} {
			if !strings.Contains(rules, want) {
				m.t.Errorf("the rules of %s lack %q:\n%s", app, want, rules)
			}
		}
	}
	return state
}

// checkPlugin checks that both nodes have the CNI plugin of this tree.
func (m strictMesh) checkPlugin() {
	m.t.Helper()
	want := m.digest(filepath.Join(m.current.Programs, "aether-cni"))
	for _, node := range []network.Node{clientNode, serverNode} {
		for _, name := range []string{"aether-cni", "aether-cni-dropin"} {
			if m.digest(m.current.Cluster.Node(node).Overlay("/opt/cni/bin/"+name)) != want {
				m.t.Errorf("%s does not have the %s of this tree", node.Name(), name)
			}
		}
	}
}

// checkNewPodJoins starts a pod whose init container calls shop, which needs an identity and an edit of
// the AccessPolicy. The pod must accept calls from an older pod, and refuse plaintext.
func (m strictMesh) checkNewPodJoins() {
	m.t.Helper()
	m.rig.Apply(accessPolicy("alice", "late"))
	m.awaitApplied("accesspolicy/shop")
	m.rig.Deploy(pods.App{Name: "late", Node: serverNode.Name(), FetchFirst: "http://" + m.rig.ServiceAddress("shop", "80")})
	m.await("the new pod is enrolled", func() error {
		got := m.rig.PodField("late", `.status.conditions[?(@.type=="aether.io/Meshed")]['status','reason']`)
		return wait.Expect(got == "True Enrolled", "its condition is %q", got)
	})
	m.awaitSuccess(traffic.Config{Dial: m.from("alice"), Address: m.greeter("late"), Kinds: []traffic.Kind{traffic.TCP}})
	if err := refused(m.from("outsider"), m.greeter("late")).attempt(m.t.Context()); err != nil {
		m.t.Errorf("plaintext to the new pod: %v", err)
	}
}

// checkOldPodLeaves deletes a pod that the release enrolled. The new plugin and agent must release it.
func (m strictMesh) checkOldPodLeaves() {
	m.t.Helper()
	path, _ := m.sandbox("bob", enrolled["bob"])
	m.rig.Kubectl("delete", "deployment/bob", "--wait=false")
	m.await("the sandbox file is deleted", func() error {
		_, err := os.Stat(path)
		return wait.Expect(os.IsNotExist(err), "stat %s: %v", path, err)
	})
}
