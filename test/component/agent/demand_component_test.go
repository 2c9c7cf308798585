//go:build component

package agent_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/mesh/agent"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/largemesh"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

func TestServicesBeyondTheBudgetLoadAtTheirFirstCall(t *testing.T) {
	for name, collector := range map[string]string{"without a collector": "", "with a collector": "127.0.0.1:4317"} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			stopCluster := c.serve()
			r := &rig{node: newNode(t, c), cluster: c}
			r.config.MemoryLimit, r.config.OTLP.Endpoint = 256<<20, collector // room for about 280 Services
			r.client, r.web = r.newPod(), netns.New(t, r.config.NetnsDir)
			flood.Serve(t, r.web.Listen(t, fmt.Sprint(":", appPort)), http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
				n, _ := io.Copy(io.Discard, req.Body)
				fmt.Fprint(w, n)
			}))
			records := largemesh.Mesh{Services: 300, Pods: 300}.Records()
			late := []string{"10.95.0.1", "10.95.0.2", "10.95.0.3"} // HTTP, TCP, and HTTP that is called last
			for i, ip := range late {
				records = append(records, largemesh.Record(fmt.Sprint("zone/late-", i), &meshv1.Service{
					Namespace: "zone", Name: fmt.Sprint("late-", i), ClusterIps: []string{ip}, HasSelector: true,
					Ports: []*meshv1.Port{{Port: 80, Http: i != 1, Endpoints: []*meshv1.Endpoint{{
						Ip: r.web.IP.String(), Port: appPort, Identity: controlplane.Identity(namespace, "web").String(), Ready: true, Serving: true,
					}}}},
				}))
			}
			c.Cache.Publish(map[scope.Scope]resource.Delta{scope.Registry(): {Changed: records}}, resource.Watermark{})
			r.startAgent()
			r.startEnvoy()
			r.awaitHealth(t, health.Ready, "")
			for name, pod := range map[string]*netns.Pod{"client": r.client, "web": r.web} {
				c.schedule(name, func(*meshv1.Workload) {})
				must.NoError(t, r.add(t, name, pod, timeout))
			}
			admin := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
				return new(net.Dialer).DialContext(ctx, "unix", r.config.AdminSocket)
			}}}
			loaded := func(cluster string) bool {
				return strings.Contains(must.Get(get(admin, "envoy/clusters"))(t), cluster+"::")
			}
			post := func(ip string) error {
				const size = 2 << 20
				req := must.OrPanic(http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+ip, strings.NewReader(strings.Repeat("x", size))))
				resp, err := clientIn(r.client, false).Do(req)
				if err != nil {
					return err
				}
				defer resp.Body.Close()
				body, err := io.ReadAll(resp.Body)
				return errors.Join(err, expect(fmt.Sprintf("%s: %d %s", ip, resp.StatusCode, body), fmt.Sprintf("%s: 200 %d", ip, size)))
			}
			if !loaded("team-0/service-0/80") || loaded("zone/late-0/80") || loaded("tcp/10.95.0.2:80") {
				t.Fatal("Envoy should have only the first Services")
			}
			stored := filepath.Join(r.config.LastGoodDir, "last-good")
			before := must.Get(os.ReadFile(stored))(t)
			must.NoError(t, errors.Join(post(late[0]), post(late[1])))
			r.stopAgent()
			must.NoError(t, errors.Join(post(late[0]), post(late[1])))
			waiting := make(chan error, 1)
			go func() { waiting <- post(late[2]) }()
			r.startAgent()
			must.NoError(t, errors.Join(<-waiting, post(late[0]), post(late[1])))

			// The Services stay captured if Envoy requests clusters that the agent has not stored, before the first plan.
			r.stopAgent()
			stopCluster() // without the stored Services, the first plan waits for the registrar
			must.NoError(t, os.RemoveAll(filepath.Join(r.config.LastGoodDir, "registry")))
			must.NoError(t, os.WriteFile(stored, before, 0o600))
			r.startAgent()
			r.await(t, "Envoy to connect", func() error {
				state, err := get(admin, "envoy/stats?filter=^control_plane.connected_state$")
				return errors.Join(err, expect(state, "control_plane.connected_state: 1\n"))
			})
			call := func(ip string) func() error {
				return func() error {
					_, err := get(clientIn(r.client, false), ip)
					return err
				}
			}
			stop := r.sustain(t, call(late[0]), call(late[1]))
			c.serve()
			r.awaitHealth(t, health.Ready, "")
			stop()
		})
	}
}

func TestAnAgentThatCannotWriteTheNodesRulesIsNotReady(t *testing.T) {
	c := newCluster(t)
	c.serve()
	n := newNode(t, c)
	n.config.HostNetns = n.config.CNIPlugin // not a namespace
	n.startAgent()
	n.startEnvoy()
	n.awaitHealth(t, health.NotReady, agent.NodeUnsupported)
}
