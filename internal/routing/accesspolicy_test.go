package routing

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/gatewayapi"
	"aether.io/aether/test/framework/must"
)

func (r *replica) applyPolicy(name, spec string) {
	r.t.Helper()
	o := &configv1.AccessPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Generation: 1}}
	if err := yaml.UnmarshalStrict([]byte(spec), &o.Spec); err != nil {
		r.t.Fatal(err)
	}
	r.apply(change(o, object.AccessPolicy))
}

func policyKey(name string) object.Key {
	return object.Key{Kind: object.AccessPolicy, Namespace: "shop", Name: name}
}

// requireReasons compares the reasons of Accepted, Protected and Applied.
func (r *replica) requireReasons(policy, want string) *configv1.AccessPolicyStatus {
	r.t.Helper()
	s := r.statuses[policyKey(policy)].Value.(*configv1.AccessPolicyStatus)
	var got []string
	for _, c := range s.Conditions {
		got = append(got, c.Reason)
	}
	if strings.Join(got, " ") != want {
		r.t.Errorf("conditions %+v, want the reasons %s", s.Conditions, want)
	}
	return s
}

// newShop returns a replica with the pod shop/db, and a function that checks the pod's record.
func newShop(t *testing.T) (*replica, func(change func(*meshv1.Workload))) {
	t.Helper()
	c := workloadConfig()
	c.TrustDomain = "example.org"
	r, pod := newReplicaOf(t, c), scheduledPod("shop", "db")
	pod.Labels = map[string]string{"app": "db"}
	r.apply(labelNamespace("shop", "true", ""), change(pod, object.Pod))
	node, _ := scope.Node("node-1")
	return r, func(change func(*meshv1.Workload)) {
		t.Helper()
		want := &meshv1.Workload{Uid: "shop-db", Namespace: "shop", Name: "db", Identity: "spiffe://example.org/ns/shop/sa/db", KnowsRules: true, KnowsExtensions: true}
		change(want)
		requireRecord(r, node, want.GetUid(), want)
	}
}

func unrestricted(*meshv1.Workload) {}

func granting(grants ...*meshv1.Grant) func(*meshv1.Workload) {
	return func(w *meshv1.Workload) { w.Strict, w.Access = true, &meshv1.Access{Grants: grants} }
}

func TestAccessPoliciesAddUp(t *testing.T) {
	r, require := newShop(t)
	r.applyPolicy("other", `{podSelector: {matchLabels: {app: web}}, allow: [{from: [{namespace: web}]}]}`)
	require(unrestricted)
	r.requireReasons("other", "Accepted NoPods Progressing")
	r.applyPolicy("default", `{podSelector: {}}`)
	require(granting())
	r.applyPolicy("db", `{podSelector: {matchExpressions: [{key: app, operator: In, values: [db]}]}, allow: [
  {from: [{namespace: shop, serviceAccount: api}, {namespace: backup}], ports: [5432]}, {from: [{namespace: backup}], ports: [5432]}]}`)
	r.applyPolicy("any", `{podSelector: {}, allow: [{from: [{namespace: "*"}]}]}`)
	require(granting(
		&meshv1.Grant{Principal: "spiffe://example.org/"},
		&meshv1.Grant{Principal: "spiffe://example.org/ns/backup/sa/", Port: 5432},
		&meshv1.Grant{Principal: "spiffe://example.org/ns/shop/sa/api", Port: 5432},
	))
	r.apply(object.Change{Key: policyKey("db")}, object.Change{Key: policyKey("any")}, object.Change{Key: policyKey("default")})
	require(unrestricted)
	r.apply(object.Change{Key: gatewayapi.Key(), Object: &gatewayapi.Installed{Unavailable: []object.Kind{object.AccessPolicy}}})
	require(func(w *meshv1.Workload) { w.PoliciesUnavailable = true })
}

func TestAnAgentOfTheLastReleaseGetsOnlyGrantsWithoutConditions(t *testing.T) {
	const web, front = "spiffe://example.org/ns/web/sa/", "spiffe://example.org/ns/web/sa/front"
	r, require := newShop(t)
	r.applyPolicy("old", `{podSelector: {}, allow: [{from: [{namespace: web}], ports: [80, 81]}]}`)
	r.applyPolicy("new", `{podSelector: {}, rules: [{action: Allow, from: [{namespace: web}], ports: [82], grpc: [{service: a.B}]},
  {action: Deny, from: [{namespace: web, serviceAccount: front}], ports: [81], http: [{methods: [PUT]}]}]}`)
	require(func(w *meshv1.Workload) {
		granting(&meshv1.Grant{Principal: web, Port: 80})(w)
		w.Rules = &meshv1.Rules{
			Grants: []*meshv1.Grant{{Principal: web, Port: 80}, {Principal: web, Port: 81}},
			Allow:  []*meshv1.Rule{{Name: "new/rules[0]", Principals: []string{web}, Ports: []uint32{82}, Requests: []*meshv1.RequestMatch{{Methods: []string{"POST"}, Paths: []string{"/a.B/{method}"}}}}},
			Deny:   []*meshv1.Rule{{Name: "new/rules[1]", Principals: []string{front}, Ports: []uint32{81}, Requests: []*meshv1.RequestMatch{{Methods: []string{"PUT"}}}}},
		}
	})
}

func TestTheDefaultAppliesUntilAPolicyListsAllowedCalls(t *testing.T) {
	r, require := newShop(t)
	label := func(value string) {
		c := labelNamespace("shop", "true", "")
		c.Object.GetLabels()[mesh.DefaultAccessLabel] = value
		r.apply(c)
	}
	denying := func(w *meshv1.Workload) { granting()(w); w.DefaultDeny = true }
	auditing := func(w *meshv1.Workload) {
		w.Audit = &meshv1.Rules{}
		w.AuditLabels = []string{"app=db"}
	}
	label("audit")
	require(auditing)
	label("Allow") // a typo
	require(denying)
	r.applyPolicy("db", `{podSelector: {}, rules: [{action: Deny, ports: [1]}]}`)
	require(func(w *meshv1.Workload) {
		denying(w)
		w.Rules = &meshv1.Rules{Deny: []*meshv1.Rule{{Name: "db/rules[0]", Principals: []string{"spiffe://example.org/"}, Ports: []uint32{1}}}}
	})
	r.applyPolicy("db", `{podSelector: {}, mode: Audit}`)
	require(auditing)
	r.apply(object.Change{Key: policyKey("db")})
	label("allow")
	require(unrestricted)
}

func TestAnInvalidAccessPolicyOpensNothing(t *testing.T) {
	const valid = `{podSelector: {}, allow: [{from: [{namespace: web}]}]}`
	web := &meshv1.Grant{Principal: "spiffe://example.org/ns/web/sa/"}
	for name, c := range map[string]struct {
		spec, effect string
		grants       []*meshv1.Grant // the grants that the other policy keeps
	}{
		"a stand-in":                  {`{podSelector: {matchLabels: {app: db}}}`, "allows no caller", []*meshv1.Grant{web}},
		"an invalid selector":         {`{podSelector: {matchLabels: {app: db, "a b": c}}}`, "allows no caller", []*meshv1.Grant{web}},
		"the stand-in for Deny rules": {`{podSelector: {}, rules: [{action: Deny}]}`, "denies every call", nil},
	} {
		t.Run(name, func(t *testing.T) {
			r, require := newShop(t)
			r.applyPolicy("other", valid)
			r.applyPolicy("db", valid)
			o := &configv1.AccessPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "db"}}
			must.NoError(t, yaml.UnmarshalStrict([]byte(c.spec), &o.Spec))
			r.apply(object.Change{Key: policyKey("db"), Object: o, Rejection: "spec.field: wrong", Generation: 2})
			require(func(w *meshv1.Workload) {
				if granting(c.grants...)(w); c.grants == nil {
					w.Rules = &meshv1.Rules{Grants: []*meshv1.Grant{web}, Deny: []*meshv1.Rule{{Name: "db/rules[0]", Principals: []string{"spiffe://example.org/"}}}}
				}
			})
			if got := r.requireReasons("db", "Invalid Protected Progressing").Conditions[0].Message; !strings.Contains(got, "spec.field") || !strings.Contains(got, c.effect) {
				t.Errorf("the message does not name the field and the effect: %s", got)
			}
		})
	}
}

func TestTooManyDenyRulesDenyEverything(t *testing.T) {
	r, require := newShop(t)
	paths := `{paths: [/a` + strings.Repeat(", /a", 31) + `]}, `
	r.applyPolicy("db", `{podSelector: {}, rules: [{action: Deny, ports: [80], http: [`+strings.Repeat(paths, 16)+`]}, {action: Deny, ports: [81]}]}`)
	require(granting())
	r.requireReasons("db", "Accepted Protected TooManyRules")
}

func TestEgressPoliciesAddUp(t *testing.T) {
	r, require := newShop(t)
	apply := func(name, spec string) {
		o := &configv1.EgressPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Generation: 1}}
		must.NoError(t, yaml.UnmarshalStrict([]byte(spec), &o.Spec))
		r.apply(change(o, object.EgressPolicy))
	}
	apply("a", `{podSelector: {}, mode: Audit, allow: [{hostnames: [api.example.com], ports: [443]}]}`)
	apply("b", `{podSelector: {matchLabels: {app: db}}, allow: [{cidrs: [192.0.2.7/24]}]}`)
	apply("c", `{podSelector: {}, mode: Audit, allow: [{cidrs: [0.0.0.0/0, 010.0.0.0/8]}]}`)
	require(func(w *meshv1.Workload) {
		w.Egress = &meshv1.Egress{Allow: []*meshv1.Outside{{Host: "192.0.2.0/24"}}}
		w.AuditLabels = []string{"app=db"}
		w.EgressAudit = &meshv1.Egress{Allow: []*meshv1.Outside{{Host: "api.example.com", Port: 443}}}
	})
	status := r.statuses[object.Key{Kind: object.EgressPolicy, Namespace: "shop", Name: "c"}].Value.(*configv1.AccessPolicyStatus)
	if got := status.Conditions[0]; got.Reason != "Invalid" || !strings.Contains(got.Message, "spec.allow[0].cidrs[1]") {
		t.Errorf("the invalid policy has the condition %+v", got)
	}
}

func TestAnUnconfirmedPodDoesNotCountAsProtected(t *testing.T) {
	r, _ := newShop(t)
	pod := scheduledPod("shop", "rebooted")
	pod.Status.Conditions = []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionUnknown}}
	r.apply(change(pod, object.Pod))
	r.applyPolicy("all", `{podSelector: {}}`)
	want := []configv1.UnprotectedPod{{Name: "rebooted", Reason: "Unconfirmed"}}
	if diff := cmp.Diff(want, r.requireReasons("all", "Accepted PodsNotMeshed Progressing").Pods.UnprotectedPods); diff != "" {
		t.Errorf("pods (-want +got):\n%s", diff)
	}
}

func TestAccessPolicyStatus(t *testing.T) {
	r, _ := newShop(t)
	enrolled, optedOut, running := scheduledPod("shop", "enrolled"), scheduledPod("shop", "opted-out"), scheduledPod("shop", "running")
	enrolled.Status.Conditions = []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionTrue}}
	optedOut.Labels = map[string]string{mesh.ManagedLabel: "false"}
	running.Status.PodIPs = []corev1.PodIP{{IP: "10.0.0.1"}}
	r.apply(change(enrolled, object.Pod), change(optedOut, object.Pod), change(running, object.Pod))
	r.applyPolicy("all", `{podSelector: {}}`)
	want := &configv1.AccessPolicyPods{Selected: 4, Unprotected: 2, UnprotectedPods: []configv1.UnprotectedPod{
		{Name: "opted-out", Reason: "OptedOut"}, {Name: "running", Reason: "NotEnrolled"},
	}}
	if diff := cmp.Diff(want, r.requireReasons("all", "Accepted PodsNotMeshed Progressing").Pods); diff != "" {
		t.Errorf("pods (-want +got):\n%s", diff)
	}
	node, _ := scope.Node("node-1")
	if needs := r.statuses[policyKey("all")].Requirements; len(needs) != 1 || needs[0].Scope != node ||
		len(needs[0].Resources) != 1 || r.resources[node][needs[0].Resources[0]] == nil {
		t.Errorf("requirements %+v, want the record of the enrolled pod", needs)
	}

	var many []string
	for i := range mesh.MaxGrants + 1 {
		many = append(many, fmt.Sprintf("{namespace: n%d}", i))
	}
	r.applyPolicy("many", `{allow: [{from: [`+strings.Join(many, ",")+`]}]}`)
	r.requireReasons("many", "Accepted PodsNotMeshed TooManyGrants")
	r.apply(labelNamespace("shop", "", ""))
	if pods := r.requireReasons("all", "Accepted NamespaceNotManaged NamespaceNotManaged").Pods; pods.Unprotected != 4 {
		t.Errorf("pods %+v, want all unprotected", pods)
	}
	r = newReplica(t)
	r.applyPolicy("all", `{podSelector: {}}`)
	r.requireReasons("all", "Accepted MeshDisabled MeshDisabled")
}

func TestTheStatusNamesAPortThatOnlyARuleParses(t *testing.T) {
	r, _ := newShop(t)
	r.applyPolicy("db", `{podSelector: {}, mode: Audit, rules: [{action: Deny, ports: [8080], http: [{notMethods: [GET]}]}]}`)
	for service, want := range map[string]bool{
		`{spec: {selector: {app: db}, ports: [{name: http, port: 80, targetPort: 8080}]}}`:                                  false,
		`{spec: {selector: {app: db}, ports: [{name: web, port: 8080}]}}`:                                                   true,
		`{spec: {selector: {app: web}, ports: [{name: http, port: 8080}]}}`:                                                 true,
		`{metadata: {labels: {aether.io/http: on-demand}}, spec: {selector: {app: db}, ports: [{name: http, port: 8080}]}}`: true,
	} {
		s := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "db"}}
		must.NoError(t, yaml.UnmarshalStrict([]byte(service), s))
		r.apply(change(s, object.Service))
		message := r.requireReasons("db", "Accepted Protected Progressing").Conditions[0].Message
		if strings.Contains(message, "parse HTTP on port 8080") != want {
			t.Errorf("%s: the message is %q", service, message)
		}
	}
}
