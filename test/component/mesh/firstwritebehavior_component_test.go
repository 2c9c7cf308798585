//go:build component && linux

package mesh_test

import (
	"crypto/tls"
	"io"
	"slices"
	"strings"
	"sync"
	"time"
)

// splitWriter divides its first write into pieces, and pauses between them.
type splitWriter struct {
	*end
	split func([]byte) [][]byte
}

func (w *splitWriter) Write(data []byte) (int, error) {
	if w.split == nil {
		return w.end.Write(data)
	}
	pieces := w.split(data)
	w.split = nil
	for i, piece := range pieces {
		if i > 0 {
			w.idle(50 * time.Millisecond)
		}
		if _, err := w.end.Write(piece); err != nil {
			return 0, err
		}
	}
	return len(data), nil
}

func inSegments(data []byte) [][]byte { return [][]byte{data[:1], data[1:4], data[4:9], data[9:]} }

// inRecords divides one TLS record into records of 500 bytes.
func inRecords(record []byte) (records [][]byte) {
	for part := range slices.Chunk(record[5:], 500) {
		records = append(records, slices.Concat(record[:3], []byte{byte(len(part) >> 8), byte(len(part))}, part))
	}
	return records
}

func firstWriteBehaviors(certificate *tls.Certificate) []behavior {
	// handshake enlarges the ClientHello with ALPN names.
	handshake := func(extraKiB int, split func([]byte) [][]byte) func(*exchange) {
		return func(x *exchange) {
			config := &tls.Config{InsecureSkipVerify: true, NextProtos: slices.Repeat([]string{strings.Repeat("p", 255)}, 4*extraKiB)}
			client := x.end("client", tls.Client(&splitWriter{x.dial(0), split}, config), nil)
			var sent error
			var sending sync.WaitGroup
			sending.Go(func() { _, sent = io.WriteString(client, "hello") })
			x.end("server", tls.Server(x.accept(), &tls.Config{Certificates: []tls.Certificate{*certificate}}), nil).read(len("hello"))
			sending.Wait()
			x.note("client sends: %s", outcome(sent))
		}
	}
	const hello = `server reads "hello"`
	return []behavior{
		{name: "a request in short writes", direct: `"done"`, run: func(x *exchange) {
			client := x.end("client", &splitWriter{x.dial(0), inSegments}, nil)
			client.send(getRoot)
			respond(client, x.accept())
		}},
		{name: "a binary greeting of 3 bytes", direct: `server reads "\x05\x01\x00"`, parsed: unparsedOnly, run: func(x *exchange) {
			client, server := x.open("\x05\x01\x00")
			server.read(3)
			server.send("\x05\x00")
			client.read(2)
		}},
		{name: "a ClientHello in short writes", direct: hello, run: handshake(0, inSegments)},
		{name: "a ClientHello in several records", direct: hello, run: handshake(0, inRecords)},
		{name: "a ClientHello of 13 KiB", direct: hello, run: handshake(12, nil)},
		{name: "a ClientHello of 21 KiB", direct: hello, parsed: unparsedOnly, run: handshake(20, nil)},
	}
}
