package main

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/must"
)

func TestExpectedFailuresAreValid(t *testing.T) {
	must.Get(parseExpected(expectedFailures, build.LatestRelease().Version))(t)
	for _, text := range []string{
		"release: 0.1.0",
		"{release: 1.0.0, failures: [{test: a, output: b, kind: flaky, reason: c}]}",
		"{release: 1.0.0, failures: [{test: a, output: b, kind: prose}]}",
	} {
		if _, err := parseExpected([]byte(text), "1.0.0"); err == nil {
			t.Errorf("accepted %s", text)
		}
	}
}

func TestOnlyListedFailuresAreAccepted(t *testing.T) {
	event := func(action, suite, test, output string) string {
		return fmt.Sprintf(`{"Action":%q,"Package":"x/%s","Test":%q,"Output":%q}`, action, suite, test, output)
	}
	parents := event("fail", "s", "TestA", "") + event("fail", "s", "", "")
	listed := event("fail", "s", "TestA/text", "old words") + parents
	expected := map[string]expectedFailure{"s/TestA/text": {Output: "old words"}}
	for name, c := range map[string]struct{ events, want string }{
		"the listed failure":    {listed + event("pass", "s", "TestB", ""), ""},
		"another test":          {listed + event("fail", "s", "TestB", ""), "s/TestB fails"},
		"another subtest":       {listed + event("fail", "s", "TestA/code", "old words"), "s/TestA/code fails"},
		"another cause":         {event("fail", "s", "TestA/text", "timeout") + parents, "s/TestA/text fails"},
		"a test without an end": {listed + event("run", "s", "TestB", ""), "s/TestB fails"},
		"a panic":               {listed + event("output", "s", "TestA", "panic: nil"), "s/TestA fails"},
		"a suite without tests": {listed + event("fail", "other", "", ""), "other fails"},
		"a repaired test":       {event("pass", "s", "TestA/text", ""), "does not fail"},
		"a misspelled test":     {event("pass", "s", "TestB", ""), "does not fail"},
		"nothing":               {"", "no test has run"},
	} {
		results := must.Get(parseEvents(strings.NewReader(c.events)))(t)
		err := judge(t.Output(), results, expected, true)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
