//go:build component

package ingress_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/must"
)

// record applies changes to the input of traces.
func (r *rig) record(changes []object.Change) {
	r.translation = nil
	for _, c := range changes {
		r.objects[c.Key] = c.Object
		if c.Object == nil {
			delete(r.objects, c.Key)
		}
	}
}

// trace traces a request as "aetherctl trace --standalone --complete" does.
func (r *rig) trace(t *testing.T, req request) *trace.Result {
	t.Helper()
	if r.translation == nil {
		var documents []analyze.Document
		for k, o := range r.objects {
			documents = append(documents, analyze.Document{Key: k, Object: o})
		}
		config := analyze.Config{ControllerName: controller, ReleaseNamespace: release, Standalone: true, Complete: true}
		r.translation = must.Get(analyze.Translate(config, documents))(t)
	}
	in := trace.Input{URL: req.url, Method: req.method, Port: uint16(req.port()), Client: netip.MustParseAddr("127.0.0.1")}
	for name, value := range req.headers {
		in.Headers = append(in.Headers, name+": "+value)
	}
	if req.tls != nil && req.tls.ServerName != "" {
		host := strings.Split(req.url, "/")[2]
		in.URL = strings.Replace(req.url, host, req.tls.ServerName, 1)
		in.Headers = append(in.Headers, "host: "+host)
	}
	return must.Get(trace.Run(r.translation, trace.Installation{}, "edge/web", must.Get(trace.NewRequest(in))(t)))(t)
}

// maxRepeats is high enough that no outcome with a share of 10% is missed by chance.
const maxRepeats = 300

// expectTrace compares the trace of a request with Envoy's response. If the trace has several outcomes, it repeats the
// request until Envoy has produced each of them.
func (r *rig) expectTrace(t *testing.T, req request, got response) *trace.Result {
	t.Helper()
	result := r.trace(t, req)
	fail := func(problem string) {
		t.Helper()
		brief := *result
		brief.Candidates = nil
		t.Errorf("%s %s with %v: %s\ntrace: %s", req.method, req.url, req.headers, problem, must.Get(json.Marshal(brief))(t))
	}
	seen := map[int]bool{}
	for range maxRepeats {
		i := slices.IndexFunc(result.Outcomes, func(o trace.Outcome) bool { return r.predicts(o, got) })
		if i < 0 {
			if !isConditional(result, req, got) {
				fail(fmt.Sprintf("the trace does not predict %q (backend's Host: %q)", got.summary(), got.seen.Host))
			}
			return result
		}
		seen[i] = true
		if len(seen) == len(result.Outcomes) {
			return result
		}
		got = must.Get(r.send(t, req))(t)
	}
	fail(fmt.Sprintf("Envoy produces only %d of the outcomes", len(seen)))
	return result
}

func (r *rig) predicts(o trace.Outcome, got response) bool {
	switch {
	case got.backend == "":
		redirects := got.status/100 == 3
		return int(o.Status) == got.status && (o.Location == got.header.Get("Location") || !redirects && o.Location == "")
	case !r.hasEndpoint(o.Backend, r.ports[got.backend]):
		return false
	case got.seen.Backend == "": // the backend does not echo the request
		return true
	case got.certificate == "backend": // TLS passes through, so the trace knows no request
		return o.Host == "" && o.Path == ""
	}
	return o.Host == got.seen.Host && o.Path == got.seen.Path
}

// hasEndpoint reports whether namespace/service:port has an endpoint on a local port.
func (r *rig) hasEndpoint(backend string, port int) bool {
	for k, o := range r.objects {
		slice, is := o.(*discoveryv1.EndpointSlice)
		if !is {
			continue
		}
		k.Kind, k.Name = object.Service, slice.Labels[discoveryv1.LabelServiceName]
		for _, p := range r.objects[k].(*corev1.Service).Spec.Ports {
			serves := func(e discoveryv1.EndpointPort) bool { return ptr.Deref(e.Name, "") == p.Name && int(*e.Port) == port }
			if backend == fmt.Sprintf("%s/%s:%d", k.Namespace, k.Name, p.Port) && slices.ContainsFunc(slice.Ports, serves) {
				return true
			}
		}
	}
	return false
}

// isConditional reports whether a response comes from a setting that the trace names, but does not evaluate.
func isConditional(result *trace.Result, req request, got response) bool {
	names := func(setting string, restricts bool) bool {
		return slices.ContainsFunc(result.Policies, func(p trace.Policy) bool {
			return p.Restricts == restricts && strings.Contains(p.Detail, setting)
		})
	}
	switch {
	case got.status == 403 && strings.Contains(strings.Join(result.Notes, " "), "may reject the request; its decision is unknown"):
		return true
	case strings.Contains(strings.Join(result.Notes, " "), "assumes a valid one with an empty subject"):
		return got.status == http.StatusBadRequest || req.tls != nil && result.Outcomes[0].Status == http.StatusForbidden
	case got.backend == "pages":
		return strings.Contains(strings.Join(result.Notes, " "), "the status of the error page")
	case got.seen.Backend != "":
		return false
	}
	switch got.status {
	case http.StatusForbidden:
		return got.body == deniedAddress && names("clientIP", true) || got.body == "Forbidden.\n" && names("external", true)
	case http.StatusUnauthorized:
		return names("basic", true) || names("external", true)
	case http.StatusFound:
		return names("external", true)
	case http.StatusInternalServerError:
		return names("external", true) || names("errorPages", false)
	case http.StatusRequestEntityTooLarge:
		return names("maxRequestBody", false)
	case http.StatusGatewayTimeout:
		return names("timeouts", false)
	}
	return false
}
