//go:build component && linux

package mesh_test

import (
	"io"
	"strings"
	"time"
)

func streamBehaviors() []behavior {
	all := []behavior{
		{name: "the server speaks first", direct: `client reads "greeting"`, run: func(x *exchange) {
			client, server := x.dial(0), x.accept()
			server.send("greeting")
			client.read(len("greeting"))
		}},
		{name: "a first message of one byte", direct: `server reads "\x16"`, run: func(x *exchange) {
			_, server := x.open("\x16") // as at the start of TLS
			server.read(1)
		}},
		{name: "a connection without data", direct: `server reads "": ok`, run: func(x *exchange) {
			client, server := x.dial(0), x.accept()
			_ = client.Close()
			server.readAll()
		}},
		{name: "the client closes its direction", direct: `client reads "answer": ok`, run: halfClose(0)},
		{name: "the server closes its direction", direct: `server reads "question": ok`, run: func(x *exchange) {
			client, server := x.dial(0), x.accept()
			server.send("greeting")
			server.closeWrite()
			client.readAll()
			client.send("question")
			_ = client.Close()
			server.readAll()
		}},
		{name: "the client sends and closes at once", direct: `server reads "metric 1": ok`, run: func(x *exchange) {
			client := x.dial(0)
			client.send("metric 1")
			_ = client.Close()
			x.accept().readAll()
		}},
		{name: "the client closes after a large upload", direct: "server reads 8388608 bytes: ok", run: func(x *exchange) {
			client, server := x.dial(0), x.accept()
			go func() {
				_, _ = io.WriteString(client, strings.Repeat("x", 8<<20)) // the server counts
				_ = client.Close()
			}()
			server.readAll()
		}},
		{name: "the client resets", direct: "connection reset", run: func(x *exchange) {
			client, server := x.open("x")
			server.read(1)
			client.reset()
			server.readAll()
		}},
		{name: "the server resets", direct: "connection reset", run: func(x *exchange) {
			client, server := x.open("x")
			server.read(1)
			server.reset()
			client.readAll()
		}},
		{name: "the server refuses without reading", direct: `client reads "too many clients": ok`, run: func(x *exchange) {
			client, server := x.open("login")
			server.send("too many clients")
			server.closeWrite()
			client.readAll()
		}},
	}
	for i := range all {
		all[i].parsed = unparsedOnly
	}
	return all
}

// halfClose returns an exchange in which the server answers some time after the client has ended its direction.
func halfClose(delay time.Duration) func(*exchange) {
	return func(x *exchange) {
		client, server := x.open("question")
		client.closeWrite()
		server.readAll()
		client.idle(delay)
		server.within(deadline).send("answer")
		_ = server.Close()
		client.readAll()
	}
}
