package check

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/discovery/bootstrap"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/process/inspect"
)

// Fixes have a placeholder for the pod, so that pods with the same problem share one finding.
const (
	describePod = "kubectl --namespace %s describe pod POD"
	readLog     = "read the log: kubectl --namespace %s logs POD --container %s"
)

// forPod fills in the placeholder of a fix.
func forPod(fix, name string) string { return strings.Replace(fix, " POD", " "+name, 1) }

// whyUnready returns why a pod does not work, and the fix. The pod's own report comes before the
// kubelet's, because it is more specific.
func (f *facts) whyUnready(p *pod) (why, fix string) {
	if why, fix = f.whyNotStarted(p); why != "" {
		return why, fix
	}
	fix = fmt.Sprintf(readLog, p.Namespace, remote.SummarizePod(&p.Pod).Container)
	state := "not Ready"
	if h := p.health.value; h != nil && h.State != "" && h.State != health.Ready {
		state = strings.TrimSpace(h.State + " " + h.Reason)
	} else if p.ready {
		state = health.Degraded
	}
	failed := p.failedChecks()
	if len(failed) == 0 {
		if probe := f.event(p, "Unhealthy"); probe != "" {
			state += ": " + probe
		}
		return state, fix
	}
	why = fmt.Sprintf("%s: %s: %s", state, failed[0].Name, failed[0].Reason)
	if h := p.health.value; h != nil && h.Reason != "" && strings.HasPrefix(failed[0].Reason, h.Reason) { // name the reason once
		why = h.State + " " + failed[0].Reason
	}
	if r := f.rejection(p); r != nil && failed[0].Name == health.CheckIdentity {
		why, fix = why+"; the controller rejected its request: "+r.Reason, cmp.Or(r.Fix, fix)
	}
	if p.failed(rulesCheck) != "" {
		fix = "make the node meet the requirements in docs/reference/mesh-node.md, or move its managed pods and " + disableAgent
	}
	return why, fix
}

// whyNotStarted returns the scheduler's or the kubelet's reason why a container does not run, or "".
func (f *facts) whyNotStarted(p *pod) (why, fix string) {
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
			return c.Reason + ": " + c.Message, "add node capacity, or change the pod's resources, nodeSelector, affinity or tolerations"
		}
	}
	for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
		if why, fix = whyStopped(p, c); why != "" {
			return why, fix
		}
	}
	if p.running {
		return "", ""
	}
	why = cmp.Or(f.event(p, "FailedMount", "FailedCreatePodSandBox", "NetworkNotReady"), "has not started yet")
	return why, fmt.Sprintf(describePod, p.Namespace)
}

func whyStopped(p *pod, c corev1.ContainerStatus) (why, fix string) {
	exit, waiting := cmp.Or(c.State.Terminated, c.LastTerminationState.Terminated), c.State.Waiting
	switch {
	case c.State.Running != nil, c.State.Terminated != nil && c.State.Terminated.ExitCode == 0:
	case waiting != nil && strings.Contains(waiting.Reason, "Image"): // such as ErrImagePull and ImagePullBackOff
		return fmt.Sprintf("container %s cannot pull image %s (%s)", c.Name, c.Image, waiting.Reason),
			"set the Helm values images.* and imagePullSecrets to an image that the nodes can pull"
	case exit != nil && exit.Reason == "OOMKilled":
		return "container " + c.Name + " was OOMKilled", "raise the container's memory limit"
	case exit != nil:
		return fmt.Sprintf("container %s exited with status %d", c.Name, exit.ExitCode), fmt.Sprintf(readLog, p.Namespace, c.Name) + " --previous"
	case waiting != nil && waiting.Message != "":
		return fmt.Sprintf("container %s: %s: %s", c.Name, waiting.Reason, waiting.Message), fmt.Sprintf(describePod, p.Namespace)
	}
	return "", ""
}

// failed returns the reason of one of the pod's own checks, or "" if it has not failed.
func (p *pod) failed(check string) string {
	for _, c := range p.failedChecks() {
		if c.Name == check {
			return c.Reason
		}
	}
	return ""
}

// rejection returns a pod's latest SVID request if a controller rejected it, and otherwise nil. A request
// with an invalid token is matched by its source address, or by the pod that the token claims.
func (f *facts) rejection(p *pod) *inspect.Issuance {
	var latest *inspect.Issuance
	for _, view := range f.views() {
		for n, r := range view.identity.Issued {
			host, _, _ := net.SplitHostPort(r.Addr)
			same := r.PodUID == string(p.UID) || r.PodUID == "" && (cmp.Or(r.Pod, r.ClaimedPod) == p.Name || host != "" && host == p.Status.PodIP)
			if same && (latest == nil || r.At.After(latest.At)) {
				latest = &view.identity.Issued[n]
			}
		}
	}
	if latest == nil || latest.Result == string(bootstrap.Issued) {
		return nil
	}
	return latest
}

// views returns the pages of the controller replicas that answered.
func (f *facts) views() []*controllerView {
	var out []*controllerView
	for _, p := range f.controllers {
		if p.view != nil {
			out = append(out, p.view)
		}
	}
	return out
}

// clientsKnown records in v the client pods that could not be listed or queried.
func (f *facts) clientsKnown(v *verdict) {
	v.known(f.clients.err)
	for _, p := range f.clients.value {
		v.known(p.health.err)
	}
}

func replicas(d *appsv1.Deployment) int {
	if d.Spec.Replicas == nil {
		return 1
	}
	return int(*d.Spec.Replicas)
}

// checkCreation reports a Deployment that cannot create its pods, for example because of a quota or an
// admission policy.
func checkCreation(d *appsv1.Deployment, pods int, result Result, v *verdict) {
	name := "Deployment " + d.Namespace + "/" + d.Name
	for _, c := range d.Status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
			v.add(result, "cannot create pods: %s", c.Message).about(name).fix("change the quota or admission policy that the message names, or create the missing object")
			return
		}
	}
	if pods == 0 && replicas(d) > 0 {
		v.add(result, "has no pods").about(name).fix("kubectl --namespace %s describe deployment/%s", d.Namespace, d.Name)
	}
}
