//go:build cluster

package kubernetes_test

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/identity/ca"
	cakube "aether.io/aether/internal/identity/ca/kube"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/inspect"
	sourcekube "aether.io/aether/internal/source/kube"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/programs"
)

const offlineClient = "client " + namespace + "/offline"

// rotationRig is two controller replicas with one proxy each, and a proxy pod that never connects.
type rotationRig struct {
	*rig
	mode     string
	flags    []string // extra flags for replicas that start from now on
	replicas [2]*replica
	roots    *x509.CertPool // verifies the Gateway's last known good certificate
}

func newRotationRig(t *testing.T, mode string) *rotationRig {
	r := &rotationRig{rig: newRig(t), mode: mode, flags: []string{"--discovery-ca-step-deadline=1h", "--discovery-ca-bundle-refresh=1h"}}
	cert, key, roots := pair(t, secureHost)
	r.roots = roots
	r.kubectl(objects, "create", "-f", "-")
	r.kubectl(secureGateway+"---\n"+secret(cert, key), "apply", "-f", "-")
	for i := range r.replicas {
		c := &replica{rig: r.rig, name: fmt.Sprint("controller-", i), stream: r.port(), boot: r.port(), metrics: r.port(), health: r.port(), inspect: r.port()}
		r.replicas[i] = c
		r.addToDiscoveryService(c)
		r.run(c)
	}
	if mode == rotation.ModeExternal {
		r.awaitEvent(rotation.ReasonUnusable, "CA Secret absent and mode=external")
		r.replaceCA()
	}
	r.sharedProxy("offline")
	for i, c := range r.replicas {
		r.sharedProxy(fmt.Sprint("online-", i))
		proxy := r.forProxy(c.stream, c.boot)
		proxy.startProxy(fmt.Sprint("online-", i))
		r.mountTrustBundle(filepath.Join(proxy.dir, "ca.crt"))
	}
	r.eventually("the Gateway's certificate", r.servesCertificate)
	_, otherKey, _ := pair(t, secureHost)
	r.kubectl(secret(cert, otherKey), "apply", "-f", "-")
	r.eventually("the stored last known good Secret", func(ctx context.Context) bool { return r.storedState(ctx, "aether-last-good", "sealed") != "" })
	return r
}

// addToDiscoveryService lets the other replicas find c.
func (r *rig) addToDiscoveryService(c *replica) {
	// Only the address type FQDN admits a loopback address.
	r.kubectl(fmt.Sprintf(`
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %[1]s, namespace: %[2]s, labels: {kubernetes.io/service-name: coxswain-controller-discovery}}
addressType: FQDN
ports: [{name: stream, port: %[3]d}]
endpoints: [{addresses: [%[4]q], targetRef: {kind: Pod, namespace: %[2]s, name: %[1]s}}]
`, c.name, namespace, c.stream, r.address), "create", "-f", "-")
}

// run starts a replica, which keeps its name and ports across restarts.
func (r *rotationRig) run(c *replica) {
	pod := *r.rig
	pod.env = []string{"POD_NAME=" + c.name}
	c.cmd = pod.start(programs.Path(r, controllerProgram), append([]string{
		"--discovery-ca-mode=" + r.mode,
		"--kubeconfig=" + r.server.Kubeconfig, "--release-namespace=" + namespace, "--bind=" + r.address,
		"--discovery-bind=" + r.address, "--discovery-port=" + strconv.Itoa(c.stream), "--discovery-bootstrap-port=" + strconv.Itoa(c.boot),
		"--metrics-bind-address=" + r.at(c.metrics), "--health-probe-bind-address=" + r.at(c.health), "--inspect-port=" + strconv.Itoa(c.inspect),
	}, r.flags...)...)
}

// restart kills replicas that include the leader, and starts them again. It releases the Lease, so that
// the test need not wait for its expiry.
func (r *rotationRig) restart(replicas ...*replica) {
	for _, c := range replicas {
		kill(c.cmd)
	}
	r.kubectl("", "patch", "lease", "-n", namespace, "aether-controller", "--type=merge", "-p", `{"spec":{"holderIdentity":""}}`)
	for _, c := range replicas {
		r.run(c)
	}
}

func kill(cmd *exec.Cmd) {
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
}

// mountTrustBundle copies the trust bundle to a file until the test ends, as a kubelet would.
func (r *rotationRig) mountTrustBundle(path string) {
	var copying sync.WaitGroup
	copying.Go(func() {
		tick := time.NewTicker(200 * time.Millisecond)
		defer tick.Stop()
		for ; r.Context().Err() == nil; <-tick.C {
			now, _ := os.ReadFile(path)
			if text := r.storedState(r.Context(), cakube.BundleName, cakube.BundleKey); text != "" && text != string(now) {
				if err := atomicfile.Write(path, []byte(text), 0o600); err != nil {
					r.Error(err)
				}
			}
		}
	})
	r.Cleanup(copying.Wait)
}

func (r *rotationRig) servesCertificate(ctx context.Context) bool {
	port, _ := strconv.Atoi(r.jsonpath("service", namespace, "default-web-coxswain", "{.spec.ports[?(@.port==443)].targetPort}"))
	return port != 0 && r.secure(ctx, port, r.roots) != 0
}

func (r *rotationRig) replaceCA() {
	made := keypair.Authority(r.T, "external-ca", nil)
	text, err := json.Marshal(corev1.Secret{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"}, ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: cakube.DefaultSecret},
		Data: map[string][]byte{"tls.crt": made.CertPEM(), "tls.key": made.KeyPEM(r.T)},
	})
	if err != nil {
		r.Fatal(err)
	}
	r.kubectl(string(text), "apply", "--server-side", "--force-conflicts", "-f", "-")
}

// request stores a request as aetherctl does.
func (r *rotationRig) request(request ca.Request) {
	store, err := cakube.NewSecret(cakube.SecretConfig{Client: r.server.Config, Namespace: namespace, Name: cakube.DefaultSecret})
	if err != nil {
		r.Fatal(err)
	}
	text, _ := json.Marshal(request)
	if err := store.SetRequest(r.Context(), text); err != nil {
		r.Fatal(err)
	}
}

func (r *rotationRig) begin(from rotation.Status) {
	if r.mode == rotation.ModeExternal {
		r.replaceCA()
	} else {
		r.request(ca.Request{Replace: from.CA.ID})
	}
}

func (c *replica) query(ctx context.Context, path string, into any) bool {
	loopback := *c.rig
	loopback.address = "127.0.0.1"
	return json.Unmarshal([]byte(loopback.page(ctx, c.inspect, path)), into) == nil
}

// await waits until a leader reports the step, and that it waits for exactly the given names.
func (r *rotationRig) await(step ca.Step, notCA string, waitingFor ...string) (leader *replica, s rotation.Status) {
	r.Helper()
	var last string
	r.eventually(fmt.Sprintf("step %s waiting for %q", step, waitingFor), func(ctx context.Context) bool {
		for _, leader = range r.replicas {
			if s = (rotation.Status{}); !leader.leads(ctx) || !leader.query(ctx, inspect.CAPath, &s) {
				continue
			}
			var names []string
			for _, w := range s.WaitingFor {
				names = append(names, w.Kind+" "+w.Name)
			}
			if now := fmt.Sprintf("%s: step %s waits for %q %s", leader.name, s.Step, names, s.Error); now != last {
				last = now
				r.Log(now)
			}
			if s.Step == step && s.CA.ID != "" && s.CA.ID != notCA && slices.Equal(names, waitingFor) {
				return true
			}
		}
		return false
	})
	return leader, s
}

func (r *rotationRig) awaitEvent(reason, text string) {
	r.Helper()
	r.eventually(fmt.Sprintf("Event %s with %q", reason, text), func(ctx context.Context) bool {
		list, err := r.core.Events(namespace).List(ctx, metav1.ListOptions{FieldSelector: "reason=" + reason})
		return err == nil && slices.ContainsFunc(list.Items, func(e corev1.Event) bool { return strings.Contains(e.Message, text) })
	})
}

// awaitOnly waits until the replicas, the published bundle and both proxies use only the CA of s.
func (r *rotationRig) awaitOnly(s rotation.Status) {
	r.Helper()
	want := []string{s.CA.Root}
	for _, c := range r.replicas {
		r.eventually(c.name+" and the proxies use only the new CA", func(ctx context.Context) bool {
			var now rotation.Status
			var proxies []fleet.Proxy
			published, _ := svid.ParseBundle([]byte(r.storedState(ctx, cakube.BundleName, cakube.BundleKey)))
			return c.query(ctx, inspect.CAPath, &now) && slices.Equal(now.Roots, want) && slices.Equal(published.Fingerprints(), want) && c.ready(ctx) &&
				c.query(ctx, inspect.ProxiesPath, &proxies) && len(slices.DeleteFunc(proxies, func(p fleet.Proxy) bool {
				return !p.Connected || p.Status.IssuerKeyID != s.CA.KeyID || !slices.Equal(p.Status.PushedRoots, want)
			})) == 2
		})
	}
}

func TestCARotationSurvivesLeaderKillsAndAnOfflineClient(t *testing.T) {
	newRotationRig(t, rotation.ModeAuto).rotateUnderFaults()
}

// rotateUnderFaults completes a rotation with leader kills and an offline client. It returns the final
// status and the trust bundle ConfigMap of the switch step.
func (r *rotationRig) rotateUnderFaults() (rotation.Status, *corev1.ConfigMap) {
	_, first := r.await(ca.StepIdle, "")
	r.kubectl("", "annotate", "configmap", "-n", namespace, cakube.BundleName, "example.com/note=kept", sourcekube.EpochAnnotation+"=7")
	sealed := r.storedState(r.Context(), "aether-last-good", "sealed")
	r.begin(first)
	if r.mode == rotation.ModeExternal {
		// The previous key has left the Secret, so a restarted replica needs the objects under the new one.
		r.eventually("the last known good objects under the new key", func(ctx context.Context) bool {
			now := r.storedState(ctx, "aether-last-good", "sealed")
			return now != "" && now != sealed
		})
	}
	r.walkWithLeaderKills(first)
	duringSwitch, err := r.core.ConfigMaps(namespace).Get(r.Context(), cakube.BundleName, metav1.GetOptions{})
	if err != nil {
		r.Fatal(err)
	}

	// The last step passes by its deadline, after all replicas have restarted.
	r.flags = []string{"--discovery-ca-step-deadline=1s"}
	r.restart(r.replicas[:]...)
	_, second := r.await(ca.StepIdle, first.CA.ID)
	r.awaitEvent(rotation.ReasonCut, "step switch ended because the step deadline passed")
	r.awaitEvent(rotation.ReasonStep, "step retire")
	r.awaitOnly(second)
	if got := r.jsonpath("configmap", namespace, cakube.BundleName, `{.metadata.annotations.example\.com/note} {.metadata.annotations.config\.aether\.io/epoch}`); got != "kept 7" {
		r.Errorf("the ConfigMap's other annotations are %q after the rotation", got)
	}
	if got := r.jsonpath("secret", namespace, cakube.DefaultSecret, `{.data.next\.crt}{.data.next\.key}`); got != "" {
		r.Error("the Secret still has a next CA")
	}
	r.checkLastKnownGood()
	return second, duringSwitch
}

// checkLastKnownGood fails if a replica could not decrypt the stored Secret, and has therefore dropped it.
func (r *rotationRig) checkLastKnownGood() {
	r.eventually("the last known good certificate", r.servesCertificate)
	if names := r.storedState(r.Context(), "aether-last-good", "objects"); names != "Secret/default/pair\n" {
		r.Errorf("the stored last known good objects are %q", names)
	}
}

// walkWithLeaderKills takes a rotation to the switch step, and kills the leader in each step.
func (r *rotationRig) walkWithLeaderKills(first rotation.Status) {
	var previous rotation.Status
	for _, step := range []ca.Step{ca.StepPrepare, ca.StepSign, ca.StepSwitch} {
		waits := []string{offlineClient}
		if step == ca.StepSign {
			waits = append(waits, "condition kubelet-refresh")
		}
		if step != ca.StepPrepare {
			r.request(ca.Request{Target: previous.CA.ID, Step: step})
			r.awaitEvent(rotation.ReasonCut, fmt.Sprintf("step %s ended because an operator requested the next step, without waiting for: %s", previous.Step, offlineClient))
		}
		leader, before := r.await(step, first.CA.ID, waits...)
		r.awaitEvent(rotation.ReasonStep, "step "+string(step))
		r.restart(leader)
		_, previous = r.await(step, first.CA.ID, waits...)
		if !previous.Since.Equal(before.Since) || len(previous.Roots) != 2 {
			r.Errorf("step %s changed with the leader:\nbefore %+v\nafter  %+v", step, before, previous)
		}
		if step == ca.StepPrepare && r.mode == rotation.ModeExternal && leader.ready(r.Context()) {
			r.Error("a replica without the previous key is ready, although a client lacks the new root")
		}
	}
}
