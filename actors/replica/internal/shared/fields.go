package shared

import (
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"
)

// AppendNumber appends a protobuf field with an integer, unless its value is 0.
func AppendNumber(b []byte, field protowire.Number, v uint64) []byte {
	if v == 0 {
		return b
	}
	return binary.AppendUvarint(binary.AppendUvarint(b, protowire.EncodeTag(field, protowire.VarintType)), v)
}
