package rig

import (
	"context"
	"fmt"
	"net"
	"os"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/test/cluster"
	clusterprocess "aether.io/aether/test/cluster/process"
)

const (
	// metricsPort is the controller pod's metrics port.
	metricsPort = "8080"
	// cleanupTimeout limits the wait for the benchmark's namespace to be deleted.
	cleanupTimeout = 5 * time.Minute
)

// Attach uses the test cluster in dir, which must have Aether installed and be otherwise idle. It must
// run on this host, because the Rig reads its audit log and /proc. Close deletes the benchmark's
// objects.
func Attach(ctx context.Context, dir string) (*Rig, error) {
	c, err := cluster.In(dir)
	if err != nil {
		return nil, err
	}
	config, err := clientcmd.BuildConfigFromFlags("", c.Kubeconfig())
	if err != nil {
		return nil, err
	}
	config.QPS = -1
	r := &Rig{AuditLog: c.AuditLog(), User: "system:serviceaccount:" + release + ":" + controller}
	if err := r.join(ctx, config); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

func (r *Rig) join(ctx context.Context, config *rest.Config) error {
	if err := r.attach(config); err != nil {
		return err
	}
	if err := r.namespace(ctx, Namespace); err != nil {
		return err
	}
	r.stop = append(r.stop, r.deleteNamespace)
	pods, err := r.API.Core.Pods(release).List(ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/component=controller"})
	if err != nil {
		return err
	}
	if len(pods.Items) != 1 {
		return fmt.Errorf("namespace %s has %d controller pods, want 1: install Aether with controller.replicas=1", release, len(pods.Items))
	}
	pod := pods.Items[0]
	if len(pod.Status.ContainerStatuses) != 1 {
		return fmt.Errorf("pod %s has %d containers, want 1", pod.Name, len(pod.Status.ContainerStatuses))
	}
	pid, err := clusterprocess.InContainer(pod.Status.ContainerStatuses[0].ContainerID, controller)
	r.controller = process{pid: pid, metrics: net.JoinHostPort(pod.Status.PodIP, metricsPort)}
	return err
}

// deleteNamespace deletes the benchmark's namespace and waits, so that the next benchmark starts clean.
func (r *Rig) deleteNamespace() {
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout) // clean up even if the benchmark was canceled
	defer cancel()
	err := r.API.Core.Namespaces().Delete(ctx, Namespace, metav1.DeleteOptions{})
	if err == nil {
		err = await(ctx, "namespace "+Namespace+" is gone", func(ctx context.Context) bool {
			_, err := r.API.Core.Namespaces().Get(ctx, Namespace, metav1.GetOptions{})
			return apierrors.IsNotFound(err)
		})
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench: cleanup failed:", err)
	}
}
