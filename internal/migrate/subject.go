package migrate

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

// Subject is an object that is converted, with its section of the result.
type Subject struct {
	Section
	Key object.Key

	// Only the objects of a product's own kinds have these fields.
	APIVersion string
	Meta       metav1.ObjectMeta
	Raw        json.RawMessage

	conversion *Conversion
	product    foreign.Product
	handled    bool
	fallback   []object.Object
	closed     bool // Denials must replace the subject's policies.
	denied     bool // Denials have replaced them.
	required   bool // The subject is reported although it is outside the selected namespace.
}

// output is an object of the result. It is printed in the section of its first subject.
type output struct {
	key      object.Key
	object   object.Object
	subjects []*Subject
}

// Unsupported reports a setting that is not converted.
func (s *Subject) Unsupported(field, format string, args ...any) {
	s.Note(Error, field, format, args...)
}

// Differs reports that some requests are served differently.
func (s *Subject) Differs(field, format string, args ...any) { s.Note(Warning, field, format, args...) }

// Info adds a note that does not affect the verdict.
func (s *Subject) Info(field, format string, args ...any) { s.Note(Info, field, format, args...) }

func (s *Subject) origin() foreign.Origin { return foreign.Origin{Product: s.product, Key: s.Key} }

// Add adds a new object to the result, and sets its kind and name. A name that is taken gets a number.
func (s *Subject) Add(kind object.Kind, wanted key.Name, o object.Object) {
	c := s.conversion
	k := FreeKey(wanted.Object(kind), func(k object.Key) bool { return c.inputs[k] != nil || c.byKey[k] != nil })
	s.put(k, o)
}

func (s *Subject) put(k object.Key, o object.Object) {
	out := &output{key: k, object: Identify(k, o), subjects: []*Subject{s}}
	s.handled = true
	s.conversion.byKey[k] = out
	s.conversion.outputs = append(s.conversion.outputs, out)
}

// Share records that an object from [Subject.Add] or [Edit] replaces this subject too.
func (s *Subject) Share(o object.Object) {
	if out := s.conversion.byKey[KeyOf(KindOf(o), o)]; out != nil {
		s.handled = true
		out.subjects = slice.AppendNew(out.subjects, s)
	}
}

// Grant allows the objects of a kind and namespace to reference an object in another namespace.
func (s *Subject) Grant(from object.Kind, namespace string, to object.Key) {
	if namespace == to.Namespace {
		return
	}
	d, _ := routing.Describe(from)
	entry := gatewayv1.ReferenceGrantFrom{Group: gatewayv1.Group(d.Resource.Group), Kind: gatewayv1.Kind(from), Namespace: gatewayv1.Namespace(namespace)}
	for _, out := range s.conversion.outputs {
		g, is := out.object.(*gatewayv1.ReferenceGrant)
		if is && g.Namespace == to.Namespace && slices.Contains(g.Spec.From, entry) && slices.ContainsFunc(g.Spec.To, func(t gatewayv1.ReferenceGrantTo) bool {
			return string(t.Kind) == string(to.Kind) && string(ptr.Deref(t.Name, "")) == to.Name
		}) {
			s.Share(g)
			return
		}
	}
	s.Add(object.ReferenceGrant, key.Name{Namespace: to.Namespace, Name: namespace + "." + to.Name}, &gatewayv1.ReferenceGrant{Spec: gatewayv1.ReferenceGrantSpec{
		From: []gatewayv1.ReferenceGrantFrom{entry},
		To:   []gatewayv1.ReferenceGrantTo{{Kind: gatewayv1.Kind(to.Kind), Name: new(gatewayv1.ObjectName(to.Name))}},
	}})
}

func (c *Conversion) drop(out *output) {
	delete(c.byKey, out.key)
	c.outputs = slices.DeleteFunc(c.outputs, func(other *output) bool { return other == out })
}

// annotate lists the subjects in the object's annotation. An edited object keeps the entries of earlier runs.
func (out *output) annotate() {
	var entries []string
	if foreign.IsEdited(out.object) {
		entries = strings.FieldsFunc(out.object.GetAnnotations()[foreign.OriginAnnotation], func(r rune) bool { return r == ',' })
	}
	for _, s := range out.subjects {
		if s.Raw != nil || s.Key != out.key {
			entries = slice.AppendNew(entries, s.origin().String())
		}
	}
	if len(entries) > 0 {
		slices.SortFunc(entries, cmp.Compare)
		setAnnotation(out.object, foreign.OriginAnnotation, strings.Join(entries, ","))
	}
}

// setAnnotation replaces the map, which an object may share with the input.
func setAnnotation(o object.Object, name, value string) {
	all := map[string]string{}
	maps.Copy(all, o.GetAnnotations())
	all[name] = value
	o.SetAnnotations(all)
}
