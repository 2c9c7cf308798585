package envoygateway

import (
	"cmp"
	"fmt"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	configv1 "aether.io/aether/api/config/v1"
)

type workload struct {
	Replicas  *int64 `json:"replicas"`
	Container struct {
		Resources *configv1.PodResources `json:"resources"`
		Env       []configv1.EnvVar      `json:"env"`
		Mounts    []volumeMount          `json:"volumeMounts"`

		Image           raw `json:"image" differs:"the chart sets the Envoy image of all proxies"`
		ImageRepository raw `json:"imageRepository" differs:"the chart sets the Envoy image of all proxies"`
		SecurityContext raw `json:"securityContext" differs:"proxies have the chart's security context"`
	} `json:"container"`
	Pod struct {
		configv1.PodTemplate `json:",inline"`

		Volumes []volume `json:"volumes"`

		SecurityContext  raw `json:"securityContext" differs:"proxies have the chart's security context"`
		ImagePullSecrets raw `json:"imagePullSecrets" differs:"the chart sets the pull secrets of all proxies"`
	} `json:"pod"`
	Patch    patch `json:"patch"`
	Strategy raw   `json:"strategy" differs:"Aether chooses the update strategy"`
	Name     raw   `json:"name" differs:"Aether names the Deployment after the Gateway and its class"`
}

type workloadPatch struct {
	Spec struct {
		Template struct {
			Metadata struct {
				Labels      map[string]string `json:"labels"`
				Annotations map[string]string `json:"annotations"`
			} `json:"metadata"`
			Spec struct {
				Containers []struct {
					Name            string                 `json:"name"`
					Resources       *configv1.PodResources `json:"resources"`
					Image           raw                    `json:"image" differs:"the chart sets the images of all proxies"`
					SecurityContext raw                    `json:"securityContext" differs:"proxies have the chart's security context"`
				} `json:"containers"`
				PriorityClassName *string `json:"priorityClassName"`
				SecurityContext   raw     `json:"securityContext" differs:"proxies have the chart's security context"`
				GracePeriod       raw     `json:"terminationGracePeriodSeconds" ignored:"Aether derives the grace period from drainSeconds"`
			} `json:"spec"`
		} `json:"template"`
	} `json:"spec"`
}

type autoscaler struct {
	MinReplicas *int32                     `json:"minReplicas"`
	MaxReplicas *int32                     `json:"maxReplicas"`
	Metrics     []autoscalingv2.MetricSpec `json:"metrics"`
	Behavior    raw                        `json:"behavior" differs:"Aether has no setting for the speed of scaling"`
	Name        raw                        `json:"name" ignored:"Aether names the autoscaler after the Gateway and its class"`
}

func (g *gateway) dedicated(e effective, spec proxySpec, owner labels.Set) *configv1.DedicatedProxies {
	in := spec.Provider.Kubernetes
	w, field := in.Deployment, kubernetesField+"envoyDeployment"
	if in.DaemonSet != nil {
		w, field = *in.DaemonSet, kubernetesField+"envoyDaemonSet"
		e.Differs(field, "becomes a Deployment, so not every node has a proxy; set dedicated.replicas")
	}
	e.dropVolumes(field, w, spec.Modules)
	pod := w.Pod.PodTemplate
	pod.Resources = w.Container.Resources
	pod.Env = e.dropModuleEnv(field, w.Container.Env)
	if w.Patch.Value != nil {
		e.patchPod(field+".patch.value", w.Patch.Value, &pod)
	}
	selectors := g.podSelectors(e, field+".pod", owner, pod.Labels)
	dropped := drop(pod.Labels, isReservedLabel)
	if dropped != "" {
		e.Differs(field, "the pods lack the labels %s, which Aether reserves", dropped)
	}
	selectors.convert(&pod)
	out := configv1.DedicatedProxies{PodTemplate: unlessZero(pod)}
	if in.Autoscaler == nil {
		out.Replicas = e.count(field+".replicas", w.Replicas, bounds{1, 1000})
	} else {
		out.Autoscaling = e.autoscaling(in.Autoscaler)
	}
	return unlessZero(out)
}

func (s *source) patchPod(field string, value raw, pod *configv1.PodTemplate) {
	var p workloadPatch
	s.DecodeAt(field, value, &p)
	template := p.Spec.Template
	pod.Labels = labels.Merge(pod.Labels, template.Metadata.Labels)
	pod.Annotations = labels.Merge(pod.Annotations, template.Metadata.Annotations)
	pod.PriorityClassName = cmp.Or(template.Spec.PriorityClassName, pod.PriorityClassName)
	for _, container := range template.Spec.Containers {
		switch {
		case container.Name == "shutdown-manager":
		case container.Name != "envoy":
			s.Unsupported(field, "a proxy's pod cannot have the container %s", container.Name)
		case pod.Resources == nil:
			pod.Resources = container.Resources
		case container.Resources != nil:
			s.Differs(field, "the result has only container.resources; add the resources of the patch to dedicated.podTemplate")
		}
	}
}

func (s *source) autoscaling(in *autoscaler) *configv1.Autoscaling {
	out := &configv1.Autoscaling{MinReplicas: cmp.Or(in.MinReplicas, new(int32(1))), MaxReplicas: in.MaxReplicas, TargetCPUUtilizationPercentage: new(int32(80))}
	for i, m := range in.Metrics {
		if m.Resource != nil && m.Resource.Name == corev1.ResourceCPU && m.Resource.Target.AverageUtilization != nil {
			out.TargetCPUUtilizationPercentage = m.Resource.Target.AverageUtilization
		} else {
			s.Differs(fmt.Sprintf("%senvoyHpa.metrics[%d]", kubernetesField, i), "Aether scales only by CPU utilization")
		}
	}
	return out
}
