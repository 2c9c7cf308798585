//go:build component

package compat_test

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/must"
)

// plugin is the only program without flags.
const plugin = "aether-cni"

func (tr tree) programs(t *testing.T) (programs []string) {
	t.Helper()
	for _, dir := range must.Get(os.ReadDir(filepath.Join(tr.root, "cmd")))(t) {
		programs = append(programs, dir.Name())
	}
	return programs
}

// result is the outcome of a command.
type result struct {
	stdout, stderr string
	code           int
}

// run runs a command line in dir, which is also its home directory. The command inherits no
// environment, so it cannot find the user's cluster or standalone instances.
func (tr tree) run(t *testing.T, dir, line string, env ...string) result {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	args := strings.Fields(line)
	cmd := exec.CommandContext(ctx, filepath.Join(tr.bin, args[0]), args[1:]...)
	var stdout, stderr strings.Builder
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, append([]string{"HOME=" + dir}, env...), &stdout, &stderr
	if err := cmd.Run(); cmd.ProcessState == nil || ctx.Err() != nil {
		t.Fatalf("%s: %v\n%s", line, err, stderr.String())
	}
	return result{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

var flagLine = regexp.MustCompile(`(?m)^  (?:(-\w), |    )(--[\w-]+)( \S+)?  .*?(?:\((default [^()]+)\))?$`)

// commandList matches a list of commands in a help text, under "Available Commands" or the heading of a group.
var commandList = regexp.MustCompile(`(?m)^\w+ Commands:\n((?:  .+\n)+)`)

// commands extracts commands, aliases, flags and the flags' defaults from the output of --help.
func commands(t *testing.T, tr tree) names {
	found, dir := names{}, t.TempDir()
	var visit func(command string)
	visit = func(command string) {
		found[command] = true
		help := tr.run(t, dir, command+" --help").stdout
		section := func(title string) string {
			_, rest, _ := strings.Cut(help, "\n"+title+":\n")
			body, _, _ := strings.Cut(rest, "\n\n")
			return body
		}
		for alias := range strings.FieldsSeq(strings.ReplaceAll(section("Aliases"), ",", "")) {
			found.addf("%s (alias %s)", command, alias)
		}
		for _, m := range flagLine.FindAllStringSubmatch(section("Flags")+"\n"+section("Global Flags"), -1) {
			found.addf("%s %s%s", command, m[2], m[3])
			if m[4] != "" {
				found.addf("%s %s %s", command, m[2], m[4])
			}
			if m[1] != "" {
				found.addf("%s %s (short %s)", command, m[2], m[1])
			}
		}
		for _, list := range commandList.FindAllStringSubmatch(help, -1) {
			for line := range strings.Lines(list[1]) {
				visit(command + " " + strings.Fields(line)[0])
			}
		}
	}
	for _, program := range tr.programs(t) {
		if program != plugin {
			visit(program)
			continue
		}
		var reply struct{ SupportedVersions []string }
		must.NoError(t, json.Unmarshal([]byte(tr.run(t, dir, plugin, "CNI_COMMAND=VERSION").stdout), &reply))
		for _, version := range reply.SupportedVersions {
			found.addf("%s supports CNI %s", plugin, version)
		}
	}
	// The help does not list this alias, because "check" without a file is another command.
	if tr.run(t, dir, "aetherctl check file --help").stdout == tr.run(t, dir, "aetherctl analyze --help").stdout {
		found["aetherctl analyze (alias analyze)"], found["aetherctl analyze (alias check)"] = true, true
	}
	return found
}

// exitCodes extracts the exit codes of commands that need no running instance.
func exitCodes(t *testing.T, tr tree) names {
	found, dir := names{}, t.TempDir()
	write(t, filepath.Join(dir, "valid.yaml"), fixture.Route("shop", fixture.ValidMatch))
	write(t, filepath.Join(dir, "invalid.yaml"), fixture.Route("shop", fixture.InvalidMatch))
	lines := []string{
		"aetherctl version",
		"aetherctl unknown",
		"aetherctl config unknown",
		"aetherctl discovery unknown",
		"aetherctl analyze valid.yaml",
		"aetherctl analyze valid.yaml --complete",
		"aetherctl analyze invalid.yaml",
		"aetherctl analyze invalid.yaml --fail-on never",
		"aetherctl analyze absent.yaml",
		"aetherctl analyze --unknown",
		"aetherctl config diff absent.yaml --state-dir absent",
		"aetherctl explain AET4001",
		"aetherctl explain unknown",
		"aetherctl status --state-dir absent",
		"aetherctl standalone absent",
		"aether-controller --unknown",
		"aether-controller --kubeconfig absent",
		"aether-controller --version",
		"aether-proxy",
		"aether-proxy --unknown",
		"aether-proxy --version",
		"aether-proxy drain",
		"aether-proxy drain --drain-socket absent --timeout 1s",
	}
	if tr.since("0.2.0") {
		write(t, filepath.Join(dir, "gateway.yaml"), standaloneClass+fixture.Gateway)
		lines = append(lines,
			"aetherctl ca unknown",
			"aetherctl ca status --state-dir absent",
			"aetherctl check --kubeconfig absent",
			"aetherctl get workloads --kubeconfig absent",
			"aetherctl identity list --kubeconfig absent",
			"aetherctl mesh unknown",
			"aetherctl mesh clusters --kubeconfig absent",
			"aetherctl mesh dns --kubeconfig absent",
			"aetherctl mesh remove --kubeconfig absent",
			"aetherctl top --once --state-dir absent",
			"aetherctl trace http://shop.example.com:8080 gateway.yaml valid.yaml",
			"aetherctl trace http://other.example.com:8080 gateway.yaml valid.yaml",
			"aetherctl trace http://shop.example.com:8080 absent.yaml",
			"aether-agent --unknown",
			"aether-agent --version",
			"aether-agent cleanup --unknown",
			"aether-agent drain --drain-socket absent --timeout 1s",
			"aether-registrar --unknown",
			"aether-registrar --version",
		)
	}
	if tr.since("0.3.0") {
		write(t, filepath.Join(dir, "ingress.yaml"), fixture.Ingress("shop", "/"))
		write(t, filepath.Join(dir, "firewall.yaml"), fixture.Ingress("shop", "/", "modsecurity-snippet=SecRule"))
		lines = append(lines,
			"aetherctl analyze ingress.yaml",
			"aetherctl analyze firewall.yaml",
			"aetherctl bundle --state-dir absent",
			"aetherctl console --no-browser --kubeconfig absent",
			"aetherctl migrate ingress.yaml",
			"aetherctl migrate firewall.yaml",
			"aetherctl migrate absent.yaml",
			"aetherctl policy unknown",
			"aetherctl policy suggest --namespace shop --kubeconfig absent",
			"aetherctl tap route shop --state-dir absent",
		)
	}
	if tr.since("0.4.0") {
		lines = append(lines,
			"aetherctl analyze --namespace shop --kubeconfig absent",
			"aetherctl compare 127.0.0.1 127.0.0.2 ingress.yaml --dry-run",
			"aetherctl compare 127.0.0.1 127.0.0.2 absent.yaml --dry-run",
			"aetherctl mesh end-drain --kubeconfig absent",
			"aetherctl policy audit --kubeconfig absent",
			"aetherctl tap gateway web --state-dir absent",
		)
	}
	for _, line := range lines {
		found.addf("%s: exit %d", line, tr.run(t, dir, line).code)
	}
	return found
}

var variableName = regexp.MustCompile(`^((AETHER|COXSWAIN|XDG)_[A-Z_]*[A-Z]|GOGC|POD_NAME)$`)

// environment extracts the environment variables that the source names. It also sets each to an
// invalid value and records which commands then fail differently, which shows that they read it.
func environment(t *testing.T, tr tree) names {
	found, dir := names{}, t.TempDir()
	write(t, filepath.Join(dir, "manifests/gateway.yaml"), fixture.Gateway)
	const invalid = "/dev/null/invalid value"
	for name := range stringLiterals(tr.sources(t)...) {
		if !variableName.MatchString(name) {
			continue
		}
		found[name] = true
		if code := tr.run(t, dir, "aether-controller --kubeconfig absent", name+"="+invalid).code; code != 1 {
			found.addf("%s: aether-controller exits %d if it is invalid", name, code)
		}
		if strings.Contains(tr.run(t, dir, "aetherctl standalone manifests", "AETHER_ENVOY=/dev/null/envoy", name+"="+invalid).stderr, invalid) {
			found.addf("%s: aetherctl standalone reports an invalid value", name)
		}
	}
	return found
}

// analysisCodes extracts the finding codes and their severities from aetherctl explain.
func analysisCodes(t *testing.T, tr tree) names {
	var codes []struct{ Code, Severity string }
	if err := json.Unmarshal([]byte(tr.run(t, t.TempDir(), "aetherctl explain -o json").stdout), &codes); err != nil {
		t.Fatal(err)
	}
	found := names{}
	for _, c := range codes {
		found.addf("%s %s", c.Code, c.Severity)
	}
	return found
}
