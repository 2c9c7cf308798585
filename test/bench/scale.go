package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// scale runs the long tests that measure a large mesh, and prints their results. They are tests because
// they use the fixtures of the agent's and the registrar's test suites.
func scale(ctx context.Context, o options) error {
	agent, err := filepath.Abs(filepath.Join(filepath.Dir(o.aetherctl), "aether-agent"))
	if err != nil {
		return err
	}
	for _, pkg := range []string{"./test/component/agent", "./internal/mesh/registrar"} {
		cmd := exec.CommandContext(ctx, "go", "test", "-tags", "component,long", "-count", "1", "-v", "-timeout", "30m", "-run", "^TestLongScale", pkg)
		cmd.Env = append(os.Environ(), "AETHER_ENVOY="+o.envoy, "AETHER_AGENT="+agent)
		out, err := cmd.CombinedOutput()
		for line := range strings.Lines(string(out)) {
			if _, result, ok := strings.Cut(line, "result: "); ok {
				fmt.Print(result)
			}
		}
		if err != nil {
			return fmt.Errorf("%s: %w\n%s", cmd, err, out)
		}
	}
	return nil
}
