package main

import (
	"fmt"
	"slices"

	"sigs.k8s.io/yaml"
)

// expectedFailure is a test of the release that fails although no user is harmed.
type expectedFailure struct {
	Test   string `json:"test"`   // suite/TestName, with any subtests
	Output string `json:"output"` // text that the failure prints
	Kind   string `json:"kind"`
	Reason string `json:"reason"`
}

var kinds = []string{"prose", "internals", "raised-limit", "corrected-result"}

// parseExpected returns the expected failures by test.
func parseExpected(data []byte, release string) (map[string]expectedFailure, error) {
	var file struct {
		Release  string            `json:"release"`
		Failures []expectedFailure `json:"failures"`
	}
	if err := yaml.UnmarshalStrict(data, &file); err != nil {
		return nil, err
	}
	if file.Release != release {
		return nil, fmt.Errorf("release: is %q, but the latest is %s; start an empty list for it", file.Release, release)
	}
	byTest := map[string]expectedFailure{}
	for i, f := range file.Failures {
		switch {
		case f.Test == "" || f.Output == "" || f.Reason == "":
			return nil, fmt.Errorf("failures[%d]: needs test, output and reason", i)
		case !slices.Contains(kinds, f.Kind):
			return nil, fmt.Errorf("failures[%d].kind: must be one of %v; any other failure is a break", i, kinds)
		}
		byTest[f.Test] = f
	}
	return byTest, nil
}
