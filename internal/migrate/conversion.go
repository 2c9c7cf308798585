package migrate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

// Converters maps each product to the function that converts its objects.
type Converters map[foreign.Product]func(*Conversion)

func (all Converters) converts(o foreign.Origin) bool { return all[o.Product] != nil }

// Conversion holds the input of a product's converter, and collects its output. A converter must not modify the input.
type Conversion struct {
	Config Config
	// Objects holds the valid objects of the kinds that Aether reads, without the results of earlier runs.
	Objects   map[object.Key]object.Object
	Workloads []analyze.Workload
	Istio     foreign.IstioMesh

	product   foreign.Product // The converter of this product is running.
	documents []analyze.Document
	inputs    map[object.Key]*analyze.Document
	earlier   []analyze.Document
	general   Section
	subjects  []*Subject
	index     map[subjectKey]*Subject
	outputs   []*output
	byKey     map[object.Key]*output
}

// subjectKey separates the kinds of a product from the Gateway API's kinds with the same names.
type subjectKey struct {
	foreign.Origin
	native bool
}

// Convert runs the converters, and verifies their output together with the input.
func Convert(config Config, documents []analyze.Document, converters Converters) (Result, error) {
	c := &Conversion{
		Config: config, Objects: map[object.Key]object.Object{}, Workloads: slices.Clone(config.Analysis.Pods),
		inputs: map[object.Key]*analyze.Document{}, index: map[subjectKey]*Subject{}, byKey: map[object.Key]*output{},
	}
	c.documents, c.earlier = config.SplitEarlier(documents, converters.converts)
	c.read(converters)
	if config.Namespace != "" && !slices.Contains(c.Namespaces(), config.Namespace) {
		return nil, fmt.Errorf("found no namespace %q to convert", config.Namespace)
	}
	c.noteUnlisted(converters)
	c.noteOrphans(converters)
	for _, product := range key.Sorted(converters, cmp.Compare) {
		c.product = product
		converters[product](c)
	}
	for _, s := range c.subjects {
		if !s.handled && len(s.Notes) == 0 {
			s.Unsupported("", "the kind %s of %s is not converted", s.Key.Kind, s.product.Title())
		}
	}
	if err := c.verify(converters); err != nil {
		return nil, fmt.Errorf("verify the result: %w", err)
	}
	return c.result(), nil
}

func (c *Conversion) read(converters Converters) {
	var others []*foreign.Object
	for i := range c.documents {
		switch d := &c.documents[i]; {
		case d.Foreign != nil && converters[d.Foreign.Product] != nil:
			others = append(others, d.Foreign)
		case d.Workload != nil:
			c.Workloads = append(c.Workloads, *d.Workload)
		case c.inputs[d.Key] == nil:
			c.readObject(d)
		}
	}
	slices.SortStableFunc(others, foreign.CompareAge)
	for _, o := range others {
		s := c.subject(subjectKey{Origin: o.Origin()})
		if s.Raw == nil {
			s.APIVersion, s.Meta, s.Raw = o.APIVersion, o.Meta, o.Raw
		} else if !slices.Equal(s.Raw, o.Raw) {
			s.Close("", "the input has several different definitions; convert one installation at a time")
		}
	}
	c.Istio = foreign.ReadIstioMesh(c.Objects, others)
	if c.Istio.Err != nil && converters[foreign.Istio] != nil {
		c.Note(Error, "the settings in %s are malformed: %v", c.Istio.Source, c.Istio.Err)
	}
}

// readObject adds a valid object. It reports any other document that may hold a policy or the target of one.
func (c *Conversion) readObject(d *analyze.Document) {
	name := d.File
	if d.Key != (object.Key{}) {
		name = d.Key.String()
		c.inputs[d.Key] = d
	}
	if d.Object != nil {
		c.Objects[d.Key] = d.Object
	}
	for _, p := range d.Problems {
		switch {
		case p.Rejected && !d.Key.Kind.IsCredential() && d.Key.Kind != object.Ingress:
			c.Note(Error, "%s is left out, because it is invalid: %s", name, strings.TrimPrefix(p.Path+": "+p.Message, ": "))
		case d.Unrendered:
			c.Note(Error, "%s is left out, because it %s", name, p.Message)
		}
	}
}

// noteUnlisted reports the kinds without which the result may lack a restriction.
func (c *Conversion) noteUnlisted(converters Converters) {
	for _, kind := range key.Sorted(c.Config.Analysis.Unlisted, cmp.Compare) {
		_, supported := routing.Describe(kind)
		severity := Warning
		if converters[foreign.ProductOfKind(kind)] != nil || kind == foreign.CRDKind || kind == object.Pod || supported && kind != object.Secret {
			severity = Error
		}
		c.Note(severity, "the objects of the kind %s are %s, because they cannot be listed: %s", kind, analyze.Unknown, c.Config.Analysis.Unlisted[kind])
	}
}

func (c *Conversion) subject(k subjectKey) *Subject {
	if c.index[k] == nil {
		c.index[k] = &Subject{Section: Section{Subject: k.Key.String()}, Key: k.Key, conversion: c, product: k.Product, handled: k.native}
		c.subjects = append(c.subjects, c.index[k])
	}
	return c.index[k]
}

// Subjects returns the product's objects of a kind, from the oldest, and then by namespace and name.
func (c *Conversion) Subjects(kind object.Kind) []*Subject {
	return slices.DeleteFunc(slices.Clone(c.subjects), func(s *Subject) bool { return s.product != c.product || s.Key.Kind != kind || s.Raw == nil })
}

// Subject returns an object of the product, or nil.
func (c *Conversion) Subject(kind object.Kind, namespace, name string) *Subject {
	return c.index[subjectKey{Origin: foreign.Origin{Product: c.product, Key: object.Key{Kind: kind, Namespace: namespace, Name: name}}}]
}

// Native returns the subject for an object of Kubernetes or of the Gateway API.
func (c *Conversion) Native(k object.Key) *Subject {
	return c.subject(subjectKey{foreign.Origin{Product: c.product, Key: k}, true})
}

// Note adds a note that concerns no single object.
func (c *Conversion) Note(severity Severity, format string, args ...any) {
	c.general.Note(severity, "", format, args...)
}

// All returns the input's objects of a type, by namespace and name.
func All[T object.Object](c *Conversion) (list []T) {
	for _, o := range c.Objects {
		if typed, is := o.(T); is {
			list = append(list, typed)
		}
	}
	slices.SortFunc(list, func(a, b T) int { return KeyOf("", a).Compare(KeyOf("", b)) })
	return list
}

// Namespaces returns the sorted names of the input's Namespaces, and of the namespaces of its other objects.
func (c *Conversion) Namespaces() []string { return analyze.Namespaces(c.documents) }

// ConfigMap returns a ConfigMap with its data, or nil. The lists of a cluster have only the names of most ConfigMaps.
func (c *Conversion) ConfigMap(n key.Name) (*corev1.ConfigMap, error) {
	if fetch := c.Config.Analysis.FetchConfigMap; fetch != nil {
		return fetch(n)
	}
	o, _ := c.Objects[n.Object(object.ConfigMap)].(*corev1.ConfigMap)
	return o, nil
}

// Secret is like [Conversion.ConfigMap].
func (c *Conversion) Secret(n key.Name) (*corev1.Secret, error) {
	if fetch := c.Config.FetchSecret; fetch != nil {
		return fetch(n)
	}
	o, _ := c.Objects[n.Object(object.Secret)].(*corev1.Secret)
	return o, nil
}
