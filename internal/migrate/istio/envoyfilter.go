package istio

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
)

const outboundContext = "SIDECAR_OUTBOUND"

type envoyFilterSpec struct {
	WorkloadSelector workloadSelector `json:"workloadSelector"`
	TargetRefs       []targetRef      `json:"targetRefs"`
	Priority         int32            `json:"priority"`
	Patches          []configPatch    `json:"configPatches"`
}

type configPatch struct {
	ApplyTo string          `json:"applyTo"`
	Match   json.RawMessage `json:"match"`
	Patch   struct {
		Operation   string          `json:"operation"`
		FilterClass string          `json:"filterClass"`
		Value       json.RawMessage `json:"value"`
	} `json:"patch"`
}

type patchMatch struct {
	Context  string
	Listener struct{ PortNumber int32 }
}

var (
	jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

	// A known patch has no other keys or strings than these.
	proxyProtocolWords = regexp.MustCompile(`^"(listener_filters|name|typed_config|@type|[\w./]*(proxy_protocol|tls_inspector)(\.v3\.\w+)?)"$`)
	serverHeaderWords  = regexp.MustCompile(`^"(name|typed_config|@type|[\w./]*http_connection_manager[\w.]*|server_header_transformation|PASS_THROUGH|APPEND_IF_ABSENT)"$`)
	removedHeaderWords = regexp.MustCompile(`^"(response_headers_to_remove|[a-z][-a-z0-9]*)"$`)
)

// is reports whether the patch adds a setting, and has nothing but the given words.
func (p configPatch) is(setting string, words *regexp.Regexp) bool {
	text := string(p.Patch.Value)
	return p.Patch.Operation != "REMOVE" && strings.Contains(text, setting) &&
		!slices.ContainsFunc(jsonString.FindAllString(text, -1), func(word string) bool { return !words.MatchString(word) })
}

func (c *converter) readFilters() {
	for _, s := range c.Subjects("EnvoyFilter") {
		var spec envoyFilterSpec
		s.Decode(&spec)
		var contexts []string
		for i, patch := range spec.Patches {
			var match patchMatch
			_ = json.Unmarshal(patch.Match, &match) // Without a valid match, the patch counts for all proxies.
			field := indexed("spec.configPatches", i)
			if foreign.MayCheckAccess(patch.Patch.Value) {
				s.Close(field, "Aether runs no custom Envoy configuration, and this patch may check access")
				contexts = append(contexts, match.Context)
			} else {
				patch.convert(s, field, match, c.selectedGateways(s.Key.Namespace, spec.WorkloadSelector.Labels))
			}
		}
		if slices.Contains(contexts, outboundContext) {
			c.outboundFilters = append(c.outboundFilters, outboundFilter{s, spec.WorkloadSelector.Labels})
		}
		p := &policy{Subject: s}
		p.denyAll()
		switch contexts := slice.Where(distinct(contexts), func(name string) bool { return name != outboundContext }); {
		case slices.Equal(contexts, []string{"GATEWAY"}) && len(spec.TargetRefs) == 0:
			c.attachToGateways(p, spec.WorkloadSelector.Labels)
		case len(contexts) > 0:
			c.attach(p, attachment{Selector: selector{spec.WorkloadSelector.Labels}, TargetRefs: spec.TargetRefs})
		}
	}
	for _, s := range c.Subjects("WasmPlugin") {
		var whole struct{ Spec attachment }
		_ = json.Unmarshal(s.Raw, &whole) // Without valid targets, the plugin counts for its whole namespace.
		s.Close("", "Aether runs no Wasm modules, and this plugin may check access")
		p := &policy{Subject: s}
		p.denyAll()
		c.attach(p, whole.Spec)
	}
}

func (p configPatch) convert(s *migrate.Subject, field string, match patchMatch, gateways []*gateway) {
	atGateways := len(gateways) > 0 && !strings.HasPrefix(match.Context, "SIDECAR") && match.Listener.PortNumber == 0
	switch {
	case p.is("server_header_transformation", serverHeaderWords):
		s.Differs(field, "Aether passes the backend's Server header on, and adds none")
	case atGateways && p.is("proxy_protocol", proxyProtocolWords):
		for _, g := range gateways {
			g.requireProxyProtocol()
			s.Share(g.parameters)
		}
	case p.is("response_headers_to_remove", removedHeaderWords):
		s.Unsupported(field, "add a ResponseHeaderModifier to the routes for the headers that backends send; Aether adds no Server or x-envoy header")
	case bytes.Contains(p.Patch.Value, []byte("compressor")):
		s.Unsupported(field, "set compression in a TrafficPolicy for the Gateway")
	default:
		s.Unsupported(field, "Aether runs no custom Envoy configuration; check that no protection depends on this patch")
	}
}
