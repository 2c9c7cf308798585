//go:build cluster

// Package multicluster_test tests a mesh of two one-node clusters that share an etcd and a root CA.
package multicluster_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/etcd"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
)

func TestMain(m *testing.M) {
	cluster.Main()
	os.Exit(m.Run())
}

// member is the namespace shop of one cluster.
type member struct {
	*pods.Rig
	name, dir, node string
}

// startCluster starts a cluster without Aether. beside is empty for the first cluster.
func startCluster(t *testing.T, name, beside string) member {
	t.Helper()
	root, err := build.Root(".")
	must.NoError(t, err)
	cache, err := build.Cache()
	must.NoError(t, err)
	helm, err := build.Helm(root).Find(cache)
	must.NoError(t, err)
	probe, err := build.Tool(root, "probe")
	must.NoError(t, err)
	config := cluster.Config{Root: root, Dir: must.Get(cluster.NewDir(root))(t), Nodes: 1, Beside: beside, Out: t.Output()}
	c, err := cluster.In(config.Dir)
	must.NoError(t, err)
	r, err := release.New(release.Config{
		Cluster: c, Root: root, Programs: filepath.Join(root, "bin"), Probe: probe, Helm: helm,
		Envoy: os.Getenv("AETHER_ENVOY"), Mesh: true, Out: t.Output(),
	})
	must.NoError(t, err)
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		if t.Failed() {
			t.Log(name, r.State(ctx), r.StateIn(ctx, "shop"))
		}
		must.NoError(t, c.Down(ctx))
	})
	must.NoError(t, cluster.Up(t.Context(), config))
	node := network.Node(1)
	if beside != "" {
		node = cluster.SecondNode
	}
	return member{Rig: pods.In(t, r, "shop"), name: name, dir: config.Dir, node: node.Name()}
}

// install follows docs/guides/multi-cluster.md, and exports the Service server. Only the client may call it.
func (m member) install(root *keypair.Pair, shared *etcd.Server) {
	m.Helper()
	ca, user := keypair.Authority(m, m.name, root), shared.User(m.name)
	m.Kubectl("create", "namespace", release.Namespace)
	m.System("create", "secret", "generic", "coxswain-discovery-ca", "--type=kubernetes.io/tls",
		"--from-literal=tls.crt="+string(slices.Concat(ca.CertPEM(), root.CertPEM())), "--from-literal=tls.key="+string(ca.KeyPEM(m)))
	m.System("create", "secret", "generic", "aether-etcd",
		"--from-file=ca.crt="+shared.Authority.Pair().CertFile, "--from-file=tls.crt="+user.CertFile, "--from-file=tls.key="+user.KeyFile)
	m.Release.Args = []string{
		"--set=discovery.ca.mode=external,networkPolicy.enabled=true,controller.replicas=1,sharedProxy.replicas=1,mesh.clusterName=" + m.name,
		"--set=mesh.registrar.backend=etcd,mesh.registrar.etcd.secretName=aether-etcd,mesh.registrar.etcd.endpoints={" + shared.Endpoint() + "}",
	}
	must.NoError(m, m.Up(m.Context()))
	m.Kubectl("create", "namespace", m.Namespace)
	m.Kubectl("label", "namespace", m.Namespace, mesh.ManagedLabel+"=true", mesh.MTLSLabel+"="+mesh.MTLSStrict)
	m.Apply(`{apiVersion: config.aether.io/v1, kind: AccessPolicy, metadata: {name: server}, spec: {
  podSelector: {matchLabels: {role: server}}, allow: [{from: [{namespace: shop, serviceAccount: client}]}]}}`)
	m.Kubectl("wait", "--for=condition=Applied", "accesspolicy/server", "--timeout="+pods.Timeout.String())

	// Each cluster's pods have their own ServiceAccount, so a failover changes the Service's identities.
	m.Deploy(pods.App{Name: m.name, Node: m.node, Labels: "role: server", StopDelay: 5})
	m.Apply(`{apiVersion: v1, kind: Service, metadata: {name: server, labels: {` + mesh.ExportLabel + `: "true"}}, spec: {
  selector: {role: server}, ports: [{name: http, port: 80, targetPort: 8080}, {name: greeting, port: 90, targetPort: 9090}]}}`)
}

// scale sets the number of server pods.
func (m member) scale(replicas int) {
	m.Helper()
	m.Kubectl("scale", "deployment/"+m.name, fmt.Sprint("--replicas=", replicas))
}

// awaitNoServers waits until the last server pod is gone.
func (m member) awaitNoServers() {
	m.Helper()
	m.Eventually(func(context.Context) string {
		if names := strings.Fields(m.Kubectl("get", "pods", "--selector=role=server", "--output=name")); len(names) > 0 {
			return fmt.Sprintf("want no server pods: %v", names)
		}
		return ""
	})
}

func (m member) restartRegistrars() {
	m.Helper()
	m.System("rollout", "restart", "deployment/aether-registrar")
	m.System("rollout", "status", "deployment/aether-registrar", "--timeout=3m")
}

// awaitOutput waits until the output of aetherctl matches all texts. Runs of spaces count as one.
func (m member) awaitOutput(command string, texts ...string) {
	m.Helper()
	m.Eventually(func(ctx context.Context) string {
		out, _ := m.AetherctlCommand(ctx, strings.Fields(command)...).CombinedOutput() // check fails during an outage
		for _, text := range texts {
			if !strings.Contains(strings.Join(strings.Fields(string(out)), " "), text) {
				return fmt.Sprintf("want %q in the output of aetherctl %s:\n%s", text, command, out)
			}
		}
		return ""
	})
}

// caller is a pod that calls the Service server.
type caller struct {
	dial      traffic.Dial
	http, tcp string // addresses
}

// reaches returns why not all of ten HTTP requests and TCP connections reach a cluster, or "".
func (c caller) reaches(ctx context.Context, name string) string {
	client := &http.Client{Transport: &http.Transport{DialContext: c.dial, DisableKeepAlives: true}}
	for range 10 {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.http, http.NoBody)
		if err != nil {
			return err.Error()
		}
		response, err := client.Do(request)
		if err != nil {
			return err.Error()
		}
		response.Body.Close()
		session, err := traffic.Connect(ctx, c.dial, c.tcp)
		if err != nil {
			return err.Error()
		}
		session.Close()
		if backend := response.Header.Get(echo.BackendHeader); !strings.HasPrefix(backend, name) || !strings.HasPrefix(session.Server, name) {
			return fmt.Sprintf("HTTP reached %q (%s) and TCP reached %q, want cluster %s", backend, response.Status, session.Server, name)
		}
	}
	return ""
}

func TestFailoverBetweenClusters(t *testing.T) {
	east := startCluster(t, "east", "")
	west := startCluster(t, "west", east.dir)
	root, shared := keypair.Authority(t, "root", nil), etcd.Start(t, network.IPv4.Host)
	east.install(root, shared)
	west.install(root, shared)
	east.Deploy(pods.App{Name: "client", Node: east.node})
	c := caller{east.DialFrom(east.PodField("client", ".metadata.name")), east.ServiceAddress("server", "80"), east.ServiceAddress("server", "90")}
	await := func(m member) {
		t.Helper()
		east.Eventually(func(ctx context.Context) string { return c.reaches(ctx, m.name) })
	}
	// move scales the local server, and waits until the calls reach a cluster.
	move := func(replicas int, to member) {
		t.Helper()
		began := time.Now()
		east.scale(replicas)
		await(to)
		t.Logf("calls reached cluster %s %s after scaling to %d local pods", to.name, time.Since(began).Round(10*time.Millisecond), replicas)
		if replicas == 0 {
			east.awaitNoServers()
		}
	}
	east.awaitOutput("mesh clusters", "west Current 1 2")
	await(east)

	start := func(address string, kinds ...traffic.Kind) *traffic.Flow {
		const interval = 50 * time.Millisecond // leaves CPU for two control planes
		return traffic.StartWith(t, traffic.Config{Dial: c.dial, Address: address, Host: "server", Kinds: kinds, Interval: interval})
	}
	flows := []*traffic.Flow{start(c.http, traffic.Once, traffic.Fresh, traffic.HTTP2, traffic.GRPC), start(c.tcp, traffic.TCP)}
	t.Log("the local pods go, the other cluster's registrars restart, and the local pods return")
	move(0, west)
	west.restartRegistrars()
	await(west)
	move(1, east)

	t.Log("the registrars restart during an etcd outage, and the local pods go afterwards")
	shared.Kill()
	east.restartRegistrars()
	east.awaitOutput("mesh clusters", "west Stale for")
	east.awaitOutput("check", "the records of cluster west are stale", "cannot read etcd")
	move(0, west)

	t.Log("etcd returns empty, and changes cross clusters again")
	must.NoError(t, os.RemoveAll(shared.Data))
	shared.Restart()
	west.scale(2)
	east.awaitOutput("mesh clusters", "west Current 1 4")
	move(1, east)
	for _, flow := range flows {
		flow.Finish()
		flow.Stop(t)
	}
}
