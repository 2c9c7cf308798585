//go:build cluster

package chaos_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"aether.io/aether/test/cluster/process"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const (
	killInterval = 20 * time.Second
	// leaderKills is limited by the kubelet, which doubles the delay before each further restart of a container.
	leaderKills = 5
	// disconnection is how long the clients stay without a controller after they have noticed.
	disconnection = 20 * time.Second
)

// controller is a running controller process.
type controller struct {
	pod, uid, address string
	pid               int
}

// controllers waits until every controller pod has a process that serves metrics, and returns them.
func (r *rig) controllers() (out []controller) {
	r.Helper()
	for pod, address := range r.pods("controller") {
		c := controller{pod: pod, address: address, uid: r.kubectl("", "get", "pod", pod, "--namespace="+release.Namespace, "--output=jsonpath={.metadata.uid}")}
		r.eventually(pod+" runs", func(ctx context.Context) error {
			if _, err := r.metric(ctx, address, leaderMetric); err != nil {
				return err
			}
			return c.findProcess()
		})
		out = append(out, c)
	}
	return out
}

// findProcess sets the replica's current process. It calls no API, because a step of a rotation could end meanwhile.
func (c *controller) findProcess() (err error) {
	c.pid, err = process.InPod(c.uid, "aether-controller")
	return err
}

const leaderMetric = "aether_leader"

// leader waits until one of the replicas leads and has the value 1 for the metrics.
func (r *rig) leader(replicas []controller, metrics ...string) (leader controller) {
	r.Helper()
	metrics = append(metrics, leaderMetric)
	wait.ForContext(r, "a replica reports "+strings.Join(metrics, " and "), func(ctx context.Context) error {
		for _, leader = range replicas {
			if !slices.ContainsFunc(metrics, func(name string) bool {
				value, err := r.metric(ctx, leader.address, name)
				return err != nil || value != 1
			}) {
				return nil
			}
		}
		return errors.New("none does")
	}, wait.Timeout(waitTimeout), wait.Pause(50*time.Millisecond), wait.Dump(timestamp))
	return leader
}

func (r *rig) killController(c controller, when string) {
	r.Helper()
	must.NoError(r, syscall.Kill(c.pid, syscall.SIGKILL))
	r.Logf("%s killed the leader %s %s", timestamp(), c.pod, when)
}

// killLeaders kills the leader at a fixed interval, or as soon as there is one if the election takes longer.
func (r *rig) killLeaders() {
	r.replaceControllers()
	var holder string // the Lease's holderIdentity, which is unique to a process
	due := time.Now()
	for n := range leaderKills {
		killed := holder
		r.eventually("a new leader is elected", func(ctx context.Context) error {
			if holder = r.field(ctx, "lease/aether-controller", release.Namespace, "{.spec.holderIdentity}"); holder == "" || holder == killed {
				return fmt.Errorf("the Lease's holder is %q", holder)
			}
			return nil
		})
		pod, _, _ := strings.Cut(holder, "_")
		leader := controller{pod: pod, pid: r.mesh().Process(release.Namespace, pod, "aether-controller")}
		r.hold(time.Until(due))
		r.killController(leader, fmt.Sprintf("(%d of %d)", n+1, leaderKills))
		due = time.Now().Add(killInterval)
	}
}

// replaceControllers rolls the controllers if they have restarted, which resets the kubelet's restart delay.
func (r *rig) replaceControllers() {
	r.Helper()
	for line := range strings.Lines(r.incarnations("controller")) {
		if f := strings.Fields(line); f[len(f)-1] != "0" {
			r.kubectl("", "delete", "pod", "--namespace="+release.Namespace, f[0], "--timeout="+waitTimeout.String())
			r.waitForReplicas("controller")
		}
	}
}

// deleteControllers deletes all controller pods at once. Each proxy must count its reconnect.
func (r *rig) deleteControllers() {
	const reconnects = "coxswain_discovery_client_reconnects_total"
	before := map[string]float64{}
	for _, proxy := range r.pods("shared-proxy") {
		n, err := r.metric(r.Context(), proxy, reconnects)
		must.NoError(r, err)
		before[proxy] = n
	}
	r.kubectl("", "delete", "pods", "--namespace="+release.Namespace, selector("controller"), "--timeout="+waitTimeout.String())
	for proxy, n := range before {
		r.waitForMetricAbove(proxy, reconnects, n)
	}
}

// stopControllers scales the controller to zero and back. Meanwhile the clients must report Degraded.
func (r *rig) stopControllers() {
	r.undo(scale("aether-controller", 2)...)
	r.kubectl("", scale("aether-controller", 0)...)
	r.kubectl("", "wait", "--for=delete", "--namespace="+release.Namespace, "pod", selector("controller"), "--timeout="+waitTimeout.String())
	r.waitForClients(`"state":"Degraded"`)
	r.waitForStatusOutput("Degraded")
	r.hold(disconnection)
	r.kubectl("", scale("aether-controller", 2)...)
}

// scale returns the kubectl arguments that scale a Deployment of the release.
func scale(deployment string, replicas int) []string {
	return []string{"scale", "--namespace=" + release.Namespace, "deployment/" + deployment, "--replicas=" + strconv.Itoa(replicas)}
}
