//go:build component

package protocol_test

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"testing"

	"aether.io/aether/test/framework/wait"
)

// keepaliveMinutes opens a connection and returns the keepalive timer of Envoy's end, rounded up. It
// returns 0 if there is no timer, and -1 if the port is closed.
func (g *testGateway) keepaliveMinutes(t *testing.T) int64 {
	c, err := net.Dial("tcp", g.address())
	if err != nil {
		return -1
	}
	defer c.Close()
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		t.Fatal(err)
	}
	// The columns are the local and remote address, the state, the queues, and the timer in 1/100 s.
	row := regexp.MustCompile(fmt.Sprintf(`:%04X \w+:%04X 01 \S+ 0[02]:(\w+)`, 8080+g.offset, c.LocalAddr().(*net.TCPAddr).Port)).FindSubmatch(table)
	if row == nil {
		return -1
	}
	ticks, _ := strconv.ParseInt(string(row[1]), 16, 64)
	return (ticks + 5999) / 6000
}

func TestTCPKeepaliveChangesOnALiveGateway(t *testing.T) {
	g := shared(t, "PerHost").newGateway(t, "", startEcho(t).Port)
	for _, step := range []struct {
		clients string
		minutes int64
	}{
		{"trustedHops: 1", 0},
		{"tcpKeepalive: {}", 1},
		{"tcpKeepalive: {idleSeconds: 600}", 10},
		{"tcpKeepalive: {idleSeconds: 0}", 0},
	} {
		g.configure(t, step.clients)
		wait.Until(t, step.clients, func() bool { return g.keepaliveMinutes(t) == step.minutes }, wait.Dump(g.in.Dump))
		if resp, _ := g.get(t, "/"); resp.StatusCode != http.StatusOK {
			t.Errorf("%s: got %s", step.clients, resp.Status)
		}
	}
}
