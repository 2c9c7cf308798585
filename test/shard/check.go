package main

import (
	"context"
	"errors"
	"fmt"
	"go/build/constraint"
	"path"
	"regexp"
	"slices"
	"strings"
)

// test is a top-level test or fuzz test.
type test struct {
	name, file string
	module     string          // a directory
	constraint constraint.Expr // nil if the file has none
}

// check reports the tests that no shard runs, and the patterns that match nothing, for which go test would pass.
func (s suite) check(ctx context.Context) error {
	files, err := readTree(ctx)
	if err != nil {
		return err
	}
	tests, err := files.tests()
	if err != nil {
		return err
	}
	plan, err := newPlanner()
	if err != nil {
		return err
	}
	var targets []string
	for _, shard := range s.shards {
		targets = append(targets, targetPrefix+shard)
	}
	if err := plan.visit(ctx, targets, nil); err != nil {
		return err
	}
	if err := compare(plan.selections, tests); err != nil {
		return err
	}
	fmt.Fprintf(s.out, "%d shards run all %d tests\n", len(s.shards), len(tests))
	return nil
}

var (
	testName       = regexp.MustCompile(`\bTest\w+`)
	testDefinition = regexp.MustCompile(`\nfunc ((?:Test|Fuzz)\w*)\(\w* ?\*testing\.[TF]\)`)
	buildLine      = regexp.MustCompile(`\n(//go:build .*)`)
)

func compare(selections []selection, tests []*test) error {
	var problems []error
	isRun := map[*test]bool{}
	for _, s := range selections {
		chosen, err := s.choose(tests)
		if err != nil {
			return err
		}
		if len(chosen) == 0 {
			problems = append(problems, fmt.Errorf("the pattern %q selects no test in %s", s.run, strings.Join(s.packages, ", ")))
		}
		for _, t := range chosen {
			isRun[t] = true
		}
		for _, name := range slices.Concat(unmatched(s.run, tests), unmatched(s.skip, tests)) {
			problems = append(problems, fmt.Errorf("a make file names %s, which matches no test", name))
		}
	}
	for _, t := range tests {
		if !isRun[t] {
			problems = append(problems, fmt.Errorf("%s: no shard runs %s; see the kinds of tests in CONTRIBUTING.md", t.file, t.name))
		}
	}
	return errors.Join(problems...)
}

// unmatched returns the names and prefixes in a valid pattern that lead to no test.
func unmatched(pattern string, tests []*test) []string {
	whole := regexp.MustCompile(pattern)
	return slices.DeleteFunc(testName.FindAllString(pattern, -1), func(name string) bool {
		return name == "TestMain" || slices.ContainsFunc(tests, func(t *test) bool { return strings.HasPrefix(t.name, name) && whole.MatchString(t.name) })
	})
}

func (t tree) tests() (tests []*test, err error) {
	isModule := map[string]bool{".": true}
	for _, f := range t {
		if path.Base(f.name) == "go.mod" {
			isModule[path.Dir(f.name)] = true
		}
	}
	for _, f := range t {
		if !f.isTest() {
			continue
		}
		module := path.Dir(f.name)
		for !isModule[module] {
			module = path.Dir(module)
		}
		var tags constraint.Expr
		header, body, _ := strings.Cut("\n"+string(f.data), "\npackage ")
		if line := buildLine.FindStringSubmatch(header); line != nil {
			tags, err = constraint.Parse(line[1])
			if err != nil {
				return nil, fmt.Errorf("%s: %w", f.name, err)
			}
		}
		for _, m := range testDefinition.FindAllStringSubmatch(body, -1) {
			tests = append(tests, &test{name: m[1], file: f.name, module: module, constraint: tags})
		}
	}
	return tests, nil
}
