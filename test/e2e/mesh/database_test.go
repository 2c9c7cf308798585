//go:build cluster

package mesh_test

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/image"
)

const databaseManifest = `
apiVersion: v1
kind: Service
metadata: {name: %[1]s}
spec: {selector: {app: %[1]s}, ports: [{port: %[3]s}]}
---
apiVersion: v1
kind: Service
metadata: {name: %[1]s-headless}
spec: {clusterIP: None, selector: {app: %[1]s}}
---
apiVersion: v1
kind: Pod
metadata: {name: %[1]s, labels: {app: %[1]s}}
spec:
  nodeName: %[4]s
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  volumes: [{name: tmp, emptyDir: {}}]
  containers:
    - name: database
      image: %[2]s
      readinessProbe: {tcpSocket: {port: %[3]s}, periodSeconds: 1}
      volumeMounts: [{name: tmp, mountPath: /tmp}]
      ` + restricted + `
`

// Each database runs in two pods on different nodes. The client programs of one pod call the other.
func TestMeshCarriesDatabases(t *testing.T) {
	type call struct{ command, want string } // HOST stands for the server
	for name, db := range map[string]struct {
		image image.Debian
		port  string
		calls []call
	}{
		"Redis": {image.Redis(), "6379", []call{
			{"redis-cli -h HOST set greeting hello", "OK"},
			{"redis-cli -h HOST get greeting", "hello"},
			{"redis-benchmark -h HOST -q -t set,lrange_100 -n 20000 -c 50 -P 16", "requests per second"},
		}},
		"PostgreSQL": {image.PostgreSQL(), "5432", []call{
			{"pgbench -h HOST -U postgres --initialize", ""},
			{"psql -h HOST -U postgres -At -c select/**/count(*)from/**/pgbench_accounts", "100000"},
			{"pgbench -h HOST -U postgres --client=8 --transactions=100", "processed: 800/800"},
			{"pgbench -h HOST -U postgres --connect --transactions=50", "processed: 50/50"},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, managed, strict)
			img, err := db.image.Unpack(t.Context(), t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			if err := r.Cluster.ImportImage(t.Context(), img); err != nil {
				t.Fatal(err)
			}
			r.Apply(fmt.Sprintf(databaseManifest, "server", img.Name, db.port, serverNode))
			r.Apply(fmt.Sprintf(databaseManifest, "client", img.Name, db.port, clientNode))
			r.Kubectl("wait", "--for=condition=Ready", "pods", "--all", waitFlag)

			// The server refuses plaintext from other pods, so the calls below can succeed only through the mesh.
			outside := r.sibling("outside")
			outside.Deploy(app{Name: "client", Node: clientNode})
			r.awaitRefusal(outside.from("client"), net.JoinHostPort(r.PodField("server", ".status.podIP"), db.port))

			for _, host := range []string{"server", "server-headless"} {
				for _, c := range db.calls {
					command := strings.Fields(strings.ReplaceAll(c.command, "HOST", host))
					if out := r.Kubectl(append([]string{"exec", "client", "--"}, command...)...); !strings.Contains(out, c.want) {
						t.Errorf("%s printed %q, want %q", command, out, c.want)
					}
				}
			}
		})
	}
}
