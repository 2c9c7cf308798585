package main

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

const modulePath = "aether.io/aether/"

// selection holds the arguments of "go test" that choose tests.
type selection struct {
	module    string   // a directory
	packages  []string // directories, each with an optional "/..."
	tags      []string
	run, skip string
}

// selectionsOf returns nothing for a command that runs no tests.
func selectionsOf(words []string) []selection {
	runs := func(program string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return path.Base(w) == program })
	}
	if runs("conform") && !runs("go") {
		return []selection{{module: "test/conformance", packages: []string{"test/conformance"}}}
	}
	isGoTest := runs("go") && slices.Contains(words, "test")
	isWrapper := runs("gotestsum") && slices.Contains(words, "--")
	if !isGoTest && !isWrapper {
		return nil
	}

	s := selection{
		module: cmp.Or(flagValue(words, "-C"), "."), tags: strings.Split(flagValue(words, "-tags"), ","),
		run: flagValue(words, "-run"), skip: flagValue(words, "-skip"),
	}
	for _, word := range words {
		if strings.HasPrefix(word, "./") || strings.HasPrefix(word, modulePath) {
			s.packages = append(s.packages, path.Join(s.module, strings.TrimPrefix(word, modulePath)))
		}
	}
	inGuest := strings.Fields(flagValue(splitCommands(flagValue(words, "-exec"))[0], "-tests"))
	if len(inGuest) == 0 {
		return []selection{s}
	}
	var list []selection
	for _, pattern := range inGuest {
		name, _, _ := strings.Cut(pattern, "/")
		s.run = "^" + name + "$"
		list = append(list, s)
	}
	return list
}

// flagValue returns the last value of a flag.
func flagValue(words []string, flag string) (value string) {
	for i, word := range words {
		if rest, joined := strings.CutPrefix(word, flag+"="); joined {
			value = rest
		} else if i > 0 && words[i-1] == flag {
			value = word
		}
	}
	return value
}

// choose returns the tests that the selection runs.
func (s selection) choose(tests []*test) (chosen []*test, err error) {
	run, err := regexp.Compile(s.run)
	if err != nil {
		return nil, err
	}
	skip, err := regexp.Compile(cmp.Or(s.skip, "^$"))
	if err != nil {
		return nil, err
	}
	for _, t := range tests {
		if s.compiles(t) && run.MatchString(t.name) && !skip.MatchString(t.name) {
			chosen = append(chosen, t)
		}
	}
	return chosen, nil
}

func (s selection) compiles(t *test) bool {
	dir := path.Dir(t.file)
	covers := func(pattern string) bool {
		prefix, recursive := strings.CutSuffix(pattern, "...")
		return pattern == dir || recursive && strings.HasPrefix(dir+"/", prefix)
	}
	isSet := func(tag string) bool { return tag == "linux" || tag == "unix" || slices.Contains(s.tags, tag) }
	hasTags := t.constraint == nil || t.constraint.Eval(isSet)
	return t.module == s.module && hasTags && slices.ContainsFunc(s.packages, covers)
}
