//go:build cluster

package cluster_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) {
	cluster.Main()
	os.Exit(m.Run())
}

const workload = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: answer}
spec:
  replicas: 2
  selector: {matchLabels: {app: answer}}
  template:
    metadata: {labels: {app: answer}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: answer
          image: example.test/probe:1
          imagePullPolicy: IfNotPresent
          args: [serve, ":8080"]
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
          securityContext: {runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}
---
apiVersion: v1
kind: Service
metadata: {name: answer}
spec:
  type: LoadBalancer
  selector: {app: answer}
  ports: [{port: 80, targetPort: 8080}]
`

const client = `
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  restartPolicy: OnFailure
  containers:
    - {name: client, image: "example.test/probe:1", imagePullPolicy: IfNotPresent, args: [get, "http://answer.default.svc.cluster.local/"]}
`

// rig is a cluster owned by one test. No other test cluster may be running.
type rig struct {
	testing.TB
	cluster.Cluster
	config cluster.Config
}

func newRig(t *testing.T) *rig {
	t.Helper()
	root, err := build.Root(".")
	if err != nil {
		t.Fatal(err)
	}
	r := &rig{TB: t, config: cluster.Config{Root: root, Dir: must.Get(cluster.NewDir(root))(t), Nodes: 1, Out: os.Stderr}}
	if r.Cluster, err = cluster.In(r.config.Dir); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return r
}

func (r *rig) up() {
	r.Helper()
	if err := cluster.Up(r.Context(), r.config); err != nil {
		r.Fatal(err)
	}
}

func (r *rig) kubectl(input string, args ...string) string {
	r.Helper()
	out, err := r.Kubectl(r.Context(), input, args...)
	if err != nil {
		pods, _ := r.Kubectl(r.Context(), "", "get", "pods,services,events", "--all-namespaces", "--output=wide")
		r.Fatalf("%v\n%s", err, pods)
	}
	return out
}

// answers polls the Service's LoadBalancer address from the host and returns the first response.
func (r *rig) answers() string {
	r.Helper()
	r.kubectl("", "rollout", "status", "deployment/answer", "--timeout=120s")
	r.kubectl("", "wait", "--for=jsonpath={.status.loadBalancer.ingress[0].ip}", "service/answer", "--timeout=60s")
	address := r.kubectl("", "get", "service", "answer", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}")
	client := &http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	var text []byte
	wait.For(r, address+" answers", func() error {
		resp, err := client.Get("http://" + address)
		if err != nil {
			return err
		}
		text, _ = io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		return nil
	})
	return string(text)
}

// footprint describes the host state that a cluster could leave changed.
func (r *rig) footprint(t *testing.T) string {
	t.Helper()
	var out bytes.Buffer
	for _, command := range []string{
		"cat /proc/self/mounts",
		"ip -brief link", "ip route", "ip -6 route | grep -v ' expires '", "ip netns list",
		"! command -v nft >/dev/null || nft list tables", // the first Up on a host installs nft
		"find /sys/fs/cgroup -name 'aether*' -o -name 'k8s.io*'",
		"ls /etc/cni /opt /var/lib/kubelet /run/containerd /var/log/pods 2>&1",
		"grep -l /aether-node- /proc/[0-9]*/cgroup",
		"ps -eo args= | grep -F " + r.config.Dir + "/ | grep -v grep",
		"modprobe nf_conntrack 2>/dev/null", // its sysctl would otherwise appear with the first cluster
		"sysctl net.ipv4.ip_forward vm.overcommit_memory kernel.panic kernel.panic_on_oops net.netfilter.nf_conntrack_max",
	} {
		text, _ := exec.CommandContext(t.Context(), "sh", "-c", command).CombinedOutput()
		fmt.Fprintf(&out, "$ %s\n%s", command, text)
	}
	return out.String()
}

func TestClusterLifecycle(t *testing.T) {
	r := newRig(t)
	before := r.footprint(t)
	r.up()

	probe, err := build.Tool(r.config.Root, "probe")
	if err != nil {
		t.Fatal(err)
	}
	archive := filepath.Join(t.TempDir(), "probe.tar")
	err = image.Image{
		Name: "example.test/probe:1", Entrypoint: []string{"/probe"}, User: "65532",
		Files: map[string]string{"/probe": probe},
	}.Write(archive)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Load(t.Context(), archive); err != nil {
		t.Fatal(err)
	}
	r.kubectl(workload, "apply", "-f", "-")
	if got := r.answers(); !strings.HasPrefix(got, "answer-") {
		t.Errorf("the LoadBalancer's address answers %q", got)
	}
	r.kubectl(client, "apply", "-f", "-")
	r.kubectl("", "wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/client", "--timeout=120s")
	if got := r.kubectl("", "logs", "client"); !strings.HasPrefix(got, "answer-") {
		t.Errorf("a request from a pod to the Service's DNS name returned %q", got)
	}

	t.Run("Up leaves a running cluster alone", func(t *testing.T) {
		was, err := r.Node(1).Process()
		if err != nil {
			t.Fatal(err)
		}
		r.up()
		if now, err := r.Node(1).Process(); err != nil || now != was {
			t.Errorf("the first node was restarted: %v, %v", now, err)
		}
	})
	t.Run("recovers when its processes are killed", func(t *testing.T) {
		for _, name := range []string{"etcd", "kube-apiserver", "kubelet", "kube-proxy", "containerd"} {
			if err := r.Node(1).KillProgram(t.Context(), name); err != nil {
				t.Fatal(err)
			}
		}
		r.up()
		if got := r.answers(); !strings.HasPrefix(got, "answer-") {
			t.Errorf("unexpected response %q", got)
		}
	})
	t.Run("comes up again after its machine was killed", func(t *testing.T) {
		p, err := r.Node(network.Node(1)).Process()
		if err != nil {
			t.Fatal(err)
		}
		if err := p.Signal(9); err != nil {
			t.Fatal(err)
		}
		if err := p.Wait(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.up()
		r.kubectl("", "delete", "pod", "client", "--ignore-not-found")
		r.kubectl(client, "apply", "-f", "-")
		r.kubectl("", "wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/client", "--timeout=180s")
		if got := r.answers(); !strings.HasPrefix(got, "answer-") {
			t.Errorf("unexpected response %q", got)
		}
	})
	t.Run("adds and removes a second node", func(t *testing.T) {
		was, err := r.Node(1).Process()
		if err != nil {
			t.Fatal(err)
		}
		r.config.Nodes = 2
		r.up()
		if err := r.Load(t.Context(), archive); err != nil {
			t.Fatal(err)
		}
		r.kubectl("", "delete", "pod", "client")
		r.kubectl(strings.Replace(client, "spec:", "spec:\n  nodeName: node-2", 1), "apply", "-f", "-")
		r.kubectl("", "wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/client", "--timeout=120s")
		r.config.Nodes = 1
		r.up()
		if got := r.kubectl("", "get", "nodes", "-o", "name"); got != "node/node-1\n" {
			t.Errorf("nodes are %s", got)
		}
		if now, err := r.Node(1).Process(); err != nil || now != was {
			t.Errorf("the first node was restarted: %v, %v", now, err)
		}
	})
	if err := r.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	if now := r.footprint(t); now != before {
		t.Errorf("host state after Down:\n%s\nbefore Up:\n%s", now, before)
	}
	if err := r.Down(t.Context()); err != nil {
		t.Errorf("second Down: %v", err)
	}
}
