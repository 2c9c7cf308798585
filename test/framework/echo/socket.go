package echo

import (
	"bufio"
	"crypto/rand"
	"crypto/sha1" // required by RFC 6455; not used for security
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
)

// maxFrame limits the size of a WebSocket message, in bytes.
const maxFrame = 1 << 20

// Supported frame opcodes (RFC 6455, section 5.2).
const (
	opText  = 1
	opClose = 8
)

// AcceptKey returns the Sec-WebSocket-Accept value for a client's Sec-WebSocket-Key.
func AcceptKey(key string) string {
	sum := sha1.Sum([]byte(key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"))
	return base64.StdEncoding.EncodeToString(sum[:])
}

// serveSocket sends the upgrade request as a JSON-encoded Seen, then echoes each text message.
func (s *Server) serveSocket(w http.ResponseWriter, r *http.Request) {
	seen, err := readRequest(s.Name, r)
	if err != nil {
		return
	}
	s.record(r.Header.Get(IDHeader), seen)
	h, ok := w.(http.Hijacker)
	if !ok {
		http.Error(w, "WebSocket requires HTTP/1.1", http.StatusNotImplemented)
		return
	}
	c, rw, err := h.Hijack()
	if err != nil {
		return
	}
	s.trackSocket(c, true)
	defer func() { s.trackSocket(c, false); _ = c.Close() }()
	fmt.Fprintf(c, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: %s\r\n%s: %s\r\n\r\n",
		AcceptKey(r.Header.Get("sec-websocket-key")), BackendHeader, s.Name)
	first, err := json.Marshal(seen)
	if err != nil || WriteText(c, string(first), false) != nil {
		return
	}
	// Echo until either side closes the connection.
	for {
		text, err := ReadText(rw.Reader)
		if err != nil || WriteText(c, text, false) != nil {
			return
		}
	}
}

func (s *Server) trackSocket(c net.Conn, open bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if open {
		s.socket[c] = true
	} else {
		delete(s.socket, c)
	}
}

// WriteText writes one text message shorter than maxFrame. The message is masked if client is true.
func WriteText(w io.Writer, text string, client bool) error {
	frame := []byte{0x80 | opText}
	mask := byte(0)
	if client {
		mask = 0x80
	}
	switch n := len(text); {
	case n >= maxFrame:
		return fmt.Errorf("a message of %d bytes is too long", n)
	case n < 126:
		frame = append(frame, mask|byte(n))
	case n < 1<<16:
		frame = binary.BigEndian.AppendUint16(append(frame, mask|126), uint16(n))
	default:
		frame = binary.BigEndian.AppendUint64(append(frame, mask|127), uint64(n))
	}
	body := []byte(text)
	if client {
		var key [4]byte
		_, _ = rand.Read(key[:]) // never fails
		frame = append(frame, key[:]...)
		applyMask(body, key)
	}
	_, err := w.Write(append(frame, body...))
	return err
}

// ReadText reads one text message. It returns io.EOF if the peer closed the connection.
func ReadText(r *bufio.Reader) (string, error) {
	var head [2]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return "", err
	}
	n := uint64(head[1] & 0x7f)
	var long [8]byte
	switch n {
	case 126:
		if _, err := io.ReadFull(r, long[6:]); err != nil {
			return "", err
		}
		n = binary.BigEndian.Uint64(long[:])
	case 127:
		if _, err := io.ReadFull(r, long[:]); err != nil {
			return "", err
		}
		n = binary.BigEndian.Uint64(long[:])
	}
	if n >= maxFrame {
		return "", fmt.Errorf("a message of %d bytes is too long", n)
	}
	var key [4]byte
	if head[1]&0x80 != 0 {
		if _, err := io.ReadFull(r, key[:]); err != nil {
			return "", err
		}
	}
	body := make([]byte, n)
	if _, err := io.ReadFull(r, body); err != nil {
		return "", err
	}
	applyMask(body, key)
	switch head[0] {
	case 0x80 | opText:
		return string(body), nil
	case 0x80 | opClose:
		return "", io.EOF
	}
	return "", errors.New("unsupported frame: want an unfragmented text frame or a close frame")
}

func applyMask(body []byte, key [4]byte) {
	for i := range body {
		body[i] ^= key[i%4]
	}
}

// Upgrade performs the client side of a WebSocket handshake. request holds the request line and any
// headers other than the upgrade headers, each terminated by CRLF. Afterwards, read messages from r
// and not from the response body.
func Upgrade(c net.Conn, r *bufio.Reader, request string) (*http.Response, error) {
	key := base64.StdEncoding.EncodeToString([]byte("aether-feature-e"))
	_, err := io.WriteString(c, request+strings.Join([]string{
		"connection: Upgrade", "upgrade: websocket", "sec-websocket-version: 13", "sec-websocket-key: " + key, "", "",
	}, "\r\n"))
	if err != nil {
		return nil, err
	}
	resp, err := http.ReadResponse(r, nil)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode == http.StatusSwitchingProtocols && resp.Header.Get("sec-websocket-accept") != AcceptKey(key) {
		return resp, errors.New("invalid Sec-WebSocket-Accept header")
	}
	return resp, nil
}
