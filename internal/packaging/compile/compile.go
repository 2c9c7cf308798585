// Package compile builds the programs of a source tree for a target platform, and collects the
// licenses of the code that they link.
package compile

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Target is a source tree and the platform to build it for.
type Target struct {
	Root     string
	OS, Arch string // GOOS and GOARCH values
}

// Programs returns the sorted names of the programs that run on the target: all directories of cmd/
// on Linux, and only aetherctl elsewhere.
func (t Target) Programs() ([]string, error) {
	if t.OS != "linux" {
		return []string{"aetherctl"}, nil
	}
	entries, err := os.ReadDir(filepath.Join(t.Root, "cmd"))
	if err != nil {
		return nil, fmt.Errorf("list the programs: %w", err)
	}
	var names []string
	for _, entry := range entries {
		if entry.IsDir() {
			names = append(names, entry.Name())
		}
	}
	return names, nil
}

// Build compiles static binaries and returns their paths by program name. The binaries stay below
// .build/ in the source tree, so that a second call does not link them again.
func (t Target) Build(ctx context.Context, ldflags string) (map[string]string, error) {
	programs, err := t.Programs()
	if err != nil {
		return nil, err
	}
	dir := ".build/release/" + t.OS + "-" + t.Arch + "/"
	// The tag keeps the firewall from using temporary files, for which the containers have no directory.
	if _, err := t.goCommand(ctx, programs, "build", "-tags=no_fs_access", "-trimpath", "-buildvcs=false", "-ldflags", ldflags, "-o", dir); err != nil {
		return nil, err
	}
	binaries := map[string]string{}
	for _, program := range programs {
		binaries[program] = filepath.Join(t.Root, dir, program)
		if t.OS == "windows" {
			binaries[program] += ".exe"
		}
	}
	return binaries, nil
}

// goCommand runs the go command on the main packages of programs and returns its standard output.
func (t Target) goCommand(ctx context.Context, programs []string, args ...string) ([]byte, error) {
	for _, program := range programs {
		args = append(args, "./cmd/"+program)
	}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir, cmd.Stderr = t.Root, &stderr
	cmd.Env = append(cmd.Environ(), "GOOS="+t.OS, "GOARCH="+t.Arch, "CGO_ENABLED=0")
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s for %s/%s: %w\n%s", args[0], t.OS, t.Arch, err, stderr.Bytes())
	}
	return out, nil
}
