//go:build component && linux

package mesh_test

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"
)

// exchange records what the ends of some connections observe. A failure is an observation like any other.
type exchange struct {
	address  string
	connect  func(caller int) (net.Conn, error)
	listener *net.TCPListener
	names    *strings.Replacer // replaces the pods' addresses with their roles
	lines    []string
	conns    []net.Conn
}

func (x *exchange) note(format string, args ...any) {
	x.lines = append(x.lines, "  "+fmt.Sprintf(format, args...))
}

func (x *exchange) String() string { return strings.Join(x.lines, "\n") }

func (x *exchange) close() {
	for _, conn := range x.conns {
		_ = conn.Close()
	}
}

// end is one end of a connection.
type end struct {
	net.Conn
	x    *exchange
	name string
	in   *bufio.Reader
}

func (x *exchange) end(name string, conn net.Conn, err error) *end {
	if err != nil {
		x.note("%s cannot open: %s", name, outcome(err))
		conn, _ = net.Pipe()
		_ = conn.Close()
	}
	x.conns = append(x.conns, conn)
	return (&end{Conn: conn, x: x, name: name, in: bufio.NewReader(conn)}).within(deadline)
}

func (x *exchange) dial(caller int) *end {
	conn, err := x.connect(caller)
	return x.end("client", conn, err)
}

func (x *exchange) accept() *end { return x.acceptAt(x.listener) }

func (x *exchange) acceptAt(l *net.TCPListener) *end {
	_ = l.SetDeadline(time.Now().Add(deadline))
	conn, err := l.Accept()
	return x.end("server", conn, err)
}

// open returns a connection on which the client has sent text.
func (x *exchange) open(text string) (client, server *end) {
	client = x.dial(0)
	client.send(text)
	return client, x.accept()
}

// outcome describes an error without the addresses.
func outcome(err error) string {
	switch errno, isErrno := errors.AsType[syscall.Errno](err); {
	case err == nil:
		return "ok"
	case errors.Is(err, os.ErrDeadlineExceeded):
		return "timeout"
	case isErrno:
		return errno.Error()
	}
	return err.Error()
}

func (e *end) within(limit time.Duration) *end {
	_ = e.SetDeadline(time.Now().Add(limit))
	return e
}

// idle lets a time pass in which the connection must neither deliver anything nor end.
func (e *end) idle(d time.Duration) {
	_ = e.SetReadDeadline(time.Now().Add(d))
	if data, err := e.in.Peek(1); !errors.Is(err, os.ErrDeadlineExceeded) {
		e.noteBytes(data, err)
	}
	e.within(deadline)
}

func (e *end) send(text string) {
	if _, err := io.WriteString(e, text); err != nil {
		e.x.note("%s cannot send: %s", e.name, outcome(err))
	}
}

func (e *end) closeWrite() {
	if conn, ok := e.Conn.(*net.TCPConn); ok {
		_ = conn.CloseWrite()
	}
}

func (e *end) reset() {
	if conn, ok := e.Conn.(*net.TCPConn); ok {
		_ = conn.SetLinger(0)
	}
	_ = e.Close()
}

func (e *end) noteBytes(data []byte, err error) {
	if len(data) > 100 {
		e.x.note("%s reads %d bytes: %s", e.name, len(data), outcome(err))
	} else {
		e.x.note("%s reads %q: %s", e.name, data, outcome(err))
	}
}

func (e *end) read(n int) {
	data := make([]byte, n)
	n, err := io.ReadFull(e.in, data)
	e.noteBytes(data[:n], err)
}

// readAll reads until the peer ends its direction.
func (e *end) readAll() { e.noteBytes(io.ReadAll(e.in)) }

// readRequest reads the head of a request, and returns its body.
func (e *end) readRequest() io.Reader {
	request, err := http.ReadRequest(e.in)
	if err != nil {
		e.x.note("%s reads no request: %s", e.name, outcome(err))
		return http.NoBody
	}
	e.x.note("%s reads %s %s %s", e.name, request.Method, request.RequestURI, request.Proto)
	return request.Body
}

// readResponse reads the response to a GET, or to a request with the given method.
func (e *end) readResponse(method ...string) {
	response, err := http.ReadResponse(e.in, &http.Request{Method: cmp.Or(method...)})
	if err != nil {
		e.x.note("%s reads no response: %s", e.name, outcome(err))
		return
	}
	if e.x.note("%s reads status %d", e.name, response.StatusCode); cmp.Or(method...) != http.MethodConnect {
		e.noteBytes(io.ReadAll(response.Body))
		_ = response.Body.Close()
	}
}

// serve answers all requests until the exchange ends, for a behavior in which none may arrive. respond gets
// the number of the connection.
func (x *exchange) serve(respond func(connection int, request *http.Request) string) {
	go func() {
		for n := 0; ; n++ {
			conn, err := x.listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				for in := bufio.NewReader(conn); ; {
					request, err := http.ReadRequest(in)
					if err != nil {
						return
					}
					_, _ = io.WriteString(conn, respond(n, request))
				}
			}()
		}
	}()
}

// readHead reads the head of a response, and returns its body.
func (e *end) readHead() io.Reader {
	response, err := http.ReadResponse(e.in, nil)
	if err != nil {
		e.x.note("%s reads no response: %s", e.name, outcome(err))
		return http.NoBody
	}
	e.x.note("%s reads status %d", e.name, response.StatusCode)
	return response.Body
}

// respond completes a request that the client has sent.
func respond(client, server *end) {
	server.readRequest()
	server.send(ok("done"))
	client.readResponse()
}
