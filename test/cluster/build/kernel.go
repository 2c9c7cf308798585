package build

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
)

// Kernel returns a directory with the files vmlinuz, lib/modules and a static busybox. The first call extracts
// Debian's newest amd64 kernel of a series, such as 6.1, into the cache. It needs depmod.
func Kernel(ctx context.Context, series string, out io.Writer) (string, error) {
	if !regexp.MustCompile(`^\d+\.\d+$`).MatchString(series) {
		return "", fmt.Errorf("kernel %q is not a series such as 6.1", series)
	}
	cache, err := Cache()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "debian", "linux-"+series+"-amd64")
	return dir, populate(dir, func() error {
		fmt.Fprintf(out, "extracting Linux %s and busybox from the Debian packages\n", series)
		// The name has an ABI number, such as 6.1.0-50 or 6.12.100+deb12. Old numbers leave the archive.
		kernel := debianPackage{name: "linux-image-" + regexp.QuoteMeta(series) + `\.[0-9]+[-+][a-z0-9]+-amd64`, version: series}
		// Drivers for hardware make up most of the size, and of the time that depmod takes.
		const keep = `mv root/boot/vmlinuz-* ../vmlinuz
			mkdir ../lib && mv "$(find root -type d -path '*/lib/modules')" ../lib
			release=$(ls ../lib/modules) && modules=../lib/modules/$release/kernel
			find "$modules/drivers" -mindepth 1 -maxdepth 1 ! -name net ! -name virtio -exec rm -r {} +
			rm -r "$modules/sound" "$modules"/drivers/net/*/
			PATH=$PATH:/usr/sbin depmod -b .. "$release"`
		if err := kernel.unpack(ctx, dir, keep); err != nil {
			return err
		}
		return debianPackage{name: "busybox-static"}.unpack(ctx, dir, `mv "$(find root -path '*/bin/busybox')" ..`)
	})
}
