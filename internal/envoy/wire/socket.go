package wire

import corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"

// Linux constants. They describe the proxy's platform, which may differ from this program's.
const (
	solSocket       = 1
	soRcvbuf        = 8
	soMark          = 36
	ipprotoTCP      = 6
	tcpUserTimeout  = 18
	tcpNotSentLowat = 25
)

// maxUnsent keeps the kernel from queuing megabytes for each receiver that stalls. Unlike a fixed send
// buffer, it does not limit the data in flight, and so not the throughput to distant peers.
const maxUnsent = 64 << 10

// AcceptBatch is the number of connections that a worker accepts before it serves others. Without a limit, a burst
// starts more transfers than fit into memory before any can be shed.
const AcceptBatch = 1

// ReceiveBuffer is the kernel memory in KiB for the data that Envoy has not read from a socket. It also limits the data
// in flight. With 0, the kernel chooses up to several MiB.
type ReceiveBuffer uint32

// SmallBuffer allows the full speed on loopback, and about 200 kB per round trip elsewhere.
const SmallBuffer ReceiveBuffer = 320

// BufferLimits returns the options that limit the kernel memory of a TCP socket. Accepted sockets inherit them.
func BufferLimits(receive ReceiveBuffer) []*corev3.SocketOption {
	options := []*corev3.SocketOption{socketOption(ipprotoTCP, tcpNotSentLowat, maxUnsent)}
	if receive == 0 {
		return options
	}
	return append(options, socketOption(solSocket, soRcvbuf, int64(receive)<<10/2)) // Linux doubles the value
}

// Mark returns the option that marks the packets of a socket.
func Mark(mark uint32) *corev3.SocketOption { return socketOption(solSocket, soMark, int64(mark)) }

func socketOption(level, name, value int64) *corev3.SocketOption {
	return &corev3.SocketOption{Level: level, Name: name, Value: &corev3.SocketOption_IntValue{IntValue: value}}
}
