//go:build cluster

package sniff

import (
	"net"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"aether.io/aether/test/framework/must"
)

// Two network namespaces talk through a bridge in a third, as the test cluster's nodes do.
func TestCaptureSeesTrafficThatABridgeForwards(t *testing.T) {
	runtime.LockOSThread() // never unlocked, so the thread and its namespaces end with the test
	ip := func(commands ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "ip", "-batch", "-")
		cmd.Stdin, cmd.Stderr = strings.NewReader(strings.Join(commands, "\n")+"\n"), t.Output()
		must.NoError(t, cmd.Run())
	}
	var namespaces [3]int // client, server, bridge
	for n := range namespaces {
		must.NoError(t, unix.Unshare(unix.CLONE_NEWNET))
		fd, err := unix.Open("/proc/thread-self/ns/net", unix.O_RDONLY, 0) // inherited by ip
		must.NoError(t, err)
		t.Cleanup(func() { _ = unix.Close(fd) })
		namespaces[n] = fd
	}
	enter := func(n int) { must.NoError(t, unix.Setns(namespaces[n], unix.CLONE_NEWNET)) }
	ip("link add br0 up type bridge")
	for n := range 2 {
		enter(2)
		port := "port" + strconv.Itoa(n)
		ip("link add "+port+" type veth peer name eth0 netns /proc/self/fd/"+strconv.Itoa(namespaces[n]), "link set "+port+" master br0 up")
		enter(n)
		ip("address add 198.18.0."+strconv.Itoa(n+1)+"/24 dev eth0", "link set eth0 up")
	}
	listener, err := net.Listen("tcp", "198.18.0.2:8080")
	must.NoError(t, err)
	defer listener.Close()

	enter(2)
	if _, err := Start("absent0"); err == nil || !strings.Contains(err.Error(), "absent0") {
		t.Errorf("capture on a missing interface: %v", err)
	}
	capture, err := Start("br0")
	must.NoError(t, err)
	enter(0)
	client, err := net.DialTimeout("tcp", "198.18.0.2:8080", time.Minute)
	must.NoError(t, err)
	defer client.Close()
	server, err := listener.Accept()
	must.NoError(t, err)
	defer server.Close()
	_, err = client.Write([]byte("marker"))
	must.NoError(t, err)
	_, err = server.Read(make([]byte, 1))
	must.NoError(t, err)
	packets, err := capture.Stop()
	must.NoError(t, err)

	if got := len(packets.OnPort(8080).Containing("marker")); got == 0 {
		t.Errorf("none of %d packets holds the marker", len(packets))
	}
	if got := len(packets.Containing("other text")) + len(packets.OnPort(8081)); got != 0 {
		t.Errorf("%d packets match text or a port that was not used", got)
	}
}
