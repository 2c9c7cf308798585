package main

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/model/slice"
)

// planner finds the test commands of make targets in the output of "make --dry-run".
type planner struct {
	makefile   string
	visited    map[string]bool
	selections []selection
}

func newPlanner() (*planner, error) {
	top, err := os.ReadFile("Makefile")
	if err != nil {
		return nil, err
	}
	const parts = "tools/make/*.mk"
	names, err := filepath.Glob(parts)
	if err != nil {
		return nil, err
	}
	var included []byte
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		included = append(included, data...)
	}
	text := strings.Replace(string(top), "include $(wildcard "+parts+")", string(included), 1)
	// Even a dry run executes each line that mentions $(MAKE), and some of those remove clusters.
	return &planner{makefile: strings.ReplaceAll(text, "$(MAKE)", "make"), visited: map[string]bool{}}, nil
}

// visit adds the selections of targets, and of the targets that their recipes make. Variables have the form NAME=value.
func (p *planner) visit(ctx context.Context, targets, variables []string) error {
	key := func(target string) string { return fmt.Sprint(target, variables) }
	targets = slice.Filter(targets, func(target string) bool { return !p.visited[key(target)] })
	if len(targets) == 0 {
		return nil
	}
	for _, target := range targets {
		p.visited[key(target)] = true
	}
	cmd := makeCommand(ctx, slices.Concat([]string{"--dry-run", "--silent", "--file=-"}, targets, variables)...)
	cmd.Stdin = strings.NewReader(p.makefile)
	script, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("make --dry-run %s: %w\n%s", strings.Join(targets, " "), err, script)
	}

	var plain []string // One make serves all the targets that need no further variables.
	for _, words := range splitCommands(string(script)) {
		p.selections = append(p.selections, selectionsOf(words)...)
		next, assigned := madeBy(words)
		if len(assigned) == 0 {
			plain = append(plain, next...)
			continue
		}
		if err := p.visit(ctx, next, slices.Concat(variables, assigned)); err != nil {
			return err
		}
	}
	return p.visit(ctx, plain, variables)
}

// madeBy returns the targets and variables of a command that calls make or stages.sh.
func madeBy(words []string) (targets, variables []string) {
	i := slices.IndexFunc(words, func(w string) bool { return w == "make" || path.Base(w) == "stages.sh" })
	if i < 0 {
		return nil, nil
	}
	for _, word := range words[i+1:] {
		switch {
		case strings.HasPrefix(word, "-"):
		case strings.Contains(word, "="):
			variables = append(variables, word)
		default:
			targets = append(targets, strings.Fields(word)...)
		}
	}
	return targets, variables
}

var (
	shellToken = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|[^\s'";&|])+|[;&|\n]`)
	quoted     = regexp.MustCompile(`'([^']*)'|"([^"]*)"`)
)

// splitCommands returns the words of each simple command in a shell script. It expands nothing.
func splitCommands(script string) (commands [][]string) {
	var words []string
	for _, token := range shellToken.FindAllString(strings.ReplaceAll(script, "\\\n", " ")+"\n", -1) {
		if slices.Contains([]string{";", "&", "|", "\n"}, token) {
			commands = append(commands, words)
			words = nil
		} else {
			words = append(words, quoted.ReplaceAllString(token, "$1$2"))
		}
	}
	return commands
}
