//go:build component

package protocol_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"aether.io/aether/test/framework/wait"
)

// acceptUpgrades switches to any requested protocol and echoes its data. Other requests get 426.
func acceptUpgrades(c net.Conn, r *bufio.Reader) {
	req, err := http.ReadRequest(r)
	if err != nil || req.Header.Get("Upgrade") == "" {
		fmt.Fprint(c, "HTTP/1.1 426 Upgrade Required\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
		return
	}
	fmt.Fprintf(c, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\n", req.Header.Get("Upgrade"))
	_, _ = io.Copy(c, r)
}

func upgradeRequest(protocol string) string {
	return "POST / HTTP/1.1\r\nHost: a.example\r\nContent-Length: 0\r\nConnection: Upgrade\r\nUpgrade: " + protocol + "\r\n\r\n"
}

func TestOnlyListedUpgradesAreTunneled(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *rig) {
		g := w.newGateway(t, "", startRaw(t, acceptUpgrades).port)
		try := func(protocol string) int {
			c, r := g.dial(t)
			defer c.Close()
			fmt.Fprint(c, upgradeRequest(protocol))
			resp, err := http.ReadResponse(r, nil)
			if err != nil {
				t.Fatalf("%s: %v", protocol, err)
			}
			if resp.StatusCode == http.StatusSwitchingProtocols {
				fmt.Fprintln(c, "ping")
				if line, err := r.ReadString('\n'); line != "ping\n" {
					t.Errorf("%s: the tunnel returned %q, %v", protocol, line, err)
				}
			}
			return resp.StatusCode
		}
		if got := try("SPDY/3.1"); got != http.StatusUpgradeRequired {
			t.Errorf("by default: got %d", got)
		}
		list := []string{"SPDY/3.1", "WebSocket", "vpn-control"}
		for len(list) < 16 { // the longest list must fit Envoy's limit on regular expressions
			list = append(list, string(rune('a'+len(list)))+strings.Repeat("k", 63))
		}
		g.configure(t, "upgrades: ["+strings.Join(list, ", ")+"]")
		wait.Until(t, "the upgrade", func() bool { return try("SPDY/3.1") == http.StatusSwitchingProtocols }, wait.Dump(g.in.Dump))
		for protocol, want := range map[string]int{"spdy/3.1": 101, "vpn-control": 101, "websocket": 101, "SPDY/3": 426, "h2c": 426, "TLS/1.2": 426} {
			if got := try(protocol); got != want {
				t.Errorf("%s: got %d, want %d", protocol, got, want)
			}
		}
	})
}

// A backend that declines an upgrade still parses HTTP, so it must not receive the client's next bytes.
func TestDeclinedUpgradeOpensNoTunnel(t *testing.T) {
	const smuggled = "GET /smuggled HTTP/1.1\r\nHost: a.example\r\n\r\n"
	for name, response := range map[string]string{
		"rejected":            "HTTP/1.1 400 Bad Request\r\nContent-Length: 2\r\n\r\nno",
		"ignored":             "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok",
		"unfinished response": "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n",
		"advertised":          "HTTP/1.1 426 Upgrade Required\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\n",
	} {
		b := startRaw(t, respondWith(response))
		g := shared(t, "Single").newGateway(t, "upgrades: [SPDY/3.1], streamIdleTimeoutSeconds: 2", b.port)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, r := g.dial(t)
			fmt.Fprint(c, upgradeRequest("SPDY/3.1")+smuggled)
			if line, err := r.ReadString('\n'); err != nil || !strings.HasPrefix(response, line) {
				t.Fatalf("got %q, %v", line, err)
			}
			fmt.Fprint(c, smuggled)
			_, _ = io.Copy(io.Discard, r) // until the proxy closes the connection
			if strings.Contains(b.seen(), "smuggled") {
				t.Errorf("the backend saw\n%s", b.seen())
			}
		})
	}
}
