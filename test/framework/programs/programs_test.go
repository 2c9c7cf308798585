package programs

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

const root = "../../.."

func goCommand(t *testing.T, dir string, args ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir, cmd.Env = dir, append(cmd.Environ(), "AETHER_PROGRAMS=")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestSourcesCoverTheCommands(t *testing.T) {
	out, err := goCommand(t, root, "list", "-deps", "./cmd/...")
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	found := 0
	for _, pkg := range strings.Fields(out) {
		if path, ours := strings.CutPrefix(pkg, "aether.io/aether/"); ours {
			found++
			if top, _, _ := strings.Cut(path, "/"); !slices.Contains(sources, top) {
				t.Errorf("the commands link %s, which is outside %v", pkg, sources)
			}
		}
	}
	if found == 0 {
		t.Errorf("the commands link no package of this module:\n%s", out)
	}
}

// The suite in this small repository runs a command, and imports none of the command's packages.
func TestChangeToACommandInvalidatesCachedResults(t *testing.T) {
	dir := t.TempDir()
	age := time.Hour
	write := func(name, text string) {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		// Go does not cache a test that opened a file which was modified in the last seconds.
		age -= time.Minute
		if err := os.Chtimes(path, time.Time{}, time.Now().Add(-age)); err != nil {
			t.Fatal(err)
		}
	}
	for _, pkg := range []string{"test/framework/programs", "test/cluster/build"} {
		if err := os.CopyFS(filepath.Join(dir, pkg), os.DirFS(filepath.Join(root, pkg))); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range map[string]string{
		"go.mod": "module aether.io/aether\ngo 1.26\n", "go.sum": "", "tools/gen/go.mod": "", "api/.keep": "",
		"Makefile":              "build:\n\tgo build -o bin/ ./cmd/...\n",
		"internal/word/word.go": "package word\nconst Word = `right`",
		"cmd/say/main.go":       "package main\nimport `aether.io/aether/internal/word`\nfunc main() { print(word.Word) }",
		"test/suite/suite_test.go": `package suite
			import ("os/exec"; "testing"; "aether.io/aether/test/framework/programs")
			func TestWord(t *testing.T) {
				if out, _ := exec.Command(programs.Path(t, "say")).CombinedOutput(); string(out) != "right" { t.Errorf("the command printed %s", out) }
			}`,
	} {
		write(name, text)
	}
	expect := func(passes bool, text string) {
		t.Helper()
		if out, err := goCommand(t, dir, "test", "-vet=off", "./test/suite"); (err == nil) != passes || !strings.Contains(out, text) {
			t.Fatalf("go test returned %v, want passes=%t and %q in:\n%s", err, passes, text, out)
		}
	}
	expect(true, "ok")
	expect(true, "(cached)")
	write("internal/word/word.go", "package word\nconst Word = `wrong`")
	expect(false, "the command printed wrong")
}
