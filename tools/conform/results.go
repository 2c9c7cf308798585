package main

import (
	"bufio"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// results holds the outcome of a run.
type results struct {
	passed, failed, skipped []string // the names of tests
	failures                []string // the lines that match failureLine
}

// failureLine matches the lines that tell why a run failed, also outside a test.
var failureLine = regexp.MustCompile(`^\s*(--- FAIL|panic|Error|Messages):|timeout while waiting`)

// resultLine matches the line that the suite's hook prints after each test.
var resultLine = regexp.MustCompile(`^conformance: (PASS|FAIL|SKIP) (\S+)$`)

// readResults prints and collects the test results in the suite's output.
func readResults(out io.Reader) (results, error) {
	var r results
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 16<<20) // lines can contain whole objects
	for lines.Scan() {
		if failureLine.Match(lines.Bytes()) {
			r.failures = append(r.failures, strings.TrimSpace(lines.Text()))
		}
		m := resultLine.FindStringSubmatch(lines.Text())
		switch {
		case m == nil:
			continue
		case m[1] == "PASS":
			r.passed = append(r.passed, m[2])
		case m[1] == "FAIL":
			r.failed = append(r.failed, m[2])
		default:
			r.skipped = append(r.skipped, m[2])
		}
		fmt.Printf("%s %s\n", m[1], m[2])
	}
	return r, lines.Err()
}

// dedicatedTests need the feature GatewayInfrastructure, which only a class with dedicated proxies claims.
var dedicatedTests = []string{"GatewayInfrastructureMetadata", "GatewayInvalidParametersRef"}

// checkShared verifies that a run with shared proxies skipped no test except dedicatedTests. The report does
// not show that, because it omits the tests of unclaimed features and the tests that belong to no profile.
func checkShared(r results) error {
	if skipped := without(r.skipped, dedicatedTests); len(skipped) > 0 {
		return fmt.Errorf("tests were skipped: %s", strings.Join(skipped, ", "))
	}
	return nil
}

// checkDedicated verifies that a run with dedicated proxies passed the tests that the other runs may skip.
func checkDedicated(r results) error {
	if missing := without(dedicatedTests, r.passed); len(missing) > 0 {
		return fmt.Errorf("tests did not run: %s", strings.Join(missing, ", "))
	}
	return nil
}
