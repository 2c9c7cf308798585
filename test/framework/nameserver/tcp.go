package nameserver

import (
	"encoding/binary"
	"io"
	"net"
)

// serveTCP returns when l is closed.
func (z *Zone) serveTCP(l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go z.answerStream(conn)
	}
}

func (z *Zone) answerStream(conn net.Conn) {
	defer conn.Close()
	for {
		var size uint16
		if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
			return
		}
		query := make([]byte, size)
		if _, err := io.ReadFull(conn, query); err != nil {
			return
		}
		response := z.answer(query)
		_ = binary.Write(conn, binary.BigEndian, uint16(len(response))) // the next read fails too
		_, _ = conn.Write(response)
	}
}
