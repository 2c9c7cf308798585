package rig

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/test/cluster"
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
		return fmt.Errorf("namespace %s has %d controller pods, want 1", release, len(pods.Items))
	}
	pod := pods.Items[0]
	if len(pod.Status.ContainerStatuses) != 1 {
		return fmt.Errorf("pod %s has %d containers, want 1", pod.Name, len(pod.Status.ContainerStatuses))
	}
	_, container, _ := strings.Cut(pod.Status.ContainerStatuses[0].ContainerID, "://")
	pid, err := processIn(container, controller)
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

// processIn returns the host PID of program in the given container.
func processIn(container, program string) (pid int, err error) {
	groups, err := filepath.Glob("/proc/[0-9]*/cgroup")
	if err != nil {
		return 0, err
	}
	for _, file := range groups {
		dir := filepath.Dir(file)
		group, err1 := os.ReadFile(file)
		command, err2 := os.ReadFile(filepath.Join(dir, "cmdline"))
		if err1 != nil || err2 != nil { // the process has exited
			continue
		}
		name, _, _ := bytes.Cut(command, []byte{0})
		if container != "" && strings.Contains(string(group), container) && filepath.Base(string(name)) == program {
			return strconv.Atoi(filepath.Base(dir))
		}
	}
	return 0, fmt.Errorf("process %s of container %q not found on this host", program, container)
}
