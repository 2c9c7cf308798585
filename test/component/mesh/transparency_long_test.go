//go:build long && component && linux

package mesh_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/wait"
)

// The waits exceed the kernel's limits for half-closed connections, and Envoy's for idle and stalled ones.
func TestLongTransparency(t *testing.T) {
	compare(t, -1, []behavior{
		{name: "an answer 75 s after a half-close", direct: `"answer": ok`, parsed: unparsedOnly, run: halfClose(75 * time.Second)},
		{name: "an answer 200 s after a half-close", direct: `"answer": ok`, parsed: unparsedOnly, run: halfClose(200 * time.Second)},
		{name: "data 200 s after the server's half-close", direct: `"late": ok`, parsed: unparsedOnly, run: func(x *exchange) {
			client, server := x.dial(0), x.accept()
			server.closeWrite()
			client.readAll()
			server.idle(200 * time.Second)
			client.within(deadline).send("late")
			server.read(len("late"))
		}},
		{name: "an upload that pauses for 100 s", direct: "status 200", run: pausedUpload(100 * time.Second)},
		{name: "a response after 200 s", direct: "status 200", run: func(x *exchange) {
			client, server := x.open(getRoot)
			server.readRequest()
			client.idle(200 * time.Second)
			server.within(deadline).send(ok(""))
			client.readResponse()
		}},
		{name: "a first request after 200 s", direct: "status 200", run: func(x *exchange) {
			client := x.dial(0)
			client.idle(200 * time.Second)
			client.send(getRoot)
			server := x.accept()
			server.readRequest()
			server.send(ok(""))
			client.readResponse()
		}},
	})
}

// Envoy chooses a source port in the server's pod. A connection from before the pods joined may already have that port.
func TestLongNewConnectionsLeaveOlderPlaintextConnectionsAlone(t *testing.T) {
	const olderCount, newerCount = 200, 4000
	c := newPodComparison(t, "TCP port")
	older := map[*podExchange][][2]*end{}
	for _, x := range c.exchanges {
		for range olderCount {
			older[x] = append(older[x], [2]*end{x.dialFrom(x.caller, x.serverAddress()), x.accept()})
		}
	}
	c.sync()
	c.each(func(x *podExchange) {
		_ = x.listener.SetDeadline(time.Time{})
		x.serve(func(int, *http.Request) string { return ok("") })
		results := map[string]int{}
		for range newerCount {
			client := x.dialFrom(x.caller, x.address)
			client.send(getRoot)
			line, err := client.in.ReadString('\n')
			_ = client.Close()
			if results[fmt.Sprintf("%q: %s", line, outcome(err))]++; err != nil {
				break
			}
		}
		x.note("new connections: %v", results)

		clear(results)
		for _, pair := range older[x] {
			_, err := io.WriteString(pair[1].within(deadline), "x")
			if err == nil {
				_, err = pair[0].within(quiet).in.ReadByte()
			}
			results[outcome(err)]++
		}
		x.note("older connections: %v", results)
	})
	c.check(fmt.Sprintf("older connections: map[ok:%d]", olderCount))
}

// Envoy's default circuit breakers stop at 1,024 connections or requests.
func TestLongManyWebSocketsFromOneCaller(t *testing.T) {
	const count = 1100
	c := newPodComparison(t, "TCP port", "declared", "declared at the pod IP")
	c.sync()
	for _, x := range c.exchanges {
		x.serve(func(int, *http.Request) string { return upgradeResponse + "\r\n" })
		open := 0
		for ; open < count; open++ {
			client := x.dial(0)
			client.send(upgradeRequest)
			if line, err := client.in.ReadString('\n'); !strings.Contains(line, " 101 ") {
				x.note("client reads %q: %s", line, outcome(err))
				break
			}
		}
		x.note("%d connections are open", open)
		x.close()
		// On a busy host, closing them can occupy Envoy's only worker for longer than its connect timeout.
		wait.For(t, "Envoy to close the connections", func() error {
			active := c.stat("listener.inbound.downstream_cx_active")
			return wait.Expect(active == 0, "%d are open", active)
		})
	}
	c.check(fmt.Sprint(count, " connections are open"))
}
