package workload

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"
)

// TrustConfigMap holds the discovery channel's root certificates. It should exist before a proxy pod
// starts, or the pod must wait for the kubelet's next volume sync.
const TrustConfigMap = "coxswain-discovery-trust"

// Container names and flags that the Helm chart's pod template must use.
const (
	proxyContainer = "aether-proxy"
	envoyContainer = "envoy"
	sharedScope    = "--scope=shared"

	scopeFlag        = "--scope="
	drainDelayFlag   = "--drain-delay="
	drainTimeoutFlag = "--drain-timeout="
	waitFlag         = "--timeout=" // flag of the preStop command, which starts the drain and waits for it
	envoyDrainFlag   = "--drain-time-s"

	defaultDrainDelay = 5 * time.Second
)

// Optional annotations of the template, for settings that a pod has no field for.
const (
	minReadyAnnotation = "config.aether.io/min-ready-seconds"
	workersAnnotation  = "config.aether.io/workers-from-cpu"
)

// ErrTemplate is returned for a template that dedicated proxies cannot use.
var ErrTemplate = errors.New("invalid proxy pod template")

// Template is the validated pod template of the shared proxies.
type Template struct {
	template corev1.PodTemplateSpec
	delay    time.Duration // time between a drain request and the start of draining

	minReadySeconds int32
	workers         int  // Envoy's workers in the template; 0 if Envoy decides
	workersFromCPU  bool // a Gateway's CPU resources determine its workers
}

// ParseTemplate parses a PodTemplateSpec in YAML. It must have a container named envoy and a sidecar
// init container named aether-proxy with the argument --scope=shared. Its volumes must be available in
// every namespace.
func ParseTemplate(text []byte) (*Template, error) {
	t := &Template{delay: defaultDrainDelay}
	if err := yaml.UnmarshalStrict(text, &t.template); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTemplate, err)
	}
	spec := &t.template.Spec
	proxy, envoy := named(spec.InitContainers, proxyContainer), named(spec.Containers, envoyContainer)
	switch {
	case proxy == nil:
		return nil, fmt.Errorf("%w: spec.initContainers: there is no %s", ErrTemplate, proxyContainer)
	case envoy == nil:
		return nil, fmt.Errorf("%w: spec.containers: there is no %s", ErrTemplate, envoyContainer)
	case ptr.Deref(proxy.RestartPolicy, "") != corev1.ContainerRestartPolicyAlways:
		return nil, fmt.Errorf("%w: spec.initContainers: %s must have restartPolicy Always", ErrTemplate, proxyContainer)
	case ptr.Deref(spec.AutomountServiceAccountToken, true):
		return nil, fmt.Errorf("%w: spec.automountServiceAccountToken must be false", ErrTemplate)
	case count(proxy.Args, sharedScope) != 1:
		return nil, fmt.Errorf("%w: the args of %s have %s %d times, want once", ErrTemplate, proxyContainer, sharedScope, count(proxy.Args, sharedScope))
	}
	for i := range spec.Volumes {
		if v := &spec.Volumes[i]; !portable(v) {
			return nil, fmt.Errorf("%w: spec.volumes: %s is not available in every namespace", ErrTemplate, v.Name)
		}
	}
	for _, arg := range proxy.Args {
		if value, is := strings.CutPrefix(arg, drainDelayFlag); is {
			delay, err := time.ParseDuration(value)
			if err != nil {
				return nil, fmt.Errorf("%w: %s: %w", ErrTemplate, arg, err)
			}
			t.delay = delay
		}
	}
	if err := errors.Join(t.takeSettings(), t.readWorkers(envoy)); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTemplate, err)
	}
	return t, nil
}

// takeSettings parses the settings in the template's annotations and removes them.
func (t *Template) takeSettings() error {
	annotations := t.template.Annotations
	seconds, err := strconv.ParseUint(cmp.Or(annotations[minReadyAnnotation], "0"), 10, 16)
	if err != nil {
		return fmt.Errorf("annotation %s: %w", minReadyAnnotation, err)
	}
	t.minReadySeconds = int32(seconds)
	if t.workersFromCPU, err = strconv.ParseBool(cmp.Or(annotations[workersAnnotation], "false")); err != nil {
		return fmt.Errorf("annotation %s: %w", workersAnnotation, err)
	}
	delete(annotations, minReadyAnnotation)
	delete(annotations, workersAnnotation)
	return nil
}

// portable reports whether a volume is the same in every namespace.
func portable(v *corev1.Volume) bool {
	if v.Projected != nil {
		return !slices.ContainsFunc(v.Projected.Sources, func(s corev1.VolumeProjection) bool {
			return s.Secret != nil || s.ConfigMap != nil && s.ConfigMap.Name != TrustConfigMap
		})
	}
	return v.EmptyDir != nil || v.DownwardAPI != nil || v.CSI != nil && v.CSI.NodePublishSecretRef == nil ||
		v.ConfigMap != nil && v.ConfigMap.Name == TrustConfigMap
}

func named(list []corev1.Container, name string) *corev1.Container {
	for i := range list {
		if list[i].Name == name {
			return &list[i]
		}
	}
	return nil
}

func count(list []string, what string) int {
	n := 0
	for _, s := range list {
		if s == what {
			n++
		}
	}
	return n
}
