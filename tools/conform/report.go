package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/routing"
)

// result is the outcome of a profile's core or extended tests.
type result struct {
	Result     string `json:"result"`
	Statistics struct {
		Failed  int `json:"Failed"`
		Passed  int `json:"Passed"`
		Skipped int `json:"Skipped"`
	} `json:"statistics"`
	SupportedFeatures   []string `json:"supportedFeatures"`
	UnsupportedFeatures []string `json:"unsupportedFeatures"`
}

// meshGRPC is the only profile whose extended features have no tests.
const meshGRPC = "MESH-GRPC"

// profiles must all be in the report.
var profiles = []string{"GATEWAY-GRPC", "GATEWAY-HTTP", "GATEWAY-TCP", "GATEWAY-TLS", "GATEWAY-UDP", meshGRPC, "MESH-HTTP"}

// check verifies that a report has every profile and no failed or skipped test, and that each profile
// tested exactly the features that Aether claims.
func check(text []byte) error {
	var r struct {
		Profiles []struct {
			Name     string  `json:"name"`
			Core     result  `json:"core"`
			Extended *result `json:"extended"`
		} `json:"profiles"`
	}
	if err := yaml.Unmarshal(text, &r); err != nil {
		return err
	}
	var errs []error
	var reported []string
	for _, p := range r.Profiles {
		errs = append(errs, p.Core.check(p.Name+", core"))
		reported = append(reported, p.Name)
		claimed := gatewayFeatures()
		if strings.HasPrefix(p.Name, "MESH-") {
			claimed = meshFeatures()
		}
		switch {
		case p.Extended != nil:
			errs = append(errs, p.Extended.check(p.Name+", extended"), p.Extended.compare(p.Name, claimed))
		case p.Name != meshGRPC:
			errs = append(errs, fmt.Errorf("%s: no extended feature was tested", p.Name))
		}
	}
	if missing := without(profiles, reported); len(missing) > 0 {
		errs = append(errs, fmt.Errorf("missing profiles: %s", strings.Join(missing, ", ")))
	}
	return errors.Join(errs...)
}

// gatewayFeatures returns the features that Aether claims for Gateways.
func gatewayFeatures() (names []string) {
	for _, f := range routing.NewestFeatures() {
		names = append(names, string(f.Name))
	}
	return names
}

func (r result) check(what string) error {
	if s := r.Statistics; r.Result != "success" || s.Failed > 0 || s.Skipped > 0 || s.Passed == 0 {
		return fmt.Errorf("%s: %s, %d passed, %d failed, %d skipped", what, r.Result, s.Passed, s.Failed, s.Skipped)
	}
	return nil
}

// compare checks the tested features against table, ignoring features outside the profile.
func (r result) compare(profile string, table []string) error {
	var claimed []string
	for _, name := range table {
		if slices.Contains(r.SupportedFeatures, name) || slices.Contains(r.UnsupportedFeatures, name) {
			claimed = append(claimed, name)
		}
	}
	untested, unclaimed := without(claimed, r.SupportedFeatures), without(r.SupportedFeatures, claimed)
	if len(untested)+len(unclaimed) > 0 {
		return fmt.Errorf("%s: claimed and not tested: [%s], tested and not claimed: [%s]", profile, strings.Join(untested, " "), strings.Join(unclaimed, " "))
	}
	return nil
}
