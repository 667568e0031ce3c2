package wire

import (
	"encoding/binary"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// Ordinary calls and their replies are decoded here, without reflection and with fewer allocations.
// Protobuf decodes all others, and reports all errors. No result refers to the frame.

// These are the wire types of fields, as they appear in their tags.
const (
	varint    = uint64(protowire.VarintType)
	delimited = uint64(protowire.BytesType)
)

// callDecoder decodes the calls of one frame. Consecutive calls share equal names.
type callDecoder struct{ kind, method string }

func (d *callDecoder) decode(b []byte) (*messages.Call, error) {
	c := new(messages.Call)
	f := fields{rest: b}
	var payload []byte
	for len(f.rest) > 0 {
		switch f.number() {
		case 1<<3 | varint:
			c.Id = f.number()
		case 2<<3 | delimited:
			c.Kind = f.name(&d.kind)
		case 3<<3 | delimited:
			c.Key = f.name(&c.Key)
		case 4<<3 | delimited:
			c.Method = f.name(&d.method)
		case 5<<3 | delimited:
			payload = f.bytes()
		case 6<<3 | delimited:
			repeated := c.Request != nil // protobuf merges it
			c.Request = decodeRequestID(f.bytes())
			if c.Request == nil || repeated {
				f.giveUp()
			}
		case 7<<3 | varint:
			c.TimeoutMs = uint32(f.number())
		case 10<<3 | varint:
			c.Query = f.number() != 0
		case 17<<3 | varint:
			c.Elsewhere = f.number() != 0
		default:
			f.giveUp()
		}
	}
	if f.unusual {
		return c, proto.Unmarshal(b, c)
	}
	c.Payload = append(c.Payload, payload...)
	return c, nil
}

// decodeRequestID returns nil for an unusual request ID. An ID lives longer than its call, so they
// share no allocation.
func decodeRequestID(b []byte) *messages.RequestID {
	r := new(struct {
		id     messages.RequestID
		client [SessionBytes]byte
	})
	f := fields{rest: b}
	for len(f.rest) > 0 {
		switch f.number() {
		case 1<<3 | delimited:
			r.id.Client = append(r.client[:0], f.bytes()...)
		case 2<<3 | varint:
			r.id.Sequence = f.number()
		case 3<<3 | varint:
			r.id.LowWater = f.number()
		default:
			f.giveUp()
		}
	}
	if f.unusual {
		return nil
	}
	return &r.id
}

// replyDecoder decodes the replies of one frame. Consecutive replies share equal names.
type replyDecoder struct{ node string }

func (d *replyDecoder) decode(b []byte) (*messages.Reply, error) {
	r := new(messages.Reply)
	f := fields{rest: b}
	var payload []byte
	for len(f.rest) > 0 {
		switch f.number() {
		case 1<<3 | varint:
			r.Id = f.number()
		case 2<<3 | varint:
			r.Code = messages.Code(f.number())
		case 3<<3 | delimited:
			payload = f.bytes()
		case 6<<3 | varint:
			r.Partition = f.number()
		case 7<<3 | varint:
			r.Term = f.number()
		case 8<<3 | varint:
			r.Index = f.number()
		case 9<<3 | delimited:
			r.MasterNode = f.name(&d.node)
		case 14<<3 | varint:
			r.Version = f.number()
		default:
			f.giveUp()
		}
	}
	if f.unusual {
		return r, proto.Unmarshal(b, r)
	}
	r.Payload = append(r.Payload, payload...)
	return r, nil
}

// fields reads the tags and values of a message. After giveUp, nothing is left and all are zero.
type fields struct {
	rest    []byte
	unusual bool
}

func (f *fields) giveUp() { f.rest, f.unusual = nil, true }

func (f *fields) number() uint64 {
	v, n := binary.Uvarint(f.rest)
	if n <= 0 {
		f.giveUp()
		return 0
	}
	f.rest = f.rest[n:]
	return v
}

func (f *fields) bytes() []byte {
	n := f.number()
	if n > uint64(len(f.rest)) {
		f.giveUp()
		return nil
	}
	v := f.rest[:n]
	f.rest = f.rest[n:]
	return v
}

// name reads a string and stores it in last. It allocates nothing if last already has it.
func (f *fields) name(last *string) string {
	switch v := f.bytes(); {
	case string(v) == *last:
	case utf8.Valid(v):
		*last = string(v)
	default:
		f.giveUp()
	}
	return *last
}
