//go:build component && long

package ingress_test

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/migrate"
	migrateingress "aether.io/aether/internal/migrate/ingress"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/must"
)

const dnsPrefix = "external-dns.alpha.kubernetes.io/"

// published returns an Ingress with the label dns=public, and with annotations of external-dns.
func published(in ingress) string {
	return strings.NewReplacer(prefix, dnsPrefix, "metadata: {", "metadata: {labels: {dns: public}, ").Replace(in.String())
}

// expectRecords compares the plan of external-dns for the rig's objects and their statuses.
func (r *rig) expectRecords(t *testing.T, program string, want []string) {
	t.Helper()
	cluster := map[object.Kind][]map[string]json.RawMessage{}
	for k, o := range r.objects {
		var fields map[string]json.RawMessage
		must.NoError(t, json.Unmarshal(must.Get(json.Marshal(o))(t), &fields))
		fields["status"] = must.Get(json.Marshal(r.statuses[k].Value))(t)
		cluster[k.Kind] = append(cluster[k.Kind], fields)
	}
	cmd := exec.CommandContext(t.Context(), program, "dns=public")
	cmd.Stdin, cmd.Stderr = bytes.NewReader(must.Get(json.Marshal(cluster))(t)), t.Output()
	got := slices.Sorted(strings.SplitSeq(strings.TrimSpace(string(must.Get(cmd.Output())(t))), "\n"))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("records (-want +got):\n%s", diff)
	}
}

// migrateAll applies the conversion of the rig's Ingresses. It returns its text, and the changes that delete them.
func (r *rig) migrateAll(t *testing.T) (printed string, deletions []object.Change) {
	t.Helper()
	var documents []analyze.Document
	for k, o := range r.objects {
		documents = append(documents, analyze.Document{Key: k, Object: o})
		if k.Kind == object.Ingress {
			deletions = append(deletions, object.Change{Key: k})
		}
	}
	var stdin bytes.Buffer
	reader := must.Get(loader.New(&stdin))(t)
	load := func(text []byte) ([]analyze.Document, error) {
		stdin.Write(text)
		return reader.Read(t.Context(), []string{loader.Stdin})
	}
	c := migrate.Config{Load: load, Analysis: analyze.Config{ControllerName: controller, ReleaseNamespace: release, Now: time.Now()}}
	result := must.Get(migrateingress.Convert(migrateingress.Config{Config: c}, documents))(t)
	text := must.Get(result.YAML())(t)
	if result.Errors() > 0 {
		t.Fatalf("the conversion has errors:\n%s", text)
	}
	var changes []object.Change
	for _, d := range must.Get(load(text))(t) {
		changes = append(changes, object.Change{Key: d.Key, Object: d.Object})
	}
	r.update(t, changes...)
	return string(text), deletions
}

func TestLongExternalDNSPlansTheSameRecordsAfterMigration(t *testing.T) {
	program := must.Get(build.DNSPlan(must.Get(build.Root("."))(t)).Make(t.Context(), must.Get(build.Cache())(t), t.Output()))(t)
	t.Run("the Gateway's address", func(t *testing.T) {
		r := newRig(t, "")
		r.apply(t, labeledNamespace("default", ""), certificate(t, "default", "secure", "secure.test"), ingress{name: "unlabeled"}.String(),
			published(ingress{name: "star", host: "*.star.test"}),
			published(ingress{name: "secure", spec: "tls: [{hosts: [secure.test], secretName: secure}]", annotations: values{"ttl": "60"}}),
			published(ingress{name: "weighted", annotations: values{"set-identifier": "blue", "aws-weight": "10"}}),
			published(ingress{name: "proxied", annotations: values{"cloudflare-proxied": "true"}}),
			published(ingress{name: "more", annotations: values{"hostname": "extra.test"}}),
			published(ingress{name: "hidden", annotations: values{"hostname": "shown.test", "ingress-hostname-source": "annotation-only"}}),
			published(ingress{name: "foreign", annotations: values{"controller": "another"}}))
		want := []string{
			"*.star.test 0 IN A 127.0.0.1 []",
			"extra.test 0 IN A 127.0.0.1 []",
			"more.test 0 IN A 127.0.0.1 []",
			"proxied.test 0 IN A 127.0.0.1 [{" + dnsPrefix + "cloudflare-proxied true}]",
			"secure.test 60 IN A 127.0.0.1 []",
			"shown.test 0 IN A 127.0.0.1 []",
			"weighted.test 0 IN A blue 127.0.0.1 [{aws/weight 10}]",
		}
		r.expectRecords(t, program, want)
		_, deletions := r.migrateAll(t)
		r.expectRecords(t, program, want)
		r.update(t, deletions...)
		r.expectRecords(t, program, want)
	})
	t.Run("published addresses", func(t *testing.T) {
		r, want := newRig(t, ""), []string{"web.test 0 IN CNAME edge.example.net []"}
		r.apply(t, labeledNamespace("default", ""), class("nginx", "dialect: IngressNginx, publishAddresses: [edge.example.net]"), certificate(t, "default", "web", "web.test"),
			published(ingress{name: "web", spec: "tls: [{hosts: [web.test], secretName: web}]"}))
		r.expectRecords(t, program, want)
		printed, deletions := r.migrateAll(t)
		if !strings.Contains(printed, "on Gateway edge/web to edge.example.net") {
			t.Errorf("the conversion does not name the target:\n%s", printed)
		}
		r.apply(t, strings.Replace(base, "namespace: edge}", "namespace: edge, annotations: {"+dnsPrefix+"target: edge.example.net}}", 1))
		r.update(t, deletions...)
		r.expectRecords(t, program, want)
	})
}
