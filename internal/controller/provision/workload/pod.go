package workload

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

const (
	componentLabel = "app.kubernetes.io/component"
	component      = "dedicated-proxy"

	// drainMargin is the time a pod gets to exit after draining.
	drainMargin = 15 * time.Second
	waitMargin  = 5 * time.Second
)

// AllPods is the label selector for the pods of all dedicated Gateways.
const AllPods = componentLabel + "=" + component + "," + infra.ManagedByLabel + "=" + infra.FieldManager

// Selector returns the labels that select a Gateway's dedicated proxies. The component label excludes
// shared proxies in the same namespace.
func Selector(gw key.Name, class string) map[string]string {
	return map[string]string{
		componentLabel:                     component,
		gatewayv1.GatewayNameLabelKey:      infra.Label(gw.Name),
		gatewayv1.GatewayClassNameLabelKey: infra.Label(class),
	}
}

// For returns the pod template for a dedicated Gateway. In merged fields, such as labels, the
// precedence is: this package, the template, GatewayParameters, spec.infrastructure. In other fields,
// GatewayParameters replace the template's value.
func (t *Template) For(f infra.Spec) corev1.PodTemplateSpec {
	out := *t.template.DeepCopy()
	selector := Selector(f.Gateway, f.Class)
	own := maps.Clone(selector)
	own[infra.ManagedByLabel] = infra.FieldManager
	in := f.Proxies.Pod
	out.Labels = merge(own, out.Labels, infra.FilterMetadata(in.Labels, infra.CheckLabel), infra.FilterMetadata(f.Labels, infra.CheckLabel))
	out.Annotations = merge(
		map[string]string{infra.GatewayAnnotation: f.Gateway.String()}, out.Annotations,
		infra.FilterMetadata(in.Annotations, infra.CheckAnnotation), infra.FilterMetadata(f.Annotations, infra.CheckAnnotation),
	)
	out.Spec.ServiceAccountName = infra.ServiceAccountName(f.Gateway, f.Class)
	out.Spec.DeprecatedServiceAccount = ""
	setScheduling(&out.Spec, in, selector)
	proxy, envoy := named(out.Spec.InitContainers, proxyContainer), named(out.Spec.Containers, envoyContainer)
	if r := in.Resources; r != nil {
		envoy.Resources = corev1.ResourceRequirements{Requests: maps.Clone(r.Requests), Limits: maps.Clone(r.Limits)}
		if t.workersFromCPU {
			setEnvoyFlag(envoy, envoyWorkersFlag, workersFor(envoy.Resources))
		}
	}
	for _, c := range []*corev1.Container{proxy, envoy} {
		c.Env = append(c.Env, extraEnv(c.Env, in)...)
	}
	for i, arg := range proxy.Args {
		if arg == sharedScope {
			proxy.Args[i] = scopeFlag + f.Gateway.String()
		}
	}
	t.drain(&out.Spec, proxy, envoy, time.Duration(f.Proxies.DrainSeconds)*time.Second)
	return out
}

// setScheduling applies the scheduling parameters. It also points the template's affinity and spread
// selectors at the dedicated pods instead of the shared ones.
func setScheduling(spec *corev1.PodSpec, in configv1.PodTemplate, selector map[string]string) {
	these := &metav1.LabelSelector{MatchLabels: selector}
	for i := range spec.TopologySpreadConstraints {
		spec.TopologySpreadConstraints[i].LabelSelector = these
	}
	if a := spec.Affinity; a != nil && in.Affinity == nil {
		for _, terms := range [][]corev1.PodAffinityTerm{required(a.PodAffinity), requiredAnti(a.PodAntiAffinity)} {
			for i := range terms {
				terms[i].LabelSelector = these
			}
		}
		for _, terms := range [][]corev1.WeightedPodAffinityTerm{preferred(a.PodAffinity), preferredAnti(a.PodAntiAffinity)} {
			for i := range terms {
				terms[i].PodAffinityTerm.LabelSelector = these
			}
		}
	}
	if in.NodeSelector != nil {
		spec.NodeSelector = in.NodeSelector
	}
	spec.NodeSelector = merge(map[string]string{corev1.LabelOSStable: string(corev1.Linux)}, spec.NodeSelector)
	if in.Tolerations != nil {
		spec.Tolerations = slices.Clone(in.Tolerations)
	}
	if in.Affinity != nil {
		spec.Affinity = in.Affinity.DeepCopy()
	}
	if in.TopologySpreadConstraints != nil {
		spec.TopologySpreadConstraints = nil
		for _, c := range in.TopologySpreadConstraints {
			c = *c.DeepCopy()
			if c.LabelSelector == nil {
				c.LabelSelector = these
			}
			spec.TopologySpreadConstraints = append(spec.TopologySpreadConstraints, c)
		}
	}
	if len(spec.TopologySpreadConstraints) == 0 { // default to spreading across nodes
		spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{
			MaxSkew: 1, TopologyKey: corev1.LabelHostname, WhenUnsatisfiable: corev1.ScheduleAnyway, LabelSelector: these,
		}}
	}
	if in.PriorityClassName != nil {
		spec.PriorityClassName, spec.Priority = *in.PriorityClassName, nil
	}
}

func required(a *corev1.PodAffinity) []corev1.PodAffinityTerm {
	if a == nil {
		return nil
	}
	return a.RequiredDuringSchedulingIgnoredDuringExecution
}

func requiredAnti(a *corev1.PodAntiAffinity) []corev1.PodAffinityTerm {
	if a == nil {
		return nil
	}
	return a.RequiredDuringSchedulingIgnoredDuringExecution
}

func preferred(a *corev1.PodAffinity) []corev1.WeightedPodAffinityTerm {
	if a == nil {
		return nil
	}
	return a.PreferredDuringSchedulingIgnoredDuringExecution
}

func preferredAnti(a *corev1.PodAntiAffinity) []corev1.WeightedPodAffinityTerm {
	if a == nil {
		return nil
	}
	return a.PreferredDuringSchedulingIgnoredDuringExecution
}

// extraEnv returns the requested environment variables that the template does not already set.
func extraEnv(has []corev1.EnvVar, in configv1.PodTemplate) []corev1.EnvVar {
	var out []corev1.EnvVar
	for _, e := range in.Env {
		if !slices.ContainsFunc(has, func(h corev1.EnvVar) bool { return h.Name == e.Name }) {
			// Escape $(VAR) references, which would expand to this container's own variables.
			out = append(out, corev1.EnvVar{Name: e.Name, Value: strings.ReplaceAll(e.Value, "$(", "$$(")})
		}
	}
	return out
}

// drain gives connections the requested time to finish. It sets the matching timeouts of aether-proxy
// (which include the drain delay), the preStop hook, Envoy and the kubelet.
func (t *Template) drain(spec *corev1.PodSpec, proxy, envoy *corev1.Container, timeout time.Duration) {
	timeout = max(timeout, time.Second)
	whole := t.delay + timeout
	proxy.Args = setFlag(proxy.Args, drainTimeoutFlag, whole.String(), true)
	for _, c := range []*corev1.Container{proxy, envoy} {
		if l := c.Lifecycle; l != nil && l.PreStop != nil && l.PreStop.Exec != nil {
			l.PreStop.Exec.Command = setFlag(l.PreStop.Exec.Command, waitFlag, (whole + waitMargin).String(), false)
		}
	}
	setEnvoyFlag(envoy, envoyDrainFlag, int64(timeout/time.Second))
	spec.TerminationGracePeriodSeconds = new(int64((whole + drainMargin + time.Second - 1) / time.Second))
}

// setEnvoyFlag replaces or adds a numeric flag of Envoy.
func setEnvoyFlag(envoy *corev1.Container, flag string, n int64) {
	value := strconv.FormatInt(n, 10)
	if !setPair(envoy.Command, flag, value) && !setPair(envoy.Args, flag, value) {
		envoy.Args = append(envoy.Args, flag, value)
	}
}

// setFlag replaces every value of flag, which must end in "=". If the flag is absent and add is true,
// it is appended.
func setFlag(list []string, flag, value string, add bool) []string {
	for i, arg := range list {
		if strings.HasPrefix(arg, flag) {
			list[i] = flag + value
			add = false
		}
	}
	if add {
		list = append(list, flag+value)
	}
	return list
}

// setPair replaces the value in "flag value" or "flag=value", and reports whether it found the flag.
func setPair(list []string, flag, value string) bool {
	for i, arg := range list {
		switch {
		case arg == flag && i+1 < len(list):
			list[i+1] = value
			return true
		case strings.HasPrefix(arg, flag+"="):
			list[i] = fmt.Sprintf("%s=%s", flag, value)
			return true
		}
	}
	return false
}

// merge combines maps. Earlier maps take precedence.
func merge(list ...map[string]string) map[string]string {
	out := map[string]string{}
	for _, m := range slices.Backward(list) {
		maps.Copy(out, m)
	}
	return out
}
