package calllog

import (
	"iter"

	"google.golang.org/protobuf/encoding/protowire"
)

// Raw is a serialized protobuf message, or the content of a string field. Envoy can copy invalid UTF-8 from a request
// into a string, and proto.Unmarshal would then reject the whole message.
type Raw []byte

// Fields returns the values of a field that holds messages or strings. It stops at malformed data.
func (m Raw) Fields(number protowire.Number) iter.Seq[Raw] {
	return func(yield func(Raw) bool) {
		for rest := m; len(rest) > 0; {
			found, kind, tagSize := protowire.ConsumeTag(rest)
			if tagSize < 0 {
				return
			}
			size := protowire.ConsumeFieldValue(found, kind, rest[tagSize:])
			if size < 0 {
				return
			}
			if found == number && kind == protowire.BytesType {
				if value, _ := protowire.ConsumeBytes(rest[tagSize:]); !yield(value) {
					return
				}
			}
			rest = rest[tagSize+size:]
		}
	}
}

// Field returns the first of Fields, or nil.
func (m Raw) Field(number protowire.Number) Raw {
	for value := range m.Fields(number) {
		return value
	}
	return nil
}
