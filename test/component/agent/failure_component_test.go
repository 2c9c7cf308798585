//go:build component

package agent_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/mesh/agent"
	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

func TestNodeRecoversFromFailures(t *testing.T) {
	c := newCluster(t)
	r := &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}
	r.config.Timing.Missing = timeout // pods keep their condition while the node reboots
	r.client, r.web = r.newPod(), r.newPod()
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"pods start", r.newPods},
		{"the controller is down", r.controllerDown},
		{"the registrar is down", r.registrarDown},
		{"Envoy is down", r.envoyDown},
		{"pods wait for the agent after a reboot", r.rebootWithPlugin},
		{"a pod starts before the plugin after a reboot", r.rebootWithoutPlugin},
	} {
		if !t.Run(step.name, step.run) {
			return
		}
	}
}

func TestAddDoesNotWaitForAMissingEnvoy(t *testing.T) {
	c := newCluster(t)
	r := &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	r.stopEnvoy()
	pod := r.newPod()
	r.cluster.schedule("new", func(*meshv1.Workload) {})
	if err := r.add(t, "new", pod, timeout); err == nil || !strings.Contains(err.Error(), "the node's Envoy is not running") {
		t.Fatalf("ADD returned %v, want it to give up because of Envoy", err)
	}
	r.startEnvoy()
	r.await(t, "the kubelet's retry", func() error { return r.add(t, "new", pod, timeout) })
}

func (r *rig) restartServers(t *testing.T) {
	r.stopServers()
	r.stopServers = r.cluster.serve()
	r.awaitHealth(t, health.Ready, "")
}

// addFails returns an error unless ADD fails with the cause.
func (r *rig) addFails(t *testing.T, name string, pod *netns.Pod, cause string) error {
	if err := r.add(t, name, pod, time.Second); err == nil || !strings.Contains(err.Error(), cause) {
		return fmt.Errorf("ADD returned %w, want the cause %q", err, cause)
	}
	return nil
}

func (r *rig) controllerDown(t *testing.T) {
	stop := r.sustain(t, r.meshed, func() error { return strict(r.web) })
	r.cluster.stopStreams[controllerAddress]()
	r.awaitHealth(t, health.Degraded, health.Disconnected)
	pod := r.newPod()
	r.cluster.schedule("new", func(*meshv1.Workload) {})
	must.NoError(t, r.addFails(t, "new", pod, "the controller's record of the pod"))
	r.restartServers(t)
	must.NoError(t, errors.Join(r.add(t, "new", pod, timeout), callAs("new", clientIn(pod, false), serviceAddress())))
	stop()
}

func (r *rig) registrarDown(t *testing.T) {
	stop := r.sustain(t, r.meshed)
	r.cluster.stopStreams[registrarAddress]()
	r.awaitHealth(t, health.Degraded, agent.RegistrarDisconnected)
	r.cluster.edit(func() { r.cluster.unready = true })
	pod := r.newPod()
	r.cluster.schedule("newer", func(*meshv1.Workload) {})
	must.NoError(t, errors.Join(r.add(t, "newer", pod, timeout), callAs("newer", clientIn(pod, false), serviceAddress())))
	stop()

	r.restartServers(t)
	r.await(t, "the missed change", func() error { return expect(r.meshed() != nil, true) })
	r.cluster.edit(func() { r.cluster.unready = false })
	r.await(t, "the endpoint to return", r.meshed)
}

func (r *rig) envoyDown(t *testing.T) {
	outside := addressOf(r.newPod(), appPort)
	kept := clientIn(r.client, true)
	stop := r.sustain(t,
		func() error { _, err := get(kept, outside); return err },
		func() error { _, err := get(clientIn(r.client, false), outside); return err },
		func() error { return plaintext(addressOf(r.web, probePort)) },
	)
	open := must.OrPanic(r.client.DialContext(t.Context(), "tcp", addressOf(r.web, appPort)))
	defer open.Close()
	r.stopEnvoy()
	must.NoError(t, open.SetDeadline(time.Now().Add(timeout)))
	if _, err := open.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("reading from an open mesh connection returned %v, want it to be cut", err)
	}
	if err := r.meshed(); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a new mesh connection returned %v, want it to be refused", err)
	}
	r.startEnvoy()
	r.await(t, "a request", r.meshed)
	stop()
}

// powerOff removes everything that a reboot loses, and gives both pods new sandboxes.
func (r *rig) powerOff(t *testing.T) {
	r.stopAgent()
	r.stopEnvoy()
	must.NoError(t, errors.Join(os.RemoveAll(r.memory), os.RemoveAll(filepath.Dir(r.config.CNISocket))))
	r.client.Delete()
	r.web.Delete()
	r.client, r.web = r.newPod(), r.newPod()
}

func (r *rig) conflist() string { return filepath.Join(r.config.CNIConfDir, "10-pods.conflist") }

func (r *rig) hasPlugin() error {
	text, err := os.ReadFile(r.conflist())
	_, statErr := os.Stat(filepath.Join(r.config.CNIBinDir, cni.Type))
	return errors.Join(err, statErr, expect(strings.Contains(string(text), cni.Type), true))
}

func (r *rig) rebootWithPlugin(t *testing.T) {
	r.powerOff(t)
	must.NoError(t, errors.Join(r.hasPlugin(), r.addFails(t, "web", r.web, "aether-agent is not running")))
	funcs, args := r.plugin(t, agentPod, r.newPod(), time.Second)
	args.Args = "K8S_POD_NAMESPACE=" + release
	must.NoError(t, funcs.Add(args)) // the agent's own pod

	r.startAgent()
	r.startEnvoy()
	r.newPods(t)
}

// The second reboot shows that a pod is reported again. The controller records an Event for each change.
func (r *rig) rebootWithoutPlugin(t *testing.T) {
	for range 2 {
		r.powerOff(t)
		must.NoError(t, os.WriteFile(r.conflist(), []byte(`{"name": "pods", "cniVersion": "1.0.0", "plugins": [{"type": "ptp"}]}`), 0o600))
		r.cluster.schedule("client", running(r.client))
		r.cluster.schedule("web", running(r.web))
		must.NoError(t, plaintext(addressOf(r.web, appPort)))

		r.startAgent()
		r.startEnvoy()
		r.await(t, "the condition of the new sandbox", func() error {
			c := r.pods()["web"].Condition
			return errors.Join(expect(c.Reason, mesh.ReasonEnrolledWhileRunning), expect(strings.Contains(c.Message, filepath.Base(r.web.Path)+" "), true))
		})
		r.await(t, "protection", func() error { return errors.Join(r.hasPlugin(), strict(r.web), r.meshed()) })
	}
}
