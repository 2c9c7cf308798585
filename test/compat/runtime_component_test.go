//go:build component

package compat_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// runtimeNames extracts JSON fields, enum values, exit codes and metrics from a running instance.
func runtimeNames(t *testing.T, tr tree) names {
	s := newStandalone(t)
	in := s.start(t, tr.bin)
	if tr.since("0.4.0") {
		s.addProtectedRoutes(t, in) // The firewall's metrics appear with its first requests.
	}
	s.degrade(t, in)
	s.awaitState(t, "logs/access.log", "after-degrade")
	s.awaitState(t, "status/httproute/default/after-degrade.yaml", "reason: Programmed")
	write(t, filepath.Join(s.dir, "changed.yaml"), meshConfig(5))
	if *record {
		return s.observe(t, tr, in)
	}
	// Statuses and metrics are updated asynchronously, so wait for the recorded names to appear.
	var found names
	wait.For(t, "the instance exposes the released names", func() error {
		found = s.observe(t, tr, in)
		return checkReleasedNames(t, "runtime", found)
	}, patiently)
	return found
}

func (s standalone) observe(t *testing.T, tr tree, in *instance.Instance) names {
	t.Helper()
	found := names{}
	command := func(name, flags string) {
		r := tr.run(t, s.dir, name+" -o json "+flags)
		found.addf("%s: exit %d", name, r.code)
		found.addJSON(name+": ", []byte(r.stdout))
	}
	command("aetherctl analyze manifests", "")
	command("aetherctl explain AET4001", "")
	for _, name := range []string{
		"status --check", "get processes", "get proxies", "get resources", "get identity",
		"config get --effective", "config diff changed.yaml", "config diff manifests/mesh.yaml",
	} {
		command("aetherctl "+name, "--state-dir state")
	}
	if tr.since("0.2.0") {
		command("aetherctl ca status", "--state-dir state")
	}
	if tr.since("0.3.0") {
		write(t, filepath.Join(s.dir, "ingress.yaml"), fixture.Ingress("shop", "/", "modsecurity-snippet=SecRule"))
		command("aetherctl analyze ingress.yaml", "")
		command("aetherctl bundle", "--state-dir state -f "+filepath.Join(t.TempDir(), "bundle.tar.gz"))
	}
	found.addMeshConfigDefaults(t, tr.run(t, s.dir, "aetherctl config get --effective -o json --state-dir state").stdout)
	// A release that lacks a page does not respond with JSON.
	for socket, paths := range map[string][]string{
		in.State.ControllerSocket(): {"/v1/proxies", "/v1/resources", "/v1/identity", "/v1/status", "/v1/problems", "/v1/config", "/v1/ca", "/v1/denials", "/v1/replicas"},
		in.State.ProxySocket():      {"/readyz", "/v1/resources", "/v1/traffic"},
	} {
		for _, path := range paths {
			found.addJSON(filepath.Base(socket)+" "+path+": ", get(t, socket, path))
		}
		found.addMetrics(t, filepath.Base(socket)+" /metrics: ", get(t, socket, "/metrics"))
	}
	line, _, _ := bytes.Cut(must.Get(os.ReadFile(filepath.Join(s.config.StateDir, "logs/access.log")))(t), []byte("\n"))
	found.addJSON("access.log: ", line)
	return found
}

// addMeshConfigDefaults adds the fields that no MeshConfig sets, from the output of "aetherctl config get".
// Their defaults are not in the CRD.
func (n names) addMeshConfigDefaults(t *testing.T, output string) {
	t.Helper()
	var fields []struct {
		Field, From string
		Value       json.RawMessage
	}
	must.NoError(t, json.Unmarshal([]byte(output), &fields))
	for _, f := range fields {
		if !strings.HasSuffix(f.From, "/default") {
			n.addf("MeshConfig %s default %s", f.Field, bytes.Join(bytes.Fields(f.Value), nil))
		}
	}
}

func get(t *testing.T, socket, path string) []byte {
	t.Helper()
	client := http.Client{Timeout: time.Minute, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", socket)
		},
	}}
	resp := must.Get(client.Get("http://aether" + path))(t)
	defer resp.Body.Close()
	return must.Get(io.ReadAll(resp.Body))(t)
}

var (
	enumField = regexp.MustCompile(`\.(kind|type|reason|state|severity|result|scope|from)$`)
	enumValue = regexp.MustCompile(`^"[\w./]+"$`)
)

// addJSON adds the path of every field in a JSON document, and the values of enum-like fields.
func (n names) addJSON(path string, document json.RawMessage) {
	var object map[string]json.RawMessage
	var array []json.RawMessage
	switch {
	case json.Unmarshal(document, &object) == nil:
		for key, value := range object {
			n[path+"."+key] = true
			n.addJSON(path+"."+key, value)
		}
	case json.Unmarshal(document, &array) == nil:
		for _, value := range array {
			n.addJSON(path+"[]", value)
		}
	case enumField.MatchString(path) && enumValue.Match(document):
		n.addf("%s = %s", path, document)
	}
}

// addMetrics adds the name, type and labels of Aether's metrics, and the values of enum-like labels.
func (n names) addMetrics(t *testing.T, prefix string, page []byte) {
	t.Helper()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	for name, family := range must.Get(parser.TextToMetricFamilies(bytes.NewReader(page)))(t) {
		if !metricName.MatchString(name) {
			continue
		}
		n.addf("%s%s %s", prefix, name, family.GetType())
		for _, metric := range family.GetMetric() {
			for _, label := range metric.GetLabel() {
				n.addf("%s%s{%s}", prefix, name, label.GetName())
				// Whether a status write ever finds nothing to change depends on timing.
				if enumField.MatchString("."+label.GetName()) && label.GetValue() != "unchanged" {
					n.addf("%s%s{%s=%q}", prefix, name, label.GetName(), label.GetValue())
				}
			}
		}
	}
}
