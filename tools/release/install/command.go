package install

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

func (c *Cluster) kubectl(ctx context.Context, args ...string) *exec.Cmd {
	return command(ctx, "kubectl", append(args, "--context="+c.context, "--namespace="+namespace)...)
}

func (c *Cluster) helm(ctx context.Context, args ...string) *exec.Cmd {
	return command(ctx, "helm", append(args, "--kube-context="+c.context, "--namespace="+namespace)...)
}

// command omits variables such as HELM_KUBEAPISERVER, which would override the context.
func command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool { return strings.HasPrefix(v, "HELM_KUBE") })
	return cmd
}

// output runs a command and returns its standard output, also after a failure. The error includes standard error.
func output(cmd *exec.Cmd) (string, error) {
	program := filepath.Base(cmd.Path)
	out, err := cmd.Output()
	if errors.Is(err, exec.ErrNotFound) {
		return "", fmt.Errorf("%s is not installed, or not in PATH", program)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s %s: %w: %s", program, cmd.Args[1], err, strings.TrimSpace(string(exit.Stderr)))
	}
	return strings.TrimSpace(string(out)), err
}

func run(cmd *exec.Cmd) error {
	_, err := output(cmd)
	return err
}

// decode runs a command that prints JSON.
func decode[T any](cmd *exec.Cmd) (value T, err error) {
	text, err := output(cmd)
	if err != nil {
		return value, err
	}
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		return value, fmt.Errorf("parse the output of %s: %w", cmd, err)
	}
	return value, nil
}
