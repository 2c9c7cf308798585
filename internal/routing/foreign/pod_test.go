package foreign

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/test/framework/must"
)

func parseLabels(t *testing.T, text string) labels.Set {
	t.Helper()
	return must.Get(labels.ConvertSelectorToLabelsMap(text))(t)
}

func labeledPod(t *testing.T, text string) *corev1.Pod {
	t.Helper()
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Labels: parseLabels(t, text)}}
}

func TestIstioMode(t *testing.T) {
	const (
		enabled, disabled = "istio-injection=enabled", "istio-injection=disabled"
		inject, refuse    = "sidecar.istio.io/inject=true", "sidecar.istio.io/inject=false"
		ambient, none     = "istio.io/dataplane-mode=ambient", "istio.io/dataplane-mode=none"
		revision          = "istio.io/rev=stable"
	)
	for name, c := range map[string]struct {
		namespace, labels, annotations string
		want                           IstioMode
	}{
		"no label":                         {"", "", "", IstioUnknown},
		"injection":                        {enabled, "", "", IstioSidecar},
		"revision of the namespace":        {revision, "", "", IstioSidecar},
		"revision of the pod":              {"", revision, "", IstioSidecar},
		"disabled wins over a revision":    {disabled + "," + revision, "", "", IstioUnknown},
		"disabled wins over the pod":       {disabled, inject, "", IstioUnknown},
		"namespace label on a pod":         {"", enabled, "", IstioUnknown},
		"pod label on a namespace":         {revision + "," + refuse, "", "", IstioSidecar},
		"sidecar wins over ambient":        {ambient, inject, "", IstioSidecar},
		"sidecar wins over none":           {enabled, none, "", IstioSidecar},
		"refusal by label":                 {enabled + "," + ambient, refuse, "", IstioAmbient},
		"refusal by annotation":            {enabled + "," + ambient, "", refuse, IstioAmbient},
		"label wins over annotation":       {ambient, inject, refuse, IstioSidecar},
		"pod leaves ambient mode":          {ambient, none, "", IstioNone},
		"injected before the relabeling":   {ambient, "security.istio.io/tlsMode=istio", "", IstioSidecar},
		"refusal wins over a copied label": {ambient, refuse + ",security.istio.io/tlsMode=istio", "", IstioAmbient},
		"injected manually":                {ambient, refuse, "sidecar.istio.io/status=x", IstioSidecar},
	} {
		pod := labeledPod(t, c.labels)
		pod.Annotations = IstioAnnotations(parseLabels(t, c.annotations))
		if got := IstioModeOf(parseLabels(t, c.namespace), pod); got != c.want {
			t.Errorf("%s: got mode %d, want %d", name, got, c.want)
		}
	}
}

func TestLinkerdInjectsANamespaceInBothModes(t *testing.T) {
	for value, want := range map[string]Product{"enabled": Linkerd, "ingress": Linkerd, "disabled": "", "": ""} {
		namespace := &metav1.ObjectMeta{Annotations: map[string]string{LinkerdInjectAnnotation: value}}
		if got := MeshOf(namespace); got != want {
			t.Errorf("%q: the mesh is %q, want %q", value, got, want)
		}
	}
}
