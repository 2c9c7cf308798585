package printer

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/process/inspect"
)

func document(t *testing.T, name, status string) inspect.StatusDocument {
	t.Helper()
	kind, rest, _ := strings.Cut(name, "/")
	namespace, object, _ := strings.Cut(rest, "/")
	if !json.Valid([]byte(status)) {
		t.Fatalf("not JSON: %s", status)
	}
	return inspect.StatusDocument{Kind: kind, Namespace: namespace, Name: object, Status: json.RawMessage(status)}
}

func condition(kind, status, reason, message string) string {
	return `{"type":"` + kind + `","status":"` + status + `","reason":"` + reason + `","message":"` + message + `"}`
}

func TestProblemsOmitsRedundantConditions(t *testing.T) {
	for name, c := range map[string]struct {
		status string
		want   []string
	}{
		"nothing is wrong": {status: `{"conditions":[` + condition("Accepted", "True", "Accepted", "") + `]}`},
		"negative condition is False": {
			status: `{"listeners":[{"name":"http","conditions":[` + condition("Conflicted", "False", "NoConflicts", "") + `]}]}`,
		},
		"negative condition is True": {
			status: `{"listeners":[{"name":"http","conditions":[` + condition("Conflicted", "True", "HostnameConflict", "like b") + `]}]}`,
			want:   []string{"listener http: Conflicted=True HostnameConflict: like b"},
		},
		"only the most specific listener condition is shown": {
			status: `{"conditions":[` + condition("ResolvedRefs", "False", "ListenersNotResolved", "listeners: https") + `],
				"listeners":[{"name":"https","conditions":[` + condition("Programmed", "False", "Invalid", "the listener is not valid") + `,` +
				condition("ResolvedRefs", "False", "InvalidCertificateRef", "no Secret") + `]}]}`,
			want: []string{"listener https is not served: ResolvedRefs=False InvalidCertificateRef: no Secret"},
		},
		"a reason shared by two conditions is shown once": {
			status: `{"listeners":[{"name":"http","conditions":[` + condition("Accepted", "False", "ProtocolConflict", "like b") + `,` +
				condition("Programmed", "False", "Invalid", "the listener is not valid") + `,` + condition("Conflicted", "True", "ProtocolConflict", "like b") + `]}]}`,
			want: []string{"listener http is not served: Accepted=False ProtocolConflict: like b"},
		},
		"a parent is named with its listener":       {status: `{"parents":[{"parentRef":{"name":"web","sectionName":"http"},"conditions":[{"type":"ResolvedRefs","status":"False","reason":"BackendNotFound","message":"no Service b"}]}]}`, want: []string{"parent web/http: ResolvedRefs=False BackendNotFound: no Service b"}},
		"telemetry delivery is reported separately": {status: `{"conditions":[` + condition("TelemetryDelivered", "False", "CollectorUnreachable", "x") + `]}`},
		"unknown fields are reported separately":    {status: `{"conditions":[` + condition("UnknownFields", "True", "UnknownFields", "x") + `]}`},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, Problems(document(t, "Gateway/default/web", c.status))); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestServiceParentsAreDistinguished(t *testing.T) {
	parts, err := Parts(inspect.StatusDocument{Status: []byte(`{"parents":[{"parentRef":{"kind":"Gateway","name":"shop"}},{"parentRef":{"kind":"Service","name":"shop"}}]}`)})
	if err != nil || parts[0].Part.String() != "parent shop" || parts[1].Part.String() != "parent Service/shop" {
		t.Errorf("got %v, %v", parts, err)
	}
	if got := NoEffectReason("HTTPRoute/a/b", []string{"Service/a/shop"}); !strings.Contains(got, "mesh.enabled=true") {
		t.Errorf("got %s", got)
	}
}
