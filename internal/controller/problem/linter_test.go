package problem

import (
	"fmt"
	"log/slog"
	"testing"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/routing/foreign"
)

// linterWithPolicy returns a Linter with served routes, and the route that a foreign policy targets.
func linterWithPolicy(routes int) (*Linter, object.Change) {
	l := NewLinter(LinterConfig{Analysis: analyze.Config{ControllerName: controllerName}, Journal: &journal.Journal{}, Log: slog.New(slog.DiscardHandler)})
	changes := []object.Change{
		{Key: object.Key{Kind: object.GatewayClass, Name: "c"}, Object: &gatewayv1.GatewayClass{Spec: gatewayv1.GatewayClassSpec{ControllerName: controllerName}}},
		{Key: object.Key{Kind: object.Gateway, Namespace: "shop", Name: "web"}, Object: &gatewayv1.Gateway{Spec: gatewayv1.GatewaySpec{GatewayClassName: "c"}}},
	}
	for i := range routes {
		route := &gatewayv1.HTTPRoute{}
		route.Spec.ParentRefs, route.Spec.Rules = []gatewayv1.ParentReference{{Name: "web"}}, []gatewayv1.HTTPRouteRule{{}}
		changes = append(changes, object.Change{Key: object.Key{Kind: object.HTTPRoute, Namespace: "shop", Name: fmt.Sprint("r", i)}, Object: route})
	}
	l.Observe(changes)
	last := changes[len(changes)-1]
	l.SetForeign("policy.yaml", []*foreign.Object{{Key: object.Key{Kind: "LoginPolicy", Name: "p"}, Targets: []foreign.Target{{Key: last.Key}}}})
	return l, last
}

func TestLinterWarningLastsUntilPolicyOrTargetIsDeleted(t *testing.T) {
	for name, remove := range map[string]func(*Linter, object.Key){
		"policy": func(l *Linter, _ object.Key) { l.SetForeign("policy.yaml", nil) },
		"target": func(l *Linter, k object.Key) { l.Observe([]object.Change{{Key: k}}) },
	} {
		l, route := linterWithPolicy(2)
		first := l.List()
		l.Observe([]object.Change{route})
		if again := l.List(); len(first) != 1 || len(again) != 1 || !again[0].Since.Equal(first[0].Since) {
			t.Errorf("got %v, then %v; want one unchanged warning", first, again)
		}
		if remove(l, route.Key); len(l.List()) > 0 {
			t.Errorf("after deleting the %s: %v", name, l.List())
		}
	}
}

func TestLinterReportsBackendTLSPolicyWithoutForeignObjects(t *testing.T) {
	l, route := linterWithPolicy(1)
	l.SetForeign("policy.yaml", nil)
	policy := &gatewayv1.BackendTLSPolicy{}
	policy.Spec.TargetRefs = []gatewayv1.LocalPolicyTargetReferenceWithSectionName{{
		LocalPolicyTargetReference: gatewayv1.LocalPolicyTargetReference{Group: gatewayv1.GroupName, Kind: "HTTPRoute", Name: gatewayv1.ObjectName(route.Key.Name)},
	}}
	key := object.Key{Kind: object.BackendTLSPolicy, Namespace: "shop", Name: "tls"}
	for i, c := range []object.Change{{Key: key}, {Key: key, Object: policy}, {Key: key, Object: policy}, {Key: key}, {Key: key, Object: policy}} {
		if l.Observe([]object.Change{c}); (len(l.List()) == 1) != (c.Object != nil) {
			t.Errorf("after change %d: %v", i, l.List())
		}
	}
}

// BenchmarkLinter measures the work on the propagation path (observe) and in the background (pass).
func BenchmarkLinter(b *testing.B) {
	for _, routes := range []int{10, 3000} {
		l, route := linterWithPolicy(routes)
		changes := []object.Change{route}
		b.Run(fmt.Sprint("observe/", routes), func(b *testing.B) {
			for b.Loop() {
				l.Observe(changes)
			}
		})
		b.Run(fmt.Sprint("pass/", routes), func(b *testing.B) {
			for b.Loop() {
				l.Observe(changes)
				l.List()
			}
		})
	}
}
