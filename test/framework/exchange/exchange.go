// Package exchange has a client and a server that transfer bodies at a given pace. An Exchange describes what both
// do, and an Outcome records what both received. They run in one process, with any network or proxy between them.
//
// A receiver learns the end of a body only from its protocol, as an application does.
package exchange

import (
	"fmt"
	"time"
)

// Protocol selects the client.
type Protocol string

// The blocking clients write the whole request before they read, and give up if a write fails, as Python's does.
// The others are net/http, quic-go, grpc-go and gorilla/websocket.
const (
	BlockingHTTP10 Protocol = "blocking HTTP/1.0"
	BlockingHTTP11 Protocol = "blocking HTTP/1.1"
	HTTP11         Protocol = "HTTP/1.1"
	HTTP2          Protocol = "HTTP/2"
	HTTP3          Protocol = "HTTP/3"
	GRPCUnary      Protocol = "unary gRPC"
	GRPCStream     Protocol = "gRPC stream"
	WebSocket      Protocol = "WebSocket"
	TCP            Protocol = "TCP"
)

// Blocking, GRPC and Tunnel classify a protocol. In a tunnel, each direction ends on its own.
func (p Protocol) Blocking() bool { return p == BlockingHTTP10 || p == BlockingHTTP11 }
func (p Protocol) GRPC() bool     { return p == GRPCUnary || p == GRPCStream }
func (p Protocol) Tunnel() bool   { return p == WebSocket || p == TCP }

// Framing is how an HTTP message marks the end of its body.
type Framing string

// Values of Framing. HTTP/2 and HTTP/3 send Chunks and UntilClose without a length.
const (
	Length     Framing = "length"
	Chunks     Framing = "chunks"
	Trailers   Framing = "trailers"
	UntilClose Framing = "until close"  // responses only
	Events     Framing = "event stream" // responses only
)

// Order is when the server responds.
type Order string

// Values of Order.
const (
	// InTurn responds after the end of the request.
	InTurn Order = ""
	// Duplex responds while it reads, and returns after the end of the request.
	Duplex Order = "duplex"
	// Early responds before it reads. In HTTP/1 it then drains the request, as nginx does. In a tunnel, the
	// client sends after the end of the response. Other servers end the stream.
	Early Order = "early answer"
)

// Ending is how a peer departs from an orderly end.
type Ending string

// Values of Ending. An abort resets the stream, or else the connection.
const (
	Orderly          Ending = ""
	ClientHalfCloses Ending = "client half-closes" // after the request; blocking clients only
	ClientStaysOpen  Ending = "client stays open"  // no CloseSend; GRPCStream only
	UploadAborted    Ending = "client aborts the upload"
	DownloadAborted  Ending = "client aborts the download"
	ServerAborts     Ending = "server aborts"
	ServerDies       Ending = "server dies" // a FIN, or an abort if other streams can share the connection
)

// Exchange describes one request and its response.
type Exchange struct {
	Request, Response Body
	Status            int  // in HTTP, default 200; gRPC reports every error as 401
	Close             bool // sends Connection: close
	FailsOnce         bool // the first attempt in HTTP gets 503 after its body, for a proxy to retry
	Order             Order
	Ending            Ending
	CutAt             int // bytes of the body before a peer aborts or dies; less than its size
}

// Body describes one direction. Its content is text that depends only on Size.
type Body struct {
	Size        int
	Framing     Framing
	Write, Read Pace
}

// Pace limits a writer or a reader. The zero value sets no limit.
type Pace struct {
	Piece   int // most bytes per call, up to the default of 32,000
	Rate    int // bytes per second
	PauseAt int // bytes before the pause
	Pause   time.Duration
	Hold    <-chan struct{} // if set, a Pause counts only from when it is closed
}

func (p Pace) String() string {
	var parts []string
	if p.Rate > 0 || p.Piece > 0 {
		parts = append(parts, fmt.Sprintf("%d B/s in pieces of %d", p.Rate, p.Piece))
	}
	if p.Pause > 0 {
		parts = append(parts, fmt.Sprintf("%s pause at %d", p.Pause, p.PauseAt))
	}
	return fmt.Sprint(parts)
}

// Outcome is what both ends saw.
type Outcome struct {
	Path     string   // unique, and so identifies the exchange in an access log
	Status   int      // 0 if none arrived; for gRPC, the equivalent in HTTP
	Request  Received // by the server, in the last attempt
	Response Received // by the client
	Arrived  bool     // the request reached the server
	TimedOut bool     // the context ended first
}

// Received is a body as its receiver saw it.
type Received struct {
	Bytes   int
	Hash    uint32 // CRC-32
	Corrupt bool   // the bytes are not a prefix of the body
	Trailer string
	Err     error // nil if the protocol reported a complete body
}

func (r Received) String() string {
	return fmt.Sprintf("%d bytes, hash %08x, trailer %q, error %v", r.Bytes, r.Hash, r.Trailer, r.Err)
}

func (o Outcome) String() string {
	return fmt.Sprintf("%s: status %d; request: %v; response: %v", o.Path, o.Status, o.Request, o.Response)
}
