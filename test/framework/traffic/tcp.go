package traffic

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strings"
	"time"
)

// Session is a connection to the server-first protocol of "probe app". The server sends a line with its
// name and then echoes its input.
type Session struct {
	Server string // the name in the greeting
	Conn   net.Conn

	in *bufio.Reader
}

// Connect opens a session and reads the greeting before it sends anything.
func Connect(ctx context.Context, dial Dial, address string) (*Session, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	s := &Session{Conn: conn, in: bufio.NewReader(conn)}
	_ = conn.SetDeadline(time.Now().Add(requestTimeout)) // a closed connection fails below
	if s.Server, err = s.line(); err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("read the greeting: %w", err)
	}
	return s, nil
}

func (s *Session) line() (string, error) {
	line, err := s.in.ReadString('\n')
	return strings.TrimSpace(line), err
}

// Echo sends a line and returns an error unless the server echoes it.
func (s *Session) Echo(text string) error {
	_ = s.Conn.SetDeadline(time.Now().Add(requestTimeout)) // a closed connection fails below
	if _, err := fmt.Fprintln(s.Conn, text); err != nil {
		return fmt.Errorf("send %q: %w", text, err)
	}
	got, err := s.line()
	if err != nil {
		return fmt.Errorf("read the echo of %q: %w", text, err)
	}
	if got != text {
		return fmt.Errorf("sent %q, received %q", text, got)
	}
	return nil
}

// Close closes the connection.
func (s *Session) Close() error { return s.Conn.Close() }

// exchange echoes one line in a new session.
func exchange(ctx context.Context, dial Dial, address string) error {
	s, err := Connect(ctx, dial, address)
	if err != nil {
		return err
	}
	defer s.Conn.Close()
	return s.Echo("hello")
}
