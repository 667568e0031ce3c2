package master

import (
	"math"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A digest identifies the content of a request, so that a master can tell a repetition from another request
// with the same number. Digests are stored in sessions and must never change.

// digestOf is the digest of a request's bytes.
func digestOf(c *messages.Call) uint64 { return withPayload(c, c.GetPayload()) }

func withPayload(c *messages.Call, payload []byte) uint64 {
	var d xxhash.Digest
	d.Reset()
	for _, part := range []string{c.GetKind(), c.GetKey(), c.GetMethod()} {
		_, _ = d.WriteString(part)
		_, _ = d.Write([]byte{0})
	}
	_, _ = d.Write(payload)
	return d.Sum64()
}

// canonicalPayload is the digest of a request with its payload in canonical form. Protobuf has many encodings
// for one message: a map's entries come in any order, and other libraries order fields in their own ways.
// ofBytes is the result of digestOf, which is returned if the payload is already canonical.
// withinAny extends the canonical form to the content of each Any; see feature.CanonicalAny.
func canonicalPayload(c *messages.Call, method *actors.Method, ofBytes uint64, withinAny bool) uint64 {
	payload := c.GetPayload()
	if method != nil && withinAny && protocol.HoldsAny(method.Request.Descriptor()) {
		return withPayload(c, protocol.Canonical(method.Request, payload))
	}
	if method == nil || len(payload) == 0 || plain(method.Request.Descriptor(), payload) {
		return ofBytes
	}
	m := method.Request.New().Interface()
	if proto.Unmarshal(payload, m) != nil {
		return ofBytes
	}
	canonical, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return ofBytes
	}
	return withPayload(c, canonical)
}

// plain reports whether an encoding is certainly the canonical one: only numbers and strings, each once, in
// the order of the fields, and none that could be omitted. Most requests are plain, and need not be decoded
// for their digest.
func plain(d protoreflect.MessageDescriptor, b []byte) bool {
	for last := protowire.Number(0); len(b) > 0; {
		number, kind, n := protowire.ConsumeTag(b)
		f := d.Fields().ByNumber(number)
		// A padded tag, or a field that repeats or is out of order, is not canonical. For unknown fields,
		// lists and oneofs, only decoding can tell.
		if n != protowire.SizeTag(number) || number <= last || f == nil || f.IsList() || f.ContainingOneof() != nil {
			return false
		}
		b, last = b[n:], number
		switch kind {
		case protowire.VarintType:
			v, n := protowire.ConsumeVarint(b)
			if v == 0 || n != protowire.SizeVarint(v) || !fits(f.Kind(), v) {
				return false
			}
			b = b[n:]
		case protowire.BytesType:
			v, n := protowire.ConsumeBytes(b)
			// The canonical form omits empty values and pads no length. A nested message has many encodings of its own.
			if len(v) == 0 || n != protowire.SizeBytes(len(v)) ||
				(f.Kind() != protoreflect.StringKind && f.Kind() != protoreflect.BytesKind) {
				return false
			}
			b = b[n:]
		default:
			return false
		}
	}
	return true
}

// fits reports whether a varint keeps its value when it becomes a field of a kind.
func fits(kind protoreflect.Kind, v uint64) bool {
	switch kind {
	case protoreflect.BoolKind:
		return v == 1
	case protoreflect.Int64Kind, protoreflect.Uint64Kind, protoreflect.Sint64Kind:
		return true
	case protoreflect.Int32Kind, protoreflect.EnumKind:
		return int64(int32(v)) == int64(v)
	case protoreflect.Uint32Kind, protoreflect.Sint32Kind:
		return v <= math.MaxUint32
	}
	return false
}
