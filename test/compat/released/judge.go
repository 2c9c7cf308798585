package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"aether.io/aether/internal/model/abridge"
)

// result is the result of a suite, a test or a subtest.
type result struct {
	action string // "pass", "skip" or "fail"
	output strings.Builder
}

// parseEvents reads the output of go test -json. The keys are paths such as "suite/TestName/subtest". A test that
// never ends has failed.
func parseEvents(r io.Reader) (map[string]*result, error) {
	results := map[string]*result{}
	for events := json.NewDecoder(r); events.More(); {
		var e struct{ Action, Package, Test, Output string }
		if err := events.Decode(&e); err != nil {
			return nil, fmt.Errorf("parse the output of go test: %w", err)
		}
		name := strings.TrimSuffix(path.Base(e.Package)+"/"+e.Test, "/")
		if e.Package == "" {
			name = "build"
		}
		if results[name] == nil {
			results[name] = &result{action: "fail"}
		}
		results[name].output.WriteString(e.Output)
		if e.Action == "pass" || e.Action == "skip" {
			results[name].action = e.Action
		}
	}
	return results, nil
}

// judge prints the failures and skips. It returns an error for each break, and for each expected failure that did not
// occur. complete says that all tests were selected.
func judge(out io.Writer, results map[string]*result, expected map[string]expectedFailure, complete bool) error {
	var problems []error
	var tests, passed int
	names := slices.Sorted(maps.Keys(results))
	for _, name := range names {
		r := results[name]
		if strings.Count(name, "/") == 1 {
			tests++
			if r.action == "pass" {
				passed++
			}
		}
		output := r.output.String()
		crashed := strings.Contains("\n"+output, "\npanic: ") // The suite's other tests have not run.
		isFailedPart := func(other string) bool { return strings.HasPrefix(other, name+"/") && results[other].action == "fail" }
		excuse, listed := expected[name]
		switch {
		case r.action == "pass":
		case r.action == "skip":
			fmt.Fprintf(out, "skipped: %s\n%s", name, output)
		case !crashed && slices.ContainsFunc(names, isFailedPart):
		case !crashed && listed && strings.Contains(output, excuse.Output):
			fmt.Fprintf(out, "expected (%s): %s\n", excuse.Kind, name)
		default:
			fmt.Fprintf(out, "--- FAIL: %s\n%s\n", name, abridge.Text(output, 4000))
			problems = append(problems, fmt.Errorf("%s fails, so this tree breaks the release's users", name))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(expected)) {
		r, ran := results[name]
		if ran && r.action != "fail" || !ran && complete {
			problems = append(problems, fmt.Errorf("%s does not fail; remove it from expected-failures.yaml", name))
		}
	}
	if tests == 0 {
		problems = append(problems, errors.New("no test has run"))
	}
	fmt.Fprintf(out, "%d of %d tests pass\n", passed, tests)
	return errors.Join(problems...)
}
