package remote

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// ErrNoController means that no controller replica is running.
var ErrNoController = errors.New("no controller is available")

// terminating is the State of a pod that is being deleted.
const terminating = "Terminating"

// Pod is one pod of the installation.
type Pod struct {
	Namespace, Name string
	Node            string
	Ready           bool
	Running         bool   // the first container is running, so the pod may answer queries
	State           string // such as Ready, Pending, CrashLoopBackOff or Terminating
	Restarts        int    // summed over all containers
	Container       string // the container to suggest for "kubectl logs"
}

// SummarizePod converts a Kubernetes pod. Init containers count first, because aether-proxy runs as a
// native sidecar.
func SummarizePod(p *corev1.Pod) Pod {
	out := Pod{Namespace: p.Namespace, Name: p.Name, Node: p.Spec.NodeName, State: string(p.Status.Phase)}
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue {
			out.Ready, out.State = true, "Ready"
		}
	}
	containers := slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses)
	for _, c := range containers {
		out.Restarts += int(c.RestartCount)
		if !out.Ready && c.State.Waiting != nil && c.State.Waiting.Reason != "" {
			out.State = c.State.Waiting.Reason
		}
	}
	if len(containers) > 0 {
		out.Container, out.Running = containers[0].Name, containers[0].State.Running != nil
	}
	if !out.Ready && out.Running && out.State == string(corev1.PodRunning) {
		out.State = "not Ready"
	}
	if p.DeletionTimestamp != nil {
		out.State, out.Ready = terminating, false
	}
	return out
}

// choose picks the replica to query: the Lease holder, else a ready replica, else a running one.
func choose(all []Pod, holder, place string) (Pod, error) {
	slices.SortFunc(all, func(a, b Pod) int { return strings.Compare(a.Name, b.Name) })
	for _, fits := range []func(Pod) bool{
		func(p Pod) bool { return p.Name == holder && p.Running },
		func(p Pod) bool { return p.Ready },
		func(p Pod) bool { return p.Running }, // it can report why it is not ready
	} {
		if n := slices.IndexFunc(all, fits); n >= 0 {
			return all[n], nil
		}
	}
	if len(all) == 0 {
		return Pod{}, fmt.Errorf("%w: found no controller pods in %s; check --release-namespace and --context", ErrNoController, place)
	}
	var states []string
	for _, p := range all {
		states = append(states, fmt.Sprintf("%s is %s", p.Name, p.State))
	}
	return Pod{}, fmt.Errorf("%w: in %s %s; see kubectl logs --namespace %s %s", ErrNoController, place, strings.Join(states, ", "), all[0].Namespace, all[0].Name)
}
