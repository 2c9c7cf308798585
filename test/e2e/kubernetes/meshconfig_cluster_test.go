//go:build cluster

package kubernetes_test

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	benchrig "aether.io/aether/test/bench/rig"
	"aether.io/aether/test/framework/wait"
)

const meshConfig = `
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: default, namespace: %s}
spec: {proxy: {accessLogSuccessSampleRate: %d}}
`

// applied is a JSONPath template that summarizes a MeshConfig's status on one line.
const applied = `{.status.observedGeneration} {.status.conditions[?(@.type=="Applied")].status} ` +
	`{.status.conditions[?(@.type=="Applied")].reason} {.status.conditions[?(@.type=="Applied")].observedGeneration} ` +
	`{.status.effective.proxy.accessLogSuccessSampleRate.value} {.status.effective.proxy.accessLogSuccessSampleRate.from} ` +
	`{.status.proxies.applied}/{.status.proxies.total}{range .status.proxies.laggards[*]} {.name}:{.generation}:{.reason}{end}`

func TestMeshConfigIsAppliedAfterProxiesAcknowledge(t *testing.T) {
	r := system(t)
	kubectl := func(input string, args ...string) string {
		t.Helper()
		out, err := r.Kubectl(t.Context(), input, args...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	waitForStatus := func(namespace, want string) {
		t.Helper()
		wait.ForContext(t, "the status of the MeshConfig in "+namespace, func(ctx context.Context) error {
			got, err := r.Kubectl(ctx, "", "get", "meshconfig", "default", "-n", namespace, "-o", "jsonpath="+applied)
			return wait.Expect(err == nil && got == want, "got %q (%v), want %q", got, err, want)
		}, wait.Timeout(waitTimeout), wait.Dump(func() string { return kubectl("", "get", "meshconfig", "-A", "-o", "yaml") }))
	}
	if err := r.API.Create(t.Context(), &gatewayv1.Gateway{ObjectMeta: metav1.ObjectMeta{Namespace: benchrig.Namespace, Name: "web"}, Spec: gatewayv1.GatewaySpec{
		GatewayClassName: "coxswain", Listeners: []gatewayv1.Listener{{Name: "http", Port: 80, Protocol: gatewayv1.HTTPProtocolType}},
	}}); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Reach(t.Context(), "web"); err != nil {
		t.Fatal(err)
	}
	updates := func() string {
		t.Helper()
		stats, err := r.Envoy(t.Context(), "/stats?filter=^listener_manager.listener_(added|modified|removed)$")
		if err != nil {
			t.Fatal(err)
		}
		return stats
	}
	before := updates()

	kubectl(fmt.Sprintf(meshConfig, namespace, 10), "apply", "-f", "-")
	waitForStatus(namespace, "1 True Applied 1 10 "+namespace+"/default 1/1")

	// Applied becomes True only after Envoy acknowledges the change.
	if err := r.Signal("envoy", syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	kubectl(fmt.Sprintf(meshConfig, namespace, 20), "apply", "-f", "-")
	waitForStatus(namespace, "2 False Progressing 2 20 "+namespace+"/default 0/1 proxy-1:1:NotAcknowledged")
	if err := r.Signal("envoy", syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	waitForStatus(namespace, "2 True Applied 2 20 "+namespace+"/default 1/1")
	if columns := strings.Fields(kubectl("", "get", "mc", "default", "-n", namespace, "--no-headers")); len(columns) < 4 || columns[1] != "1" && columns[2] != "1" {
		t.Errorf("kubectl's columns: %q", columns)
	}

	// A running proxy pod counts toward the total until it is deleted, even if it never connects.
	ghost := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "ghost", Labels: map[string]string{"app.kubernetes.io/component": "shared-proxy"}},
		Spec:       corev1.PodSpec{ServiceAccountName: "coxswain-shared-proxy", AutomountServiceAccountToken: new(bool), Containers: []corev1.Container{{Name: "c", Image: "i"}}},
	}
	ghost, err := r.API.Core.Pods(namespace).Create(t.Context(), ghost, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	ghost.Status.Phase = corev1.PodRunning
	if _, err := r.API.Core.Pods(namespace).UpdateStatus(t.Context(), ghost, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	waitForStatus(namespace, "2 False Progressing 2 20 "+namespace+"/default 1/2 ghost:0:Disconnected")
	if err := r.API.Core.Pods(namespace).Delete(t.Context(), "ghost", metav1.DeleteOptions{GracePeriodSeconds: new(int64)}); err != nil {
		t.Fatal(err)
	}
	waitForStatus(namespace, "2 True Applied 2 20 "+namespace+"/default 1/1")

	// A namespace's MeshConfig overrides the release's until it is deleted. Neither change requires a
	// listener update.
	kubectl(fmt.Sprintf(meshConfig, benchrig.Namespace, 30), "apply", "-f", "-")
	waitForStatus(benchrig.Namespace, "1 True Applied 1 30 "+benchrig.Namespace+"/default 1/1")
	runtime, err := r.Envoy(t.Context(), "/runtime")
	if err != nil {
		t.Fatal(err)
	}
	if !regexp.MustCompile(`"final_value": "30(\\.0*)?"`).MatchString(runtime) {
		t.Errorf("Envoy's runtime does not have the rate of 30:\n%s", runtime)
	}
	if after := updates(); after != before || !strings.Contains(after, "listener_manager") {
		t.Errorf("listeners were updated: %s became %s", before, after)
	}

	// An invalid value is rejected and the previous configuration stays in effect.
	if _, err := r.Kubectl(t.Context(), fmt.Sprintf(meshConfig, namespace, 200), "apply", "-f", "-"); err == nil || !strings.Contains(err.Error(), "accessLogSuccessSampleRate") {
		t.Errorf("a rate of 200 percent: %v", err)
	}
	kubectl("", "delete", "meshconfig", "default", "-n", benchrig.Namespace)
	waitForStatus(namespace, "2 True Applied 2 20 "+namespace+"/default 1/1")

	// A MeshConfig in a namespace without Gateways affects no proxies.
	kubectl(fmt.Sprintf(meshConfig, "kube-public", 40), "apply", "-f", "-")
	waitForStatus("kube-public", "1 True Applied 1 40 kube-public/default 0/0")
}
