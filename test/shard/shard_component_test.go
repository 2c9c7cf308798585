//go:build component

package main

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

// Each shard appends its name to "ran". It hangs or fails while a file says so.
const shardRules = `
clusters-down:
	@rm -rf ran.cluster
shard-%:
	@echo $*$(TESTFLAGS) >> ran
	@mkdir ran.cluster # fails if an earlier shard has left its cluster
	@if [ -e edit.$* ]; then echo more >> code.go; fi
	@if [ -e hang.$* ]; then echo hanging; exec sleep 600; fi
	@[ ! -e fail.$* ]
`

func newRepository(t *testing.T, makefile string, shards ...string) suite {
	programs.Track(t, "test/shard")
	t.Chdir(t.TempDir())
	must.NoError(t, exec.Command("git", "init", "--quiet").Run())
	write(t, "Makefile", makefile)
	write(t, ".gitignore", "ran*\nhang.*\nfail.*\nedit.*\n")
	return suite{shards: shards, records: t.TempDir(), out: t.Output()}
}

func write(t *testing.T, name, text string) {
	t.Helper()
	must.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
	must.NoError(t, os.WriteFile(name, []byte(text), 0o644))
}

// interrupter cancels a run when a shard hangs.
type interrupter struct {
	output []byte
	cancel func()
}

func (w *interrupter) Write(p []byte) (int, error) {
	w.output = append(w.output, p...)
	if bytes.Contains(w.output, []byte("hanging")) {
		w.cancel()
	}
	return len(p), nil
}

func expectRun(t *testing.T, s suite, shards string, success bool) string {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	w := &interrupter{cancel: cancel}
	s.out = w
	write(t, "ran", "")
	err := s.run(ctx)
	ran := strings.Join(strings.Fields(string(must.Get(os.ReadFile("ran"))(t))), " ")
	if ran != shards || (err == nil) != success {
		t.Fatalf("ran %q with the error %v; want %q and success=%t\n%s", ran, err, shards, success, w.output)
	}
	if err := s.status(t.Context()); (err == nil) != success {
		t.Fatalf("status: %v; want success=%t", err, success)
	}
	return string(w.output)
}

func TestAnInterruptedRunResumes(t *testing.T) {
	s := newRepository(t, shardRules, "a", "b", "c", "d")
	t.Setenv("TESTFLAGS", "-short")
	write(t, "fail.b", "")
	write(t, "hang.c", "")
	expectRun(t, s, "a b c", false)

	must.NoError(t, os.Remove("hang.c"))
	if out := expectRun(t, s, "c d b", false); !strings.Contains(out, "a: reusing") {
		t.Errorf("the output does not name the reused shard:\n%s", out)
	}
	must.NoError(t, os.Remove("fail.b"))
	expectRun(t, s, "b", true)
	expectRun(t, s, "", true)
}

func TestResultsFollowTheContent(t *testing.T) {
	s := newRepository(t, shardRules, "check", "slow")
	write(t, "code.go", "one")
	write(t, "guide_test.go", "//go:build cluster\nread(\"test/guide.md\")")
	expectRun(t, s, "check slow", true)
	must.NoError(t, exec.Command("git", "add", "code.go").Run())
	expectRun(t, s, "", true)

	write(t, "code.go", "two")
	expectRun(t, s, "check slow", true)
	write(t, "code.go", "one")
	expectRun(t, s, "", true)
	write(t, "test/other.md", "prose")
	expectRun(t, s, "check", true)
	write(t, "test/guide.md", "commands")
	expectRun(t, s, "check slow", true)
}

func TestAnEditDuringAShardVoidsItsResult(t *testing.T) {
	s := newRepository(t, shardRules, "a", "b")
	write(t, "edit.a", "")
	expectRun(t, s, "a", false)
	must.NoError(t, os.Remove("edit.a"))
	must.NoError(t, os.Remove("code.go"))
	expectRun(t, s, "a b", true)
}

func TestCheckFindsWhatNoShardRuns(t *testing.T) {
	const makefile = `
shard-a:
	@touch ran; $(MAKE) inner PACKAGES='./slow ./other'
	@tools/make/stages.sh -- 'unit guest'
.PHONY: unit
unit:
	gotestsum -- ./...
inner:
	go test -tags long -run '^(TestLong|TestNamed$$)' -skip '^TestLongSkipped' $(PACKAGES)
guest:
	go test -tags long -exec "guest -tests 'TestLongSkipped/sub'" ./slow
`
	source := func(tag string, names ...string) string {
		return "//go:build " + tag + "\n\npackage p\n\nfunc " + strings.Join(names, "(t *testing.T) {}\nfunc ") + "(t *testing.T) {}\n"
	}
	for name, c := range map[string]struct{ file, text, want string }{
		"all are run":           {"other/new_test.go", source("long", "TestLongNew"), ""},
		"another package":       {"new/new_test.go", source("long", "TestLongNew"), "no shard runs TestLongNew"},
		"another name":          {"slow/new_test.go", source("long", "TestNew"), "no shard runs TestNew"},
		"another tag":           {"slow/new_test.go", source("lnog", "TestLongNew"), "no shard runs TestLongNew"},
		"a skipped name":        {"slow/new_test.go", source("long", "TestLongSkippedToo"), "no shard runs TestLongSkippedToo"},
		"another module":        {"unit/go.mod", "", "no shard runs TestUnit"},
		"a deleted test":        {"slow/a_test.go", source("long", "TestLongSkipped", "TestLongA"), "names TestNamed"},
		"a pattern for nothing": {"slow/a_test.go", source("long", "TestNamed", "TestLongA"), "selects no test in slow"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRepository(t, makefile, "a")
			write(t, "unit/a_test.go", source("linux", "TestUnit"))
			write(t, "slow/a_test.go", source("long", "TestNamed", "TestLongSkipped", "TestLongA"))
			write(t, c.file, c.text)
			err := s.check(t.Context())
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
			if _, err := os.Stat("ran"); err == nil {
				t.Error("the check has executed a recipe")
			}
		})
	}
}
