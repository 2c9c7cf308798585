package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// packages maps each required file to the Debian package that provides it.
var packages = map[string]string{
	"/usr/bin/containerd": "containerd",
	"/usr/sbin/runc":      "runc",
	"/usr/lib/cni/ptp":    "containernetworking-plugins",
	"/usr/sbin/nft":       "nftables",
	"/usr/sbin/iptables":  "iptables", // for host ports
	"/usr/bin/ip":         "iproute2",
	"/usr/bin/nsenter":    "util-linux",
	"/usr/bin/mount":      "mount",
}

// productionPackages lists the additional files of the production profile.
var productionPackages = map[string]string{
	"/usr/sbin/ipset": "ipset",
}

// missing returns the sorted names of the packages whose files do not exist.
func missing(profile Profile, stat func(string) (fs.FileInfo, error)) ([]string, error) {
	required := maps.Clone(packages)
	if profile == Production {
		maps.Copy(required, productionPackages)
	}
	names := map[string]bool{}
	for file, name := range required {
		if _, err := stat(file); errors.Is(err, fs.ErrNotExist) {
			names[name] = true
		} else if err != nil {
			return nil, err
		}
	}
	return slices.Sorted(maps.Keys(names)), nil
}

// aptGet returns the apt-get invocations that install packages without prompting. They wait for the
// dpkg lock, which a newly booted host may still hold.
func aptGet(names []string) [][]string {
	wait := []string{"-o", "DPkg::Lock::Timeout=300", "-qq"}
	return [][]string{
		append(slices.Clone(wait), "update"),
		append(append(slices.Clone(wait), "install", "-y", "--no-install-recommends"), names...),
	}
}

func (u *up) install(ctx context.Context) error { return InstallPackages(ctx, u.Config.Profile, u.Out) }

// InstallPackages installs the missing Debian packages that nodes need. Up also does this.
func InstallPackages(ctx context.Context, profile Profile, progress io.Writer) error {
	names, err := missing(profile, os.Stat)
	if err != nil || len(names) == 0 {
		return err
	}
	if err := installDebian(ctx, names, progress); err != nil {
		return err
	}
	if names, err := missing(profile, os.Stat); err != nil || len(names) > 0 {
		return errors.Join(fmt.Errorf("packages were installed but their expected files are missing: %s", strings.Join(names, ", ")), err)
	}
	return nil
}

// ClientPackages returns the Debian package of each command that the long tests of transfers run.
func ClientPackages() map[string]string {
	return map[string]string{
		"curl": "curl", "wget": "wget", "python3": "python3", "node": "nodejs", "javac": "default-jdk-headless", "nginx": "nginx", "nsenter": "util-linux",
	}
}

// InstallCommands installs the Debian package of each command that is not in PATH.
func InstallCommands(ctx context.Context, packageOf map[string]string, progress io.Writer) error {
	var names []string
	for _, command := range slices.Sorted(maps.Keys(packageOf)) {
		if _, err := exec.LookPath(command); err != nil {
			names = append(names, packageOf[command])
		}
	}
	if len(names) == 0 {
		return nil
	}
	return installDebian(ctx, names, progress)
}

func installDebian(ctx context.Context, names []string, progress io.Writer) error {
	if _, err := exec.LookPath("apt-get"); err != nil || os.Geteuid() != 0 {
		return fmt.Errorf("missing: %s (install them, or run as root on Debian)", strings.Join(names, ", "))
	}
	fmt.Fprintf(progress, "installing %s\n", strings.Join(names, ", "))
	for _, args := range aptGet(names) {
		cmd := exec.CommandContext(ctx, "apt-get", args...)
		cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("apt-get %s: %w\n%s", strings.Join(args, " "), err, out)
		}
	}
	return nil
}
