package main

import (
	"slices"
	"strings"
	"testing"
)

func TestEachPatternNeedsAPassedTest(t *testing.T) {
	const output = "--- PASS: TestOne (0.1s)\n    --- PASS: TestOne/a_case (0.1s)\n--- SKIP: TestTwo (0.0s)\nPASS\n"
	for patterns, want := range map[string]bool{
		"": true, "TestOne": true, "TestO.* TestOne/a_.*": true,
		"TestO": false, "TestOne TestGone": false, "TestTwo": false, "TestOne/gone": false, "Test(": false,
	} {
		if err := selection(strings.Fields(patterns)).verify(output); (err == nil) != want {
			t.Errorf("%q: got %v, want success: %t", patterns, err, want)
		}
	}
}

func TestPatternsSelectWholeNames(t *testing.T) {
	want := []string{"-test.v", "-test.run=^(TestA.*)$|^(TestB)$/^(c)$"}
	if got := (selection{"TestA.*", "TestB/c"}).flags(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
