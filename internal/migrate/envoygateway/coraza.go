package envoygateway

import (
	"cmp"
	"encoding/json"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/seclang"
)

type wasmModule struct {
	Name   string `json:"name"`
	RootID string `json:"rootID"`
	// Code holds an image or a URL.
	Code     json.RawMessage `json:"code"`
	FailOpen bool            `json:"failOpen" differs:"an enforcing firewall rejects requests while it is unavailable"`
	Config   struct {
		Sets    map[string][]string `json:"directives_map"`
		Default string              `json:"default_directives"`

		PerHost raw `json:"per_authority_directives" unsupported:"give the routes of each host their own InspectionPolicy"`
		Labels  raw `json:"metric_labels" ignored:"the firewall has its own metrics"`
	} `json:"config"`
}

type dynamicModule struct {
	Name       string `json:"name"`
	FilterName string `json:"filterName"`
	Config     struct {
		Directives []string `json:"directives"`

		Mode     raw `json:"mode" ignored:"the firewall inspects only requests"`
		Version  raw `json:"crs_version" differs:"each release of Aether has one version of the rule set"`
		Metrics  raw `json:"metrics" ignored:"the firewall has its own metrics"`
		Metadata raw `json:"metadata" ignored:"the access log always names the rules that matched"`
	} `json:"config"`
}

// convertCoraza returns the firewall that replaces a policy's modules, or nil.
func (b *authBuilder) convertCoraza(wasm []wasmModule, dynamic []dynamicModule) *configv1.Firewall {
	switch count := len(wasm) + len(dynamic); {
	case count == 0 && !b.merges && (b.at.Kind != object.Gateway || b.at.section != "") && b.c.hasExtension(hasModules):
		return &configv1.Firewall{Mode: configv1.FirewallDisabled} // The policy replaces less specific ones as a whole.
	case count == 0:
		return nil
	case count > 1:
	case len(wasm) == 1 && strings.Contains(string(wasm[0].Code), "coraza"):
		config := wasm[0].Config
		return b.convertDirectives("spec.wasm[0].config", config.Sets[config.Default])
	case len(dynamic) == 1 && cmp.Or(dynamic[0].FilterName, dynamic[0].Name) == "coraza-waf":
		return b.convertDirectives("spec.dynamicModule[0].config", dynamic[0].Config.Directives)
	}
	b.fail("spec", "Aether runs no Wasm or dynamic modules, and converts only a single Coraza module")
	return nil
}

func (b *authBuilder) convertDirectives(field string, directives []string) *configv1.Firewall {
	c := seclang.Config{Firewall: configv1.Firewall{Mode: configv1.FirewallEnforce}}
	err := c.Read(strings.Join(directives, "\n"))
	switch {
	case err != nil:
		b.fail(field, "%v", err)
		return nil
	case c.Mode == configv1.FirewallDisabled:
	case !c.CoreRules:
		b.fail(field, "the directives do not include @owasp_crs/*.conf, and the firewall has no other rules")
		return nil
	default:
		b.Differs(field, "%s", seclang.Differences)
	}
	return &c.Firewall
}

func hasModules(e effective) bool {
	spec := specOf[extensionSpec](e)
	return len(spec.Wasm)+len(spec.DynamicModule) > 0
}
