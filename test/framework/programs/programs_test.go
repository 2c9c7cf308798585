package programs

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const root = "../../.."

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
	for _, pkg := range []string{"test/framework/programs", "test/framework/must", "test/cluster/build"} {
		if err := os.CopyFS(filepath.Join(dir, pkg), os.DirFS(filepath.Join(root, pkg))); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range map[string]string{
		"go.mod": "module aether.io/aether\ngo 1.26\n", "tools/gen/go.mod": "",
		"go.sum": "", "api/a": "", "charts/a": "", "examples/a": "",
		"Makefile":              "build:\n\tgo build -o bin/ ./cmd/... && touch -t 200001010000 bin/*\n",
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
		cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "./test/suite")
		cmd.Dir, cmd.Env = dir, append(cmd.Environ(), "AETHER_PROGRAMS=")
		if out, err := cmd.CombinedOutput(); (err == nil) != passes || !strings.Contains(string(out), text) {
			t.Fatalf("go test returned %v, want passes=%t and %q in:\n%s", err, passes, text, out)
		}
	}
	expect(true, "ok")
	expect(true, "(cached)")
	write("README.md", "No command is built from this file.")
	expect(true, "(cached)")
	write("internal/word/word.go", "package word\nconst Word = `wrong`")
	expect(false, "the command printed wrong")
}
