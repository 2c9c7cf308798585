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
		want := &meshv1.Workload{Uid: "shop-db", Namespace: "shop", Name: "db", Identity: "spiffe://example.org/ns/shop/sa/db"}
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
	r.apply(object.Change{Key: gatewayapi.Key(), Object: &gatewayapi.Installed{NoAccessPolicies: true}})
	require(func(w *meshv1.Workload) { w.PoliciesUnavailable = true })
}

func TestAnInvalidAccessPolicyAllowsNothing(t *testing.T) {
	const valid = `{from: [{namespace: web}]}`
	for path, spec := range map[string]string{
		"spec.podSelector.matchExpressions[0]":  `{podSelector: {matchExpressions: [{key: app, operator: Like, values: [x]}]}, allow: [` + valid + `]}`,
		"spec.podSelector.matchLabels[a b]":     `{podSelector: {matchLabels: {app: db, "a b": c}}, allow: [` + valid + `]}`,
		"spec.allow[1].from: Required":          `{allow: [` + valid + `, {ports: [80]}]}`,
		"spec.allow[0].from[0].namespace":       `{allow: [{from: [{serviceAccount: api}]}]}`,
		"from[0].serviceAccount: Invalid value": `{allow: [{from: [{namespace: web, serviceAccount: ""}]}]}`,
		"from[0].serviceAccount: Forbidden":     `{allow: [{from: [{namespace: "*", serviceAccount: api}]}]}`,
		"spec.allow[0].ports: Required":         `{allow: [{from: [{namespace: web}], ports: []}]}`,
		"spec.allow[0].ports[0]":                `{allow: [{from: [{namespace: web}], ports: [0]}]}`,
	} {
		t.Run(path, func(t *testing.T) {
			r, require := newShop(t)
			r.applyPolicy("db", `{allow: [`+valid+`]}`)
			r.applyPolicy("db", spec)
			require(granting())
			if got := r.requireReasons("db", "Invalid Protected Progressing").Conditions[0].Message; !strings.Contains(got, path) {
				t.Errorf("the message does not name the field: %s", got)
			}
		})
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
