package main

import (
	"fmt"
	"regexp"
	"strings"
)

// selection lists regular expressions for the whole names of Go tests, such as TestA.* or TestB/subtest.
type selection []string

// flags returns the flags with which a test binary runs the selected tests.
func (s selection) flags() []string {
	if len(s) == 0 {
		return nil
	}
	var anchored []string
	for _, pattern := range s {
		anchored = append(anchored, "^("+strings.ReplaceAll(pattern, "/", ")$/^(")+")$")
	}
	return []string{"-test.v", "-test.run=" + strings.Join(anchored, "|")}
}

// verify returns an error unless each pattern matches a test that passed. A test binary also succeeds when a selected
// test was renamed or skipped.
func (s selection) verify(output string) error {
	for _, pattern := range s {
		passed, err := regexp.MatchString(`--- PASS: (`+strings.ReplaceAll(pattern, "/", ")/(")+`) \(`, output)
		if err != nil {
			return fmt.Errorf("-tests: %w", err)
		}
		if !passed {
			return fmt.Errorf("-tests: %s matches no test that passed", pattern)
		}
	}
	return nil
}
