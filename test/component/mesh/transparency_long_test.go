//go:build long && component && linux

package mesh_test

import (
	"testing"
	"time"
)

// The waits exceed the kernel's limits for half-closed connections, and Envoy's for idle and stalled ones.
func TestLongTransparency(t *testing.T) {
	compare(t, []behavior{
		{name: "an answer 75 s after a half-close", direct: `"answer": ok`, parsed: unparsedOnly, run: halfClose(75 * time.Second)},
		{name: "an answer 200 s after a half-close", direct: `"answer": ok`, parsed: unparsedOnly, run: halfClose(200 * time.Second)},
		{name: "data 200 s after the server's half-close", direct: `"late": ok`, parsed: unparsedOnly, run: func(x *exchange) {
			client, server := x.dial(0), x.accept()
			server.closeWrite()
			client.readAll()
			time.Sleep(200 * time.Second)
			client.within(deadline).send("late")
			server.within(deadline).read(len("late"))
		}},
		{name: "an upload that pauses for 100 s", direct: "status 200", run: pausedUpload(100 * time.Second)},
		{name: "a response after 200 s", direct: "status 200", run: func(x *exchange) {
			client, server := x.open(getRoot)
			server.readRequest()
			time.Sleep(200 * time.Second)
			server.within(deadline).send(ok(""))
			client.within(deadline).readResponse()
		}},
		{name: "a first request after 200 s", direct: "status 200", run: func(x *exchange) {
			client := x.dial(0)
			time.Sleep(200 * time.Second)
			client.within(deadline).send(getRoot)
			server := x.accept()
			server.readRequest()
			server.send(ok(""))
			client.readResponse()
		}},
	})
}
