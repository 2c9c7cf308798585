package routing

import (
	"strings"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
)

func TestPlaintextPortsReachTheRecordAndTheStatus(t *testing.T) {
	r, require := newShop(t)
	r.applyPolicy("default", `{podSelector: {}}`)
	r.applyPolicy("metrics", `{podSelector: {}, plaintextPorts: [{port: 81}]}`)
	require(func(w *meshv1.Workload) {
		granting(&meshv1.Grant{Principal: "spiffe://example.org/", Port: 81})(w)
		w.Plaintext = []*meshv1.PlaintextGrant{{Port: 81}}
	})
	r.applyPolicy("deny", `{podSelector: {}, rules: [{action: Deny, from: [{namespace: web}]}]}`)
	r.requireReasons("metrics", "Accepted Protected PlaintextPortClosed")
	r.requireReasons("deny", "Accepted Protected Progressing")
	r.applyPolicy("metrics", `{podSelector: {}, plaintextPorts: [{port: 81, cidrs: [10.0.0.0/8]}]}`)
	s := r.requireReasons("metrics", "Accepted Protected Progressing")
	if !strings.Contains(s.Conditions[1].Message, "deny/rules[0] does not apply") {
		t.Errorf("the status does not name the Deny rule: %+v", s.Conditions)
	}
}

func TestForbiddenPlaintextPortsOpenNothing(t *testing.T) {
	c := workloadConfig()
	c.TrustDomain, c.NoPlaintextPorts = "example.org", true
	r := newReplicaOf(t, c)
	r.apply(labelNamespace("shop", "true", ""), change(scheduledPod("shop", "db"), object.Pod))
	r.applyPolicy("db", `{podSelector: {}, plaintextPorts: [{port: 81}], allow: [{from: [{namespace: web}]}]}`)
	r.requireReasons("db", "Accepted Protected PlaintextPortsForbidden")
	want := &meshv1.Workload{Uid: "shop-db", Namespace: "shop", Name: "db", Identity: "spiffe://example.org/ns/shop/sa/db", KnowsRules: true, KnowsExtensions: true}
	granting(&meshv1.Grant{Principal: "spiffe://example.org/ns/web/sa/"})(want)
	node, _ := scope.Node("node-1")
	requireRecord(r, node, want.GetUid(), want)
}
