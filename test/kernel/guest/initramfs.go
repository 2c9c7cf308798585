package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

var (
	//go:embed init.sh
	initScript []byte
	//go:embed run.sh
	runScript []byte
)

// writeInitramfs writes the file initramfs in dir. It runs command with this process's directory and environment.
func (g guest) writeInitramfs(ctx context.Context, dir string, command []string) error {
	workDir, err := os.Getwd()
	if err != nil {
		return err
	}
	// The arguments of env(1). Test nodes mount overlays from TMPDIR, so it cannot be on the root overlay.
	arguments := slices.Concat([]string{"--chdir", workDir, "--"}, os.Environ(), []string{"TMPDIR=/scratch"})
	// Without the shell, env would take a program whose path contains "=" for a variable.
	arguments = slices.Concat(arguments, []string{"/bin/sh", "-c", `exec "$@"`, "guest"}, command)
	root := filepath.Join(dir, "root")
	err = errors.Join(
		os.MkdirAll(filepath.Join(root, "modules"), 0o755),
		os.WriteFile(filepath.Join(root, "init"), initScript, 0o755),
		os.WriteFile(filepath.Join(root, "run.sh"), runScript, 0o644),
		os.WriteFile(filepath.Join(root, "arguments"), []byte(strings.Join(arguments, "\x00")+"\x00"), 0o600),
	)
	if err != nil {
		return err
	}
	// Only the modules for the root file system are loaded at boot. Their names sort in load order.
	const script = `ln -s "$(realpath "$1")" kernel && cp kernel/busybox .
		PATH=$PATH:/usr/sbin modprobe -C /dev/null -d kernel -S "$(ls kernel/lib/modules)" \
			--show-depends --all virtio_pci 9pnet_virtio 9p overlay |
			awk '$1 == "insmod" && !seen[$0]++ { $1 = 100 + NR; print }' |
			while read -r order file; do cp "$file" "modules/$order-${file##*/}"; done
		find modules -name '*.xz' -exec ./busybox unxz {} +
		find . | ./busybox cpio -o -H newc >../initramfs`
	cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-ec", script, "bash", g.kernel)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("create the initramfs: %w\n%s", err, out)
	}
	return nil
}
