package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/policyaudit"
	"aether.io/aether/test/framework/must"
)

func TestAuditRejectsBadInput(t *testing.T) {
	for args, want := range map[string]string{
		"policy audit -n Shop":      `--namespace "Shop"`,
		"policy audit --since 0s":   "at least 10s",
		"policy audit --fail-on no": "invalid --fail-on",
		"policy audit -o yaml":      "unsupported output format",
	} {
		wantError(t, args, want)
	}
	wantError(t, "policy audit -n typo --kubeconfig "+meshedCluster(t), "namespace typo does not exist")
}

func TestAuditFailsIfAnAgentCannotBeRead(t *testing.T) {
	at := target{Selector: instance.Selector{Kubeconfig: meshedCluster(t)}, output: "json"}
	for failOn, fails := range map[string]bool{"warning": true, "incomplete": true, "denied": false, "never": false} {
		var out strings.Builder
		o := auditOptions{at: at, query: policyaudit.Query{Namespace: "shop"}, failOn: failOn}
		err := o.run(t.Context(), &out)
		if (err != nil) != fails || fails && ExitStatus(policyAuditCommand(), err) != 1 {
			t.Fatalf("--fail-on %s: got %v", failOn, err)
		}
		var r policyaudit.Report
		must.NoError(t, json.Unmarshal([]byte(out.String()), &r))
		if r.Result != policyaudit.Incomplete || r.Gaps[0] != "agent b on node two could not be read: the pod is Pending" {
			t.Errorf("got %+v", r)
		}
	}
}
