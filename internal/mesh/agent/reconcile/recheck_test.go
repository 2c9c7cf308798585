package reconcile

import (
	"testing"
	"time"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/calllog"
)

func TestEnforcingAHeaderConditionEndsOnlyUncheckedRequests(t *testing.T) {
	rules := &mesh.Rules{Allow: []mesh.Rule{{
		Principals: []string{"spiffe://td/"}, Requests: []mesh.RequestMatch{{Headers: []mesh.HeaderMatch{{Name: "a", Values: []mesh.HeaderPattern{"*"}}}}},
	}}}
	c := &recheck{rules: rules, replaced: []replacedRules{{Audit: rules, AuditAccepted: time.Unix(10, 0), Until: time.Unix(20, 0)}}}
	for name, request := range map[string]struct {
		start int64
		audit string
		want  bool
	}{
		"under an earlier audit": {5, hcm.Allowed, false},
		"allowed by the audit":   {15, hcm.Allowed, true},
		"reported by the audit":  {15, hcm.Denied, false},
		"after the change":       {25, "", true},
	} {
		e := &calllog.Entry{Call: mesh.Call{Identity: "spiffe://td/a", Method: "GET", Path: "/"}, Start: time.Unix(request.start, 0), Audit: request.audit}
		if c.allows(e) != request.want {
			t.Errorf("%s: want %t", name, request.want)
		}
	}
}
