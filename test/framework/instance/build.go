package instance

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
)

// WithPrograms builds all commands into a temporary directory, calls run with it and returns run's
// exit code. Call it from TestMain with the value of AETHER_ENVOY. If envoy is empty or the build
// fails, it prints the error and returns 1.
func WithPrograms(envoy string, run func(programs string) int) int {
	code, err := withPrograms(envoy, run)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

func withPrograms(envoy string, run func(programs string) int) (int, error) {
	if envoy == "" {
		return 0, errors.New("AETHER_ENVOY is not set: run make component")
	}
	dir, err := os.MkdirTemp("", "aether-test-bin-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	out, err := exec.Command("go", "build", "-o", dir, "aether.io/aether/cmd/...").CombinedOutput()
	if err != nil {
		return 0, fmt.Errorf("build the commands: %w\n%s", err, out)
	}
	return run(dir), nil
}
