//go:build cluster

package chaos_test

import (
	"context"
	"maps"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
)

// whileJoining runs a fault while new meshed pods and new proxy pods keep starting and serving. The last
// pods start after the fault has ended.
func (r *rig) whileJoining(fault func()) {
	var ended atomic.Bool
	var joining sync.WaitGroup
	for name, join := range map[string]func(*rig){"meshed pods join": (*rig).joinMesh, "proxies join": (*rig).joinProxy} {
		joining.Go(func() {
			r.Run(name, func(t *testing.T) {
				n := 0
				for last := false; !last; n++ {
					last = ended.Load()
					join(r.on(t))
				}
				t.Logf("%d pods joined", n)
			})
		})
	}
	defer joining.Wait()
	defer ended.Store(true)
	fault()
}

// joinMesh starts a pod with a new identity, sends requests from it and to it, and deletes it.
func (r *rig) joinMesh() {
	r.joiners++
	m := r.mesh()
	app := pods.App{Name: "joiner-" + strconv.Itoa(r.joiners), Node: []string{clientNode, serverNode}[r.joiners%2]}
	remove := []string{"delete", "--namespace=" + meshTenant, "--ignore-not-found", "--wait=false", "deployment,service,serviceaccount,httproute", app.Name}
	r.undo(remove...)
	m.Gateway("web", app.Name+".example.com", app.Name)
	m.Deploy(app)

	// A pod's own requests must succeed as soon as it runs.
	from, tcp := r.from(app.Name), []traffic.Kind{traffic.TCP}
	once := []traffic.Kind{traffic.Once}
	r.sendOnce(&r.load.mesh, "from "+app.Name, traffic.Config{Dial: from, Address: m.ServiceAddress("server", "90"), Kinds: tcp})
	r.sendOnce(&r.load.mesh, "from "+app.Name, traffic.Config{Dial: from, Address: m.ServiceAddress("server", "80"), Host: shop, Kinds: once})

	// Requests to the pod fail until its endpoint has reached the clients, so they are not counted.
	for _, c := range []traffic.Config{
		{Dial: r.from("client"), Address: m.ServiceAddress(app.Name, "90"), Kinds: tcp},
		{Address: r.address(meshTenant), Host: app.Name + ".example.com", Kinds: once},
	} {
		r.eventually(app.Name+" serves at "+c.Address, func(ctx context.Context) error { return c.Send(ctx, c.Kinds[0]) })
	}
	r.waitForMeshed(app.Name)
	r.kubectl("", remove...)
}

// joinProxy adds a shared proxy, sends requests through it as soon as it is ready, and removes it. The
// other proxies and their connections stay.
func (r *rig) joinProxy() {
	const deployment = "coxswain-shared-proxy"
	existing := r.pods("shared-proxy")
	r.undo(scale(deployment, len(existing))...)
	r.kubectl("", scale(deployment, len(existing)+1)...)
	r.kubectl("", "wait", "--namespace="+release.Namespace, "deployment/"+deployment, "--timeout="+waitTimeout.String(),
		"--for=jsonpath={.status.readyReplicas}="+strconv.Itoa(len(existing)+1))
	added := r.pods("shared-proxy")
	maps.DeleteFunc(added, func(name, _ string) bool { return existing[name] != "" })
	name, address := anyPod(added)
	for _, tenant := range []string{mainTenant, meshTenant} {
		r.sendOnce(&r.load.gateway, "through "+name+" to "+tenant, traffic.Config{Address: net.JoinHostPort(address, r.proxyPort(tenant)), Host: shop, Kinds: httpKinds})
	}
	r.kubectl("", "annotate", "--namespace="+release.Namespace, "pod/"+name, "controller.kubernetes.io/pod-deletion-cost=-1")
	r.kubectl("", scale(deployment, len(existing))...)
	r.kubectl("", "wait", "--for=delete", "--namespace="+release.Namespace, "pod/"+name, "--timeout="+waitTimeout.String())
}
