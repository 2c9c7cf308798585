package migrate

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// installed holds the objects of a cluster after a conversion.
type installed map[object.Key]analyze.Document

func (all installed) put(k object.Key, o object.Object) {
	all[k] = analyze.Document{Key: k, Object: Identify(k, o)}
}

// analyze returns the findings for the input after Aether is installed and the outputs are applied.
func (c *Conversion) analyze(converters Converters, outputs []*output) ([]analyze.Finding, error) {
	config := c.Config.Analysis
	config.Complete = config.Complete || config.Live
	config.Live = false // The analysis then simulates the Services of all Gateways.
	config.Assumed.Disabled = true
	all := installed{}
	all.put(object.Key{Kind: object.GatewayClass, Name: analyze.DefaultClass}, &gatewayv1.GatewayClass{
		Spec: gatewayv1.GatewayClassSpec{ControllerName: gatewayv1.GatewayController(config.ControllerName)},
	})
	for k, d := range c.inputs {
		if d.Object == nil || k.Kind != object.Service || d.Object.GetLabels()[infra.ManagedByLabel] != infra.FieldManager {
			all[k] = *d
		}
	}
	edited := slice.Where(c.documents, func(d analyze.Document) bool { return foreign.IsEdited(d.Object) })
	for _, d := range slices.Concat(c.earlier, edited) {
		if !c.Config.inNamespace(d.Key) { // This run does not replace it.
			all[d.Key] = d
		}
	}
	if err := c.apply(all, outputs); err != nil {
		return nil, err
	}
	if converters[foreign.Istio] != nil || converters[foreign.Linkerd] != nil {
		config.Mesh = analyze.MeshEnabled
		c.joinMesh(all)
	}
	others := slices.DeleteFunc(slices.Clone(c.documents), func(d analyze.Document) bool { return d.Key != object.Key{} })
	findings, err := analyze.Run(config, slices.AppendSeq(others, maps.Values(all)))
	return slices.DeleteFunc(findings, func(f analyze.Finding) bool { return f.Origin.Product != "" && converters[f.Origin.Product] == nil }), err
}

// apply adds the outputs with their defaults. New objects are the youngest, so they lose conflicts.
func (c *Conversion) apply(all installed, outputs []*output) error {
	var objects []object.Object
	for _, out := range outputs {
		objects = append(objects, out.object)
	}
	documents, err := c.Config.validate(objects)
	for _, d := range documents {
		if d.Object == nil {
			continue
		}
		d.Object.SetCreationTimestamp(metav1.NewTime(c.Config.Analysis.Now))
		if old := c.Objects[d.Key]; old != nil {
			d.Object.SetCreationTimestamp(old.GetCreationTimestamp())
		}
		all.put(d.Key, d.Object)
		if kind, _ := routing.Describe(d.Key.Kind); kind.Credentials != nil && c.Config.Analysis.Live {
			c.fetchCredentials(all, kind.Credentials(d.Object))
		}
	}
	return err
}

// fetchCredentials downloads Secrets and ConfigMaps. The analysis assumes that the unreadable ones are valid.
func (c *Conversion) fetchCredentials(all installed, keys []object.Key) {
	for _, k := range keys {
		if c.Objects[k] == nil || c.byKey[k] != nil {
			continue
		}
		o, err := c.credential(k)
		all[k] = analyze.Document{Key: k, Object: o}
		if err != nil {
			all[k] = analyze.Document{Key: k}
			c.Note(Warning, "%s is not checked: %v", k, err)
		}
	}
}

func (c *Conversion) credential(k object.Key) (object.Object, error) {
	name := key.Name{Namespace: k.Namespace, Name: k.Name}
	if k.Kind == object.Secret {
		o, err := c.Secret(name)
		return cmp.Or(o, &corev1.Secret{}), err
	}
	o, err := c.ConfigMap(name)
	return cmp.Or(o, &corev1.ConfigMap{}), err
}

// joinMesh labels the selected namespaces for Aether's mesh.
func (c *Conversion) joinMesh(all installed) {
	for _, name := range c.Namespaces() {
		k := object.Key{Kind: object.Namespace, Name: name}
		old, _ := all[k].Object.(*corev1.Namespace)
		joins := c.Config.inNamespace(k) && !strings.HasPrefix(name, "kube-") && c.Config.Analysis.MayJoinMesh(name)
		if old == nil && joins {
			continue // The analysis assumes that it is in the mesh, and that its labels match every selector.
		}
		o := cmp.Or(old, &corev1.Namespace{}).DeepCopy()
		if joins {
			o.Labels = labels.Merge(o.Labels, labels.Set{mesh.ManagedLabel: "true"})
		}
		all.put(k, o)
	}
}
