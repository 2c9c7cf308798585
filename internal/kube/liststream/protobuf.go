package liststream

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"google.golang.org/protobuf/encoding/protowire"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// A protobuf response is this prefix and a runtime.Unknown message, whose raw field holds the list.
const protobufPrefix = "k8s\x00"

const (
	rawField      protowire.Number = 2 // runtime.Unknown.Raw
	metadataField protowire.Number = 1 // ListMeta in every list type
	itemsField    protowire.Number = 2 // Items in every list type
)

// splitProtobuf calls visit with each item. The data is valid only during the call.
func splitProtobuf(r *bufio.Reader, visit func([]byte) error) (meta metav1.ListMeta, err error) {
	if _, err := r.Discard(len(protobufPrefix)); err != nil {
		return meta, err
	}
	var data bytes.Buffer
	listField := func(number protowire.Number, value *io.LimitedReader) error {
		data.Reset()
		_, err := io.CopyN(&data, value, value.N)
		switch {
		case err != nil:
			return err
		case number == metadataField:
			return meta.Unmarshal(data.Bytes())
		case number == itemsField:
			return visit(data.Bytes())
		}
		return nil
	}
	isList := false
	err = eachField(r, func(number protowire.Number, value *io.LimitedReader) error {
		if number != rawField {
			return nil
		}
		isList = true
		return eachField(bufio.NewReader(value), listField)
	})
	if err == nil && !isList {
		err = io.ErrUnexpectedEOF
	}
	return meta, err
}

// eachField visits the fields of a message that has only length-delimited fields. It skips the part
// of a value that visit does not read.
func eachField(r *bufio.Reader, visit func(protowire.Number, *io.LimitedReader) error) error {
	for {
		tag, err := binary.ReadUvarint(r)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		size, err := binary.ReadUvarint(r)
		if err != nil {
			return err
		}
		number, wireType := protowire.DecodeTag(tag)
		if wireType != protowire.BytesType || size > math.MaxInt64 {
			return fmt.Errorf("protobuf field %d is malformed", number)
		}
		value := &io.LimitedReader{R: r, N: int64(size)}
		if err := visit(number, value); err != nil {
			return err
		}
		if _, err := io.CopyN(io.Discard, value, value.N); err != nil {
			return err
		}
	}
}

func unmarshalProtobuf(data []byte, into any) error {
	message, ok := into.(interface{ Unmarshal([]byte) error })
	if !ok {
		return fmt.Errorf("%T has no protobuf encoding", into)
	}
	return message.Unmarshal(data)
}
