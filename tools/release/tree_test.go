package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/process/version"
	"aether.io/aether/test/framework/must"
)

// These tests check the repository itself.
const repositoryRoot = "../../"

func TestChartsHaveTheTreesVersion(t *testing.T) {
	r := release{root: repositoryRoot, version: version.Base}
	if charts := must.Get(r.charts())(t); len(charts) < 2 {
		t.Fatalf("found only the charts %v", charts)
	}
	if err := r.checkCharts(); err != nil {
		t.Errorf("version.Base is %s:\n%v", version.Base, err)
	}
}

// The record names a module by whole elements of its path, such as `cobra` or `golang.org/x/{net,sys}`.
func TestDecisionRecordCoversDirectDependencies(t *testing.T) {
	const record = "docs/adr/0006-dependencies.md"
	table, _, _ := strings.Cut(string(must.Get(os.ReadFile(repositoryRoot+record))(t)), "## Alternatives")
	var names []string
	for _, cell := range regexp.MustCompile(`(?m)^\|[^|]+`).FindAllString(table, -1) {
		for _, m := range regexp.MustCompile("`([^`{]+)(?:{(.+?)}([^`]*))?`").FindAllStringSubmatch(cell, -1) {
			for choice := range strings.SplitSeq(m[2], ",") {
				names = append(names, m[1]+choice+m[3])
			}
		}
	}
	direct := regexp.MustCompile(`(?m)^(?:\t|require )(\S+) v\S+$`).FindAllStringSubmatch(string(must.Get(os.ReadFile(repositoryRoot+"go.mod"))(t)), -1)
	if len(direct) == 0 {
		t.Fatal("found no direct dependencies: check the pattern")
	}
	for _, m := range direct {
		if !slices.ContainsFunc(names, func(name string) bool { return strings.Contains("/"+m[1]+"/", "/"+name+"/") }) {
			t.Errorf("go.mod requires %s, which the table in %s lacks", m[1], record)
		}
	}
}
