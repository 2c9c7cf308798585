package loader

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
)

const serviceMonitor, podMonitor object.Kind = "ServiceMonitor", "PodMonitor"

// CallerCollections returns the kinds that make the API server or a Prometheus call pods. [CRDs] is one too.
func CallerCollections() []Collection {
	return []Collection{
		{Kind: "ValidatingWebhookConfiguration", Path: "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"},
		{Kind: "MutatingWebhookConfiguration", Path: "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations"},
		{Kind: "APIService", Path: "/apis/apiregistration.k8s.io/v1/apiservices"},
		{Kind: serviceMonitor, Path: "/apis/monitoring.coreos.com/v1/servicemonitors"},
		{Kind: podMonitor, Path: "/apis/monitoring.coreos.com/v1/podmonitors"},
	}
}

// callerObject has the fields in which those kinds name their targets.
type callerObject struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Webhooks []webhook         `json:"webhooks"`
	Spec     struct {
		Service    *serviceReference `json:"service"`
		Conversion struct {
			Webhook webhook `json:"webhook"`
		} `json:"conversion"`
		Selector          metav1.LabelSelector `json:"selector"`
		NamespaceSelector struct {
			Any        bool     `json:"any"`
			MatchNames []string `json:"matchNames"`
		} `json:"namespaceSelector"`
		Endpoints    []scrapeEndpoint `json:"endpoints"`
		PodEndpoints []scrapeEndpoint `json:"podMetricsEndpoints"`
	} `json:"spec"`
}

type webhook struct {
	ClientConfig struct {
		Service *serviceReference `json:"service"`
	} `json:"clientConfig"`
}

type serviceReference struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Port      int32  `json:"port"`
}

type scrapeEndpoint struct {
	Port       string             `json:"port"`
	PortNumber int32              `json:"portNumber"`
	TargetPort intstr.IntOrString `json:"targetPort"`
}

// Callers returns the calls that an object of [CallerCollections] or a CRD configures.
func Callers(kind object.Kind, raw []byte) ([]analyze.Caller, error) {
	var o callerObject
	if err := json.Unmarshal(raw, &o); err != nil {
		return nil, fmt.Errorf("decode a %s: %w", kind, err)
	}
	if kind == serviceMonitor || kind == podMonitor {
		return o.scrapes(kind)
	}
	references := []*serviceReference{o.Spec.Service, o.Spec.Conversion.Webhook.ClientConfig.Service}
	for _, w := range o.Webhooks {
		references = append(references, w.ClientConfig.Service)
	}
	const defaultPort = 443
	var list []analyze.Caller
	for _, s := range references {
		if s != nil {
			list = append(list, analyze.Caller{
				Object: object.Key{Kind: kind, Name: o.Metadata.Name}, Namespaces: []string{s.Namespace},
				Service: s.Name, ServicePort: intstr.FromInt32(cmp.Or(s.Port, defaultPort)),
			})
		}
	}
	return list, nil
}

func (o callerObject) scrapes(kind object.Kind) (list []analyze.Caller, err error) {
	k := object.Key{Kind: kind, Namespace: cmp.Or(o.Metadata.Namespace, metav1.NamespaceDefault), Name: o.Metadata.Name}
	selector, err := metav1.LabelSelectorAsSelector(&o.Spec.Selector)
	if err != nil {
		return nil, fmt.Errorf("%s: spec.selector: %w", k, err)
	}
	namespaces := o.Spec.NamespaceSelector.MatchNames
	if o.Spec.NamespaceSelector.Any {
		namespaces = nil
	} else if len(namespaces) == 0 {
		namespaces = []string{k.Namespace}
	}
	for _, e := range slices.Concat(o.Spec.Endpoints, o.Spec.PodEndpoints) {
		c := analyze.Caller{Object: k, Namespaces: namespaces, Selector: selector, SelectsPods: kind == podMonitor}
		switch {
		case e.Port == "":
			c.PodPort = cmp.Or(intstr.FromInt32(e.PortNumber), e.TargetPort)
		case c.SelectsPods:
			c.PodPort = intstr.FromString(e.Port)
		default:
			c.ServicePort = intstr.FromString(e.Port)
		}
		list = append(list, c)
	}
	return list, nil
}

// readCallers sets the Callers of a document of an unsupported kind.
func readCallers(d *analyze.Document, raw []byte) {
	var t metav1.TypeMeta
	_ = json.Unmarshal(raw, &t) // the kind then stays empty
	isKind := func(c Collection) bool {
		return string(c.Kind) == t.Kind && strings.HasPrefix(c.Path, "/apis/"+t.APIVersion+"/")
	}
	if !slices.ContainsFunc(append(CallerCollections(), CRDs()), isKind) {
		return
	}
	var err error
	d.Callers, err = Callers(object.Kind(t.Kind), raw)
	if err != nil {
		d.Problems = append(d.Problems, analyze.LoadProblem{Message: "its calls to pods are not checked: " + err.Error(), Ignored: true})
	}
}
