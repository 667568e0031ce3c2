package record

import (
	"cmp"
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// codec encodes fields by appending to data, or decodes them from its start. Only processes of one
// program share a record, so the format has no versions.
type codec struct {
	decoding bool
	data     []byte
	err      error
}

// consumed drops n decoded bytes; a negative n is an error of protowire.
func (c *codec) consumed(n int) {
	if n < 0 {
		c.data = nil
		c.err = protowire.ParseError(n)
		return
	}
	c.data = c.data[n:]
}

func numbers[T int | ~int32 | ~int64 | uint64](c *codec, fields ...*T) {
	for _, f := range fields {
		if !c.decoding {
			c.data = binary.AppendUvarint(c.data, uint64(*f))
			continue
		}
		v, n := protowire.ConsumeVarint(c.data)
		c.consumed(n)
		*f = T(v)
	}
}

func texts[T string | []byte](c *codec, fields ...*T) {
	for _, f := range fields {
		if !c.decoding {
			c.data = append(binary.AppendUvarint(c.data, uint64(len(*f))), *f...)
			continue
		}
		v, n := protowire.ConsumeBytes(c.data)
		c.consumed(n)
		if len(v) > 0 {
			*f = T(append([]byte(nil), v...)) // a copy, so that a small field does not keep a large event
		}
	}
}

func (c *codec) flag(f *bool) {
	n := protowire.EncodeBool(*f)
	numbers(c, &n)
	if c.decoding {
		*f = n != 0
	}
}

// optional reports whether a pointer is set. When decoding, it allocates the value.
func optional[T any](c *codec, f **T) bool {
	set := *f != nil
	c.flag(&set)
	if set && c.decoding {
		*f = new(T)
	}
	return set
}

func message[T any, M interface {
	*T
	proto.Message
}](c *codec, f **T) {
	if !optional(c, f) {
		return
	}
	var encoded []byte
	var err error
	if c.decoding {
		texts(c, &encoded)
		err = proto.Unmarshal(encoded, M(*f))
	} else {
		encoded, err = proto.Marshal(M(*f))
		texts(c, &encoded)
	}
	c.err = cmp.Or(c.err, err)
}
