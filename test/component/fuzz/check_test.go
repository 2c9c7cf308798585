package fuzz_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/anypb"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
	"aether.io/aether/test/framework/admit"
)

// compiled is the routing graph's output for a set of objects.
type compiled struct {
	byScope  map[scope.Scope][]*resource.Resource
	statuses map[object.Key]routing.Status
}

func newGraph() *routing.Graph {
	g, err := routing.New(routing.Config{ControllerName: controller, ReleaseNamespace: release, Address: "127.0.0.1", AccessLogPath: "/dev/null"})
	if err != nil {
		panic(err)
	}
	return g
}

func compile(objects []object.Object) compiled {
	var changes []object.Change
	for _, o := range objects {
		changes = append(changes, object.Change{Key: admit.Key(o), Object: o})
	}
	d := newGraph().Apply(changes)
	out := compiled{byScope: map[scope.Scope][]*resource.Resource{}, statuses: map[object.Key]routing.Status{}}
	for s, w := range d.Resources {
		out.byScope[s] = w.Changed
	}
	for _, s := range d.Statuses {
		out.statuses[s.Key] = s
	}
	return out
}

// check compiles the objects and verifies the resulting resources and statuses.
func check(all map[string]crdSchema, objects []object.Object) error {
	c := compile(objects)
	var errs []error
	for s, resources := range c.byScope {
		for _, r := range resources {
			if err := validateResource(r); err != nil {
				errs = append(errs, fmt.Errorf("%s: %s: %w", s, r.Name, err))
			}
		}
	}
	back := slices.Clone(objects)
	slices.Reverse(back)
	errs = append(errs, checkIdentical(c, compile(back)), checkStatuses(objects, c.statuses), checkStatusSchemas(all, c.statuses))
	return errors.Join(errs...)
}

// checkIdentical checks that two compilations produced byte-identical resources.
func checkIdentical(a, b compiled) error {
	for _, s := range slices.Collect(maps.Keys(a.byScope)) {
		if !slices.EqualFunc(a.byScope[s], b.byScope[s], func(x, y *resource.Resource) bool { return x.Name == y.Name && bytes.Equal(x.Payload, y.Payload) }) {
			return fmt.Errorf("%s: resources depend on the order of the objects", s)
		}
	}
	return nil
}

// validateResource decodes a resource and its nested messages and applies Envoy's protobuf validation rules.
func validateResource(r *resource.Resource) error {
	return validateAny(r.Any())
}

func validateAny(a *anypb.Any) error {
	if a.GetTypeUrl() == "" && len(a.GetValue()) == 0 { // enables a filter without configuring it
		return nil
	}
	m, err := a.UnmarshalNew()
	if errors.Is(err, protoregistry.NotFound) {
		return fmt.Errorf("unknown type %s", a.GetTypeUrl())
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", a.GetTypeUrl(), err)
	}
	if v, ok := m.(interface{ ValidateAll() error }); ok {
		if err := v.ValidateAll(); err != nil {
			return err
		}
	}
	return validateNested(m.ProtoReflect())
}

func validateNested(m protoreflect.Message) (err error) {
	visit := func(v protoreflect.Value) {
		sub := v.Message().Interface()
		if a, ok := sub.(*anypb.Any); ok {
			err = errors.Join(err, validateAny(a))
		} else {
			err = errors.Join(err, validateNested(sub.ProtoReflect()))
		}
	}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.IsMap() && f.MapValue().Message() != nil:
			v.Map().Range(func(_ protoreflect.MapKey, v protoreflect.Value) bool { visit(v); return true })
		case f.IsList() && f.Message() != nil:
			for i := range v.List().Len() {
				visit(v.List().Get(i))
			}
		case !f.IsMap() && !f.IsList() && f.Message() != nil:
			visit(v)
		}
		return true
	})
	return err
}

// checkStatuses checks that Aether's Gateways, their listeners and their routes all have conditions.
func checkStatuses(objects []object.Object, statuses map[object.Key]routing.Status) error {
	var errs []error
	ours := map[string]bool{}
	for _, o := range objects {
		if c, ok := o.(*gatewayv1.GatewayClass); ok && c.Spec.ControllerName == controller {
			ours[c.Name] = true
		}
	}
	gateways := map[[2]string]bool{}
	report := func(o object.Object, format string, args ...any) {
		errs = append(errs, fmt.Errorf("status of %s: %s", admit.Key(o), fmt.Sprintf(format, args...)))
	}
	for _, o := range objects {
		g, ok := o.(*gatewayv1.Gateway)
		if !ok || !ours[string(g.Spec.GatewayClassName)] {
			continue
		}
		gateways[[2]string{g.Namespace, g.Name}] = true
		s, ok := statuses[admit.Key(g)].Value.(*gatewayv1.GatewayStatus)
		if !ok {
			report(g, "not reported")
			continue
		}
		reportErr := func(err error) {
			if err != nil {
				report(g, "%v", err)
			}
		}
		reportErr(checkConditions(s.Conditions, g.Generation))
		if len(s.Listeners) != len(g.Spec.Listeners) {
			report(g, "%d listeners, want %d", len(s.Listeners), len(g.Spec.Listeners))
		}
		for _, l := range s.Listeners {
			reportErr(checkConditions(l.Conditions, g.Generation))
		}
	}
	for _, r := range objects {
		kind, isRoute := routing.RouteKinds().Find(admit.Key(r).Kind)
		if !isRoute {
			continue
		}
		want := 0
		for _, p := range kind.Spec(r).Parents {
			namespace := r.GetNamespace()
			if p.Namespace != nil {
				namespace = string(*p.Namespace)
			}
			if (p.Kind == nil || *p.Kind == "Gateway") && (p.Group == nil || *p.Group == gatewayv1.GroupName) && gateways[[2]string{namespace, string(p.Name)}] {
				want++
			}
		}
		s, _ := statuses[admit.Key(r)].Value.(*gatewayv1.RouteStatus)
		if s == nil {
			s = &gatewayv1.RouteStatus{}
		}
		if len(s.Parents) < want {
			report(r, "%d parents, want at least %d", len(s.Parents), want)
		}
		for _, p := range s.Parents {
			if err := checkConditions(p.Conditions, r.GetGeneration()); err != nil {
				report(r, "%v", err)
			}
		}
	}
	return errors.Join(errs...)
}

// checkConditions checks that the list is not empty and that each observedGeneration is current.
func checkConditions(list []metav1.Condition, generation int64) error {
	if len(list) == 0 {
		return errors.New("there are no conditions")
	}
	for _, c := range list {
		if c.ObservedGeneration != generation {
			return fmt.Errorf("condition %s has observedGeneration %d, want %d", c.Type, c.ObservedGeneration, generation)
		}
	}
	return nil
}

// checkStatusSchemas checks each status against its CRD schema, as an API server would.
func checkStatusSchemas(all map[string]crdSchema, statuses map[object.Key]routing.Status) error {
	var errs []error
	for k, s := range statuses {
		d, ok := all[string(k.Kind)]
		if s.Value == nil || !ok {
			continue
		}
		text, err := json.Marshal(s.Value)
		if err != nil {
			return err
		}
		var v any
		if err := json.Unmarshal(text, &v); err != nil {
			return err
		}
		for _, m := range schemaViolations(d.status, v, "status") {
			errs = append(errs, fmt.Errorf("%s: %s", k, m))
		}
	}
	return errors.Join(errs...)
}
