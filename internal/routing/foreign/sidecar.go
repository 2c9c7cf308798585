package foreign

import "k8s.io/apimachinery/pkg/labels"

// RequestsSidecar reports whether the labels of a pod or its namespace ask for Istio's sidecar, which takes precedence
// over the label istio.io/dataplane-mode.
func RequestsSidecar(namespace, pod labels.Set) bool {
	const inject, injection = "sidecar.istio.io/inject", "istio-injection"
	set := labels.Merge(namespace, pod)
	byRevision := set.Has("istio.io/rev") && !set.Has(injection) && set[inject] != "false"
	return set[inject] == "true" || set[injection] == "enabled" || byRevision
}
