package lastgood

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/klauspost/compress/s2"
)

// compressed is set in the length of a record whose body is an S2 block.
const compressed uint32 = 1 << 31

// compress returns a framed record in compressed form, if s.Compress is set and that form is smaller.
func (s *Store) compress(framed []byte) []byte {
	if !s.Compress {
		return framed
	}
	body := s2.Encode(nil, framed[header:])
	if header+len(body) >= len(framed) {
		return framed
	}
	out := binary.BigEndian.AppendUint32(nil, uint32(len(body))|compressed)
	out = binary.BigEndian.AppendUint32(out, crc32.Checksum(body, castagnoli))
	return append(out, body...)
}

func decodeBody(body []byte, isCompressed bool) (Record, error) {
	if !isCompressed {
		return decode(body)
	}
	plain, err := s2.Decode(nil, body)
	if err != nil {
		return Record{}, fmt.Errorf("decompress record: %w", err)
	}
	return decode(plain)
}
