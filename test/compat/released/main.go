// Command released runs the latest release's own component tests against the programs in AETHER_PROGRAMS. It fails if a
// test fails that expected-failures.yaml does not list. Run it in the repository's root:
//
//	released [-run REGEXP] [-events FILE] [SUITE...]
//
// A suite is a directory of test/component. The default is all that start the programs.
package main

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"

	"aether.io/aether/test/cluster/build"
)

//go:embed expected-failures.yaml
var expectedFailures []byte

func main() {
	only := flag.String("run", "", "run only the tests that match")
	events := flag.String("events", os.DevNull, "file for the output of go test -json")
	flag.Parse()
	if err := run(context.Background(), flag.Args(), *only, *events); err != nil {
		fmt.Fprintln(os.Stderr, "released:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, suites []string, only, eventFile string) error {
	if !filepath.IsAbs(os.Getenv("AETHER_PROGRAMS")) { // Without it, the release would test itself.
		return errors.New("AETHER_PROGRAMS must be an absolute path; run make released-test")
	}
	release := build.LatestRelease().Version
	expected, err := parseExpected(expectedFailures, release)
	if err != nil {
		return fmt.Errorf("expected-failures.yaml: %w", err)
	}
	tree, err := build.Revision(ctx, ".", release, os.Stderr)
	if err != nil {
		return err
	}
	complete := len(suites) == 0 && only == ""
	if len(suites) == 0 {
		suites, err = suitesWithPrograms(tree)
		if err != nil {
			return err
		}
	}
	events, err := os.Create(eventFile)
	if err != nil {
		return err
	}
	defer events.Close()

	fmt.Printf("running the suites %v of %s\n", suites, release)
	cmd := exec.CommandContext(ctx, "go", "test", "-json", "-count=1", "-vet=off", "-tags=component", "-timeout=40m", "-p=2", "-parallel=4", "-run="+only)
	for _, suite := range suites {
		cmd.Args = append(cmd.Args, "./test/component/"+suite)
	}
	var output bytes.Buffer
	cmd.Dir = tree
	cmd.Stdout = io.MultiWriter(&output, events)
	cmd.Stderr = os.Stderr
	err = cmd.Run()
	if err != nil && cmd.ProcessState.ExitCode() != 1 { // 1 stands for failed tests
		return fmt.Errorf("go test: %w", err)
	}
	results, err := parseEvents(&output)
	if err != nil {
		return err
	}
	return judge(os.Stdout, results, expected, complete)
}

var startsPrograms = regexp.MustCompile(`\bprograms\.(Dir|Path)\(|/framework/testbed"`)

// suitesWithPrograms omits the suites that link the release's own code instead, because they say nothing about this tree.
func suitesWithPrograms(tree string) (suites []string, err error) {
	files, err := filepath.Glob(filepath.Join(tree, "test/component/*/*_component_test.go"))
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		if startsPrograms.Match(data) {
			suites = append(suites, filepath.Base(filepath.Dir(file)))
		}
	}
	return slices.Compact(suites), nil
}
