//go:build cluster

package mesh_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"syscall"
	"time"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/traffic"
)

const etcdPort = "2379"

const etcdService = `
apiVersion: v1
kind: Service
metadata: {name: members}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {tier: database}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}]
`

// checkEtcd runs three members that find each other through a headless Service, and kills the leader.
func checkEtcd(r rig) {
	programs := must.Get(build.FindKubernetes(r.Root, must.Get(build.Cache())(r)))(r)
	img := must.Get(image.FromProgram("aether.test/etcd:1", programs.Etcd))(r)
	img.User = "65532:65532"
	must.NoError(r, r.Cluster.ImportImage(r.Context(), img))
	member := func(name, node string) database {
		return database{name, node, img.Name, etcdPort, []string{
			"etcd", "--name=" + name, "--data-dir=/tmp/data", "--unsafe-no-fsync", "--heartbeat-interval=100", "--election-timeout=500",
			"--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://" + name + ".members:2379",
			"--listen-peer-urls=http://0.0.0.0:2380", "--initial-advertise-peer-urls=http://" + name + ".members:2380",
			"--initial-cluster=etcd-1=http://etcd-1.members:2380,etcd-2=http://etcd-2.members:2380,etcd-3=http://etcd-3.members:2380",
		}}
	}
	r.Apply(etcdService)
	r.startDatabases(member("etcd-1", serverNode), member("etcd-2", clientNode), member("etcd-3", serverNode))
	r.Deploy(app{Name: "client", Node: clientNode})
	r.expectMeshOnly("etcd-1", etcdPort)
	e := etcdClient{r, r.from("client"), map[string]string{}}
	for _, name := range []string{"etcd-1", "etcd-2", "etcd-3"} {
		e.members[name] = net.JoinHostPort(r.podIP(name), etcdPort)
	}
	e.put("etcd-1", "before")
	e.awaitKey("before")

	// A leader that receives SIGTERM hands over its role, which would avoid an election.
	leader := e.awaitLeader()
	must.NoError(r, syscall.Kill(r.Process(r.Namespace, leader, "etcd"), syscall.SIGKILL))
	r.Kubectl("delete", "pod", leader, waitFlag)
	delete(e.members, leader)
	e.put(e.awaitLeader(), "after")
	e.awaitKey("before")
	e.awaitKey("after")
}

// etcdClient calls etcd's JSON API from a meshed pod.
type etcdClient struct {
	rig
	dial    traffic.Dial
	members map[string]string // addresses of the running members, by pod name
}

type etcdPair struct {
	Key   []byte `json:"key"`
	Value []byte `json:"value,omitempty"`
}

// etcdResponse has the fields of several methods.
type etcdResponse struct {
	Header struct {
		Member string `json:"member_id"`
	}
	Leader string
	KVs    []etcdPair
}

func (e etcdClient) call(ctx context.Context, member, method string, in any) (out etcdResponse, err error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second) // a request waits while there is no leader
	defer cancel()
	url := "http://" + e.members[member] + "/v3/" + method
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(must.Get(json.Marshal(in))(e)))
	if err != nil {
		return out, err
	}
	resp, err := (&http.Transport{DialContext: e.dial, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return out, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return out, fmt.Errorf("%s: %.200s (read error: %w)", resp.Status, body, err)
	}
	err = json.Unmarshal(body, &out)
	return out, err
}

// put writes a key on one member. The value equals the key.
func (e etcdClient) put(member, key string) {
	e.Helper()
	e.Eventually(func(ctx context.Context) string {
		if _, err := e.call(ctx, member, "kv/put", etcdPair{[]byte(key), []byte(key)}); err != nil {
			return fmt.Sprintf("write %q on %s: %v", key, member, err)
		}
		return ""
	})
}

// awaitKey waits until every member returns the value that put wrote.
func (e etcdClient) awaitKey(key string) {
	e.Helper()
	for member := range e.members {
		e.Eventually(func(ctx context.Context) string {
			got, err := e.call(ctx, member, "kv/range", etcdPair{Key: []byte(key)})
			if err != nil || len(got.KVs) != 1 || string(got.KVs[0].Value) != key {
				return fmt.Sprintf("read %q on %s: got %q (error: %v)", key, member, got.KVs, err)
			}
			return ""
		})
	}
}

// awaitLeader waits until all members name the same running member as the leader, and returns its pod's name.
func (e etcdClient) awaitLeader() (leader string) {
	e.Helper()
	e.Eventually(func(ctx context.Context) string {
		names, leaders := map[string]string{}, map[string]bool{} // by member ID
		for member := range e.members {
			status, err := e.call(ctx, member, "maintenance/status", struct{}{})
			if err != nil {
				return fmt.Sprintf("get the status of %s: %v", member, err)
			}
			names[status.Header.Member], leaders[status.Leader] = member, true
		}
		ids := slices.Collect(maps.Keys(leaders))
		if leader = names[ids[0]]; len(ids) > 1 || leader == "" {
			return fmt.Sprintf("the members %v name the leaders %q", names, ids)
		}
		return ""
	})
	return leader
}
