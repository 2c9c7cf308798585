//go:build component && linux

package mesh_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
)

const (
	upgradeHeaders  = "Connection: Upgrade\r\nUpgrade: websocket\r\n"
	upgradeRequest  = "GET / HTTP/1.1\r\nHost: app\r\n" + upgradeHeaders + "\r\n"
	upgradeResponse = "HTTP/1.1 101 Switching Protocols\r\n" + upgradeHeaders
)

// converse sends one message in each direction.
func converse(client, server *end) {
	client.send("ping")
	server.read(len("ping"))
	server.send("pong")
	client.read(len("pong"))
}

// upgrade opens a WebSocket connection whose 101 response has the additional headers.
func (x *exchange) upgrade(headers string) (client, server *end) {
	client, server = x.open(upgradeRequest)
	server.readRequest()
	server.send(upgradeResponse + headers + "\r\n")
	for line, err := "", error(nil); line != "\r\n" && err == nil; {
		line, err = client.in.ReadString('\n')
		switch lower := strings.ToLower(line); {
		case strings.HasPrefix(lower, "http/"), strings.HasPrefix(lower, "content-length"):
			x.note("client reads %q", line)
		case strings.HasPrefix(lower, "transfer-encoding") && headers == "":
			x.note("client reads the added header %q", line)
		}
	}
	return client, server
}

func upgradeBehaviors() []behavior {
	const streamHead = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n"
	return []behavior{
		{name: "a WebSocket", direct: `"pong"`, run: func(x *exchange) { converse(x.upgrade("")) }},
		{name: "a 101 with Transfer-Encoding", direct: `"pong"`, parsed: "502 Bad Gateway", run: func(x *exchange) {
			converse(x.upgrade("Transfer-Encoding: chunked\r\n"))
		}},
		{name: "a half-close after an upgrade", direct: `client reads "output": ok`, parsed: `client reads "": ok`, run: func(x *exchange) {
			client, server := x.upgrade("")
			client.send("input")
			client.closeWrite()
			server.readAll()
			_, _ = io.WriteString(server, "output") // the client reports whether it arrives
			_ = server.Close()
			client.readAll()
		}},
		{name: "streamed events", direct: `client reads "b"`, run: func(x *exchange) {
			client, server := x.open(getRoot)
			server.readRequest()
			server.send(streamHead)
			body := client.readHead()
			for _, event := range []string{"a", "b"} {
				server.send("1\r\n" + event + "\r\n")
				client.noteBytes(io.ReadAll(io.LimitReader(body, 1)))
			}
		}},
	}
}

func interimBehaviors() []behavior {
	const expecting = "PUT / HTTP/1.1\r\nHost: app\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n"
	// interim sends the statuses before a 200.
	interim := func(request string, statuses ...int) func(*exchange) {
		return func(x *exchange) {
			client, server := x.open(request)
			body := server.readRequest()
			for _, status := range statuses {
				server.send(fmt.Sprintf("HTTP/1.1 %d %s\r\n\r\n", status, http.StatusText(status)))
				client.readHead()
			}
			if request == expecting {
				client.send("data")
				server.noteBytes(io.ReadAll(body))
			}
			server.send(ok("done"))
			client.readResponse()
		}
	}
	return []behavior{
		{name: "an upload that is rejected before its body", direct: "status 401", run: func(x *exchange) {
			client, server := x.open(expecting)
			server.readRequest()
			server.send("HTTP/1.1 401 Unauthorized\r\nConnection: close\r\nContent-Length: 5\r\n\r\nlogin")
			_ = server.Close()
			client.readResponse()
		}},
		{name: "a server that ignores Expect", direct: `server reads "data"`, run: interim(expecting)},
		{name: "103", direct: "status 103", run: interim(getRoot, http.StatusEarlyHints)},
		{name: "103 and then 100", direct: "status 100", parsed: unparsedOnly, run: interim(expecting, http.StatusEarlyHints, http.StatusContinue)},
		{name: "102 twice", direct: "status 102", parsed: unparsedOnly, run: interim(getRoot, http.StatusProcessing, http.StatusProcessing)},
	}
}
