// Package meshnode stands in for the host of a mesh agent: its directories, and the container runtime's call of
// the CNI plugin.
package meshnode

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/containernetworking/cni/pkg/skel"

	"aether.io/aether/internal/mesh/agent"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

// NewHost creates the directories of a host with a primary CNI in root, whose path must be short enough for Unix sockets.
func NewHost(t testing.TB, root string) agent.Host {
	in := func(name string) string { return filepath.Join(root, name) }
	for _, dir := range []string{"bin", "conf", "netns"} {
		must.NoError(t, os.MkdirAll(in(dir), 0o700))
	}
	for name, content := range map[string]string{
		"aether-cni": "plugin", "bin/ptp": "", "conf/10-pods.conflist": `{"name": "pods", "cniVersion": "1.0.0", "plugins": [{"type": "ptp"}]}`,
	} {
		must.NoError(t, os.WriteFile(in(name), []byte(content), 0o600))
	}
	return agent.Host{
		RegistryDir: in("registry"), CNISocket: in("run/cni.sock"), CNIBinDir: in("bin"), CNIConfDir: in("conf"), CNIPlugin: in("aether-cni"), NetnsDir: in("netns"),
	}
}

// Flags returns the flags of aether-agent that describe a host.
func Flags(h agent.Host) []string {
	return []string{
		"--cni-plugin=" + h.CNIPlugin, "--mounted-registry-dir=" + h.RegistryDir, "--cni-socket=" + h.CNISocket,
		"--cni-bin-dir=" + h.CNIBinDir, "--cni-conf-dir=" + h.CNIConfDir, "--netns-dir=" + h.NetnsDir,
	}
}

// PluginArgs returns the CNI plugin's arguments for a pod's sandbox. The pod's name is also its UID.
func PluginArgs(h agent.Host, namespace, name string, pod *netns.Pod) *skel.CmdArgs {
	return &skel.CmdArgs{
		ContainerID: "sandbox-" + filepath.Base(pod.Path), Netns: pod.Path, IfName: "eth0",
		Args: fmt.Sprintf("K8S_POD_NAMESPACE=%s;K8S_POD_NAME=%s;K8S_POD_UID=%[2]s", namespace, name),
		StdinData: fmt.Appendf(nil, `{"cniVersion": "1.0.0", "name": "pods", "type": "aether-cni", "release": %q, "socket": %q, "registryDir": %q,
			"prevResult": {"cniVersion": "1.0.0", "ips": [{"address": "%s/16"}]}}`, controlplane.Namespace, h.CNISocket, h.RegistryDir, pod.IP),
	}
}
