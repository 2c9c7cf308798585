//go:build cluster

package chaos_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
)

// The nftables rules of a link fault, for a server's pod. They cover the ports of the controller and of the
// registrar, so the controller replicas also lose each other.
const (
	discoveryPorts = "{ 50051, 50052, 8443 }"
	resetRules     = "chain in { type filter hook input priority 0; tcp dport " + discoveryPorts + " reject with tcp reset; }"
	dropRules      = "chain in { type filter hook input priority 0; tcp dport " + discoveryPorts + " drop; }\n" +
		"chain out { type filter hook output priority 0; tcp sport " + discoveryPorts + " drop; }"
)

func (r *rig) cutLink() { r.breakLink(resetRules) }

func (r *rig) blackHoleLink() { r.breakLink(dropRules) }

// breakLink adds the rules to the network namespace of each controller and registrar pod. It removes them
// some time after all clients have noticed.
func (r *rig) breakLink(rules string) {
	for _, component := range []string{"controller", "registrar"} {
		for pod := range r.pods(component) {
			pid := r.mesh().Process(release.Namespace, pod, "aether-"+component)
			must.NoError(r, nft(pid, "table inet chaos {\n"+rules+"\n}"))
			defer func() { //nolint:gocritic // all rules stay until the function returns
				if err := nft(pid, "delete table inet chaos"); err != nil {
					r.Errorf("restore the link of pod %s: %v", pod, err)
				}
			}()
		}
	}
	r.waitForClients(`"state":"Degraded"`)
	r.hold(disconnection)
}

// nft runs an nftables script in the network namespace of a pod's process.
func nft(pid int, script string) error {
	path := "/proc/" + strconv.Itoa(pid) + "/ns/net"
	theirs, err1 := os.Readlink(path)
	ours, err2 := os.Readlink("/proc/self/ns/net")
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if theirs == ours {
		return fmt.Errorf("process %d uses the host's network namespace", pid)
	}
	cmd := exec.Command("nsenter", "--net="+path, "nft", "--file", "-")
	cmd.Stdin = strings.NewReader(script + "\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("nft: %w: %s", err, out)
	}
	return nil
}
