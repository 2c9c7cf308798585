//go:build cluster

package kubernetes_test

import (
	"context"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/framework/programs"
)

// controllerPod exists because aetherctl finds controllers by listing their pods.
const controllerPod = `
apiVersion: v1
kind: Pod
metadata:
  name: aether-controller-1
  namespace: aether-system
  labels: {app.kubernetes.io/name: aether, app.kubernetes.io/component: controller}
spec: {serviceAccountName: coxswain-shared-proxy, automountServiceAccountToken: false, containers: [{name: c, image: i}]}
`

// withEtcdStopped stops etcd and the API server, calls change with etcd's data directory and restarts them.
func (r *rig) withEtcdStopped(change func(data string)) {
	r.Helper()
	for _, program := range []string{apiserver.APIServer, apiserver.Etcd} {
		if err := r.server.Stop(program); err != nil {
			r.Fatal(err)
		}
	}
	change(filepath.Join(r.server.Dir, "etcd"))
	if err := r.server.StartAll(); err != nil {
		r.Fatal(err)
	}
	if err := r.server.Ready(r.Context()); err != nil {
		r.Fatal(err)
	}
}

// advance raises the API server's resourceVersion by writing to a ConfigMap 2,000 times.
func (r *rig) advance(name string) {
	r.Helper()
	const writes = 2000
	for i := range writes {
		patch := []byte(`{"data":{"n":"` + strconv.Itoa(i) + `"}}`)
		if _, err := r.core.ConfigMaps("default").Patch(r.Context(), name, "application/merge-patch+json", patch, metav1.PatchOptions{}); err != nil {
			r.Fatal(err)
		}
	}
}

// aetherctl returns a function that runs aetherctl against the API server.
func (r *rig) aetherctl() func(args ...string) (string, error) {
	r.Helper()
	program := programs.Path(r, "aetherctl")
	return func(args ...string) (string, error) {
		out, err := exec.CommandContext(r.Context(), program, append(args, "--kubeconfig="+r.server.Kubeconfig)...).CombinedOutput()
		return string(out), err
	}
}

// metric returns the value of an unlabeled controller metric.
func (r *rig) metric(ctx context.Context, port int, name string) string {
	_, after, _ := strings.Cut(r.page(ctx, port, "/metrics"), "\n"+name+" ")
	value, _, _ := strings.Cut(after, "\n")
	return strings.TrimSpace(value)
}
