package foreign

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

const (
	injectionLabel   = "istio-injection"         // on namespaces
	injectLabel      = "sidecar.istio.io/inject" // on pods, also as an annotation
	revisionLabel    = "istio.io/rev"
	dataplaneLabel   = "istio.io/dataplane-mode"
	tlsModeLabel     = "security.istio.io/tlsMode"
	statusAnnotation = "sidecar.istio.io/status"
)

// LinkerdInjectAnnotation turns Linkerd's sidecar on or off for a pod or a namespace.
const LinkerdInjectAnnotation = "linkerd.io/inject"

// IstioMode says which proxy of Istio serves a pod.
type IstioMode uint8

// Values of IstioMode.
const (
	IstioUnknown IstioMode = iota // No label enrolls the pod, but injection can be manual or the mesh's default.
	IstioSidecar
	IstioAmbient
	IstioNone
)

// IsEnrolled reports whether the pod is known to be in Istio's mesh.
func (m IstioMode) IsEnrolled() bool { return m == IstioSidecar || m == IstioAmbient }

// MayHaveSidecar reports whether the checks that need a sidecar must be assumed to apply.
func (m IstioMode) MayHaveSidecar() bool { return m == IstioSidecar || m == IstioUnknown }

// IstioModeOf returns the mode of a pod in a namespace with the given labels. A sidecar takes precedence over ambient
// mode, and stays until the pod is replaced.
func IstioModeOf(namespace labels.Set, pod *corev1.Pod) IstioMode {
	injected := pod.Annotations[statusAnnotation] != ""
	claimed := pod.Labels[tlsModeLabel] == "istio" && !refusesSidecar(pod) // A template can have the label too.
	if injected || claimed || requestsSidecar(namespace, pod) {
		return IstioSidecar
	}
	switch cmp.Or(pod.Labels[dataplaneLabel], namespace[dataplaneLabel]) {
	case "":
		return IstioUnknown
	case "ambient":
		return IstioAmbient
	}
	return IstioNone
}

// requestsSidecar follows Istio's injection policy: a label that disables injection wins, and istio-injection takes
// precedence over a revision.
func requestsSidecar(namespace labels.Set, pod *corev1.Pod) bool {
	switch {
	case refusesSidecar(pod):
		return false
	case namespace.Has(injectionLabel):
		return namespace[injectionLabel] == "enabled"
	}
	own := labels.Set(pod.Labels)
	return namespace.Has(revisionLabel) || own.Has(revisionLabel) || own[injectLabel] == "true"
}

func refusesSidecar(pod *corev1.Pod) bool {
	return cmp.Or(pod.Labels[injectLabel], pod.Annotations[injectLabel]) == "false"
}

// OptsOutOfIstio reports whether a pod refuses the sidecar or ambient mode. It can still have the other.
func OptsOutOfIstio(pod *corev1.Pod) bool {
	return refusesSidecar(pod) || pod.Labels[dataplaneLabel] == "none"
}

// HasIstioLabel reports whether a namespace has a label that turns Istio on or off.
func HasIstioLabel(namespace labels.Set) bool {
	return slices.ContainsFunc([]string{injectionLabel, revisionLabel, dataplaneLabel}, namespace.Has)
}

// MeshOf returns the mesh that the new pods of a Namespace join, or "".
func MeshOf(namespace metav1.Object) Product {
	inject := namespace.GetAnnotations()[LinkerdInjectAnnotation]
	switch {
	case IstioModeOf(namespace.GetLabels(), &corev1.Pod{}).IsEnrolled():
		return Istio
	case inject == "enabled", inject == "ingress":
		return Linkerd
	}
	return ""
}

// IstioAnnotations returns the annotations that decide whether a pod has Istio's sidecar, or that configure it.
func IstioAnnotations(all map[string]string) labels.Set {
	own := labels.Set{}
	for _, name := range []string{injectLabel, statusAnnotation, IstioProxyAnnotation} {
		if all[name] != "" {
			own[name] = all[name]
		}
	}
	return own
}

// LinkerdAnnotations returns the annotations that configure Linkerd's proxy, or nil.
func LinkerdAnnotations(all map[string]string) (own map[string]string) {
	for name, value := range all {
		if name == LinkerdInjectAnnotation || strings.HasPrefix(name, "config.linkerd.io/") {
			own = labels.Merge(own, labels.Set{name: value})
		}
	}
	return own
}

var injectedLabel = regexp.MustCompile(`^(linkerd\.io/(control-plane-ns|workload-ns|proxy-)|service\.istio\.io/canonical-)`)

// IsInjectedLabel reports whether a pod has a label only while it has a sidecar.
func IsInjectedLabel(name string) bool {
	return name == tlsModeLabel || injectedLabel.MatchString(name)
}
