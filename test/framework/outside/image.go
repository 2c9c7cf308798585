package outside

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/framework/must"
)

// enterImage runs in the image's root directory. The shell stays process 1 of its namespace, because a process that
// changes its user no longer dies with its parent.
const enterImage = `mkdir -p dev/shm tmp && chmod -R a+rX . && chmod 1777 dev/shm tmp
for device in null urandom; do touch dev/$device && mount --bind /dev/$device dev/$device; done
echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start
chroot "$@" &
wait $!`

// Run runs the entrypoint of an image in a host's network namespace, until the test ends. The image needs
// /usr/bin/env and a user.
func Run(t *testing.T, host netns.Namespace, img image.Image) {
	t.Helper()
	root, files := t.TempDir(), map[string][]byte{}
	for name, source := range img.Files {
		files[name] = must.Get(os.ReadFile(source))(t)
	}
	maps.Copy(files, img.Data)
	for name, data := range files {
		must.NoError(t, os.MkdirAll(filepath.Join(root, filepath.Dir(name)), 0o755))
		must.NoError(t, os.WriteFile(filepath.Join(root, name), data, 0o755))
	}
	isolate := []string{"--net=" + host.Path, "unshare", "--mount", "--ipc", "--pid", "--kill-child", "sh", "-ec", enterImage, "sh"}
	enter := []string{"--userspec=" + img.User, ".", "/usr/bin/env", "-i"}
	cmd := exec.CommandContext(t.Context(), "nsenter", slices.Concat(isolate, enter, img.Env, img.Entrypoint)...)
	cmd.Dir = root
	cmd.Stderr = t.Output()
	must.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the context has killed it
}
