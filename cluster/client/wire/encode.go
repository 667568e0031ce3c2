package wire

import (
	"encoding/binary"
	"slices"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// Ordinary calls and their replies are encoded here, without reflection. The bytes are the same as
// protobuf's, which encodes all others.

// AppendCall appends a call to the body of a frame.
func AppendCall(buf []byte, c *messages.Call) ([]byte, error) {
	if !ordinaryCall(c) {
		return appendMessage(buf, fieldCalls, c)
	}
	buf, size := beginMessage(buf, fieldCalls, len(c.Payload))
	buf = appendNumber(buf, 1, c.Id)
	buf = appendBytes(buf, 2, c.Kind)
	buf = appendBytes(buf, 3, c.Key)
	buf = appendBytes(buf, 4, c.Method)
	buf = appendBytes(buf, 5, c.Payload)
	if id := c.Request; id != nil {
		var idSize length
		buf, idSize = beginMessage(buf, 6, 0)
		buf = appendBytes(buf, 1, id.Client)
		buf = appendNumber(buf, 2, id.Sequence)
		buf = idSize.fill(appendNumber(buf, 3, id.LowWater))
	}
	buf = appendNumber(buf, 7, uint64(c.TimeoutMs))
	buf = appendNumber(buf, 10, protowire.EncodeBool(c.Query))
	return size.fill(appendNumber(buf, 17, protowire.EncodeBool(c.Elsewhere))), nil
}

// ordinaryCall reports whether a call is valid, and has only the fields that AppendCall knows.
func ordinaryCall(c *messages.Call) bool {
	return c != nil && c.Cause == nil && c.Question == nil && c.Trace == nil && c.Claims == nil && c.Follow == nil &&
		!c.IdempotencyKey && !c.Delete && !c.Relay && c.Partition == 0 && c.MaxLagMs == 0 && c.MinIndex == 0 &&
		c.Caller == "" && len(c.KeyAlias) == 0 && c.AskerKind == "" && c.AskerKey == "" &&
		len(c.ProtoReflect().GetUnknown()) == 0 && (c.Request == nil || len(c.Request.ProtoReflect().GetUnknown()) == 0) &&
		utf8.ValidString(c.Kind) && utf8.ValidString(c.Key) && utf8.ValidString(c.Method)
}

// AppendReply appends a reply to the body of a frame.
func AppendReply(buf []byte, r *messages.Reply) ([]byte, error) {
	if !ordinaryReply(r) {
		return appendMessage(buf, fieldReplies, r)
	}
	buf, size := beginMessage(buf, fieldReplies, len(r.Payload))
	buf = appendNumber(buf, 1, r.Id)
	buf = appendNumber(buf, 2, uint64(r.Code))
	buf = appendBytes(buf, 3, r.Payload)
	buf = appendNumber(buf, 6, r.Partition)
	buf = appendNumber(buf, 7, r.Term)
	buf = appendNumber(buf, 8, r.Index)
	buf = appendBytes(buf, 9, r.MasterNode)
	return size.fill(appendNumber(buf, 14, r.Version)), nil
}

// ordinaryReply reports whether a reply is valid, and has only the fields that AppendReply knows.
func ordinaryReply(r *messages.Reply) bool {
	return r != nil && r.Rejection == nil && r.Message == "" && r.RetryAfterMs == 0 && r.LagMs == 0 &&
		len(r.Missing) == 0 && len(r.Digest) == 0 && !r.Replayed && !r.ReplyDropped && !r.ByAlias && !r.DiskFull &&
		!r.NeedsProgram && !r.Unchanged && !r.DependsOnTime && !r.DependsOnCaller && r.Hold == 0 && r.Lock == 0 && r.Origin == 0 &&
		len(r.Crowded) == 0 && r.Bottleneck == 0 && r.FirstPartition == 0 && r.LastPartition == 0 &&
		len(r.ProtoReflect().GetUnknown()) == 0 && utf8.ValidString(r.MasterNode)
}

// AppendRoute appends a route to the body of a frame.
func AppendRoute(buf []byte, r *messages.Route) ([]byte, error) {
	return appendMessage(buf, fieldRoute, r)
}

func appendMessage(buf []byte, field protowire.Number, m proto.Message) ([]byte, error) {
	buf = protowire.AppendTag(buf, field, protowire.BytesType)
	buf = protowire.AppendVarint(buf, uint64(proto.Size(m)))
	return proto.MarshalOptions{UseCachedSize: true}.MarshalAppend(buf, m)
}

// length is the space for a message's length, from one offset to another.
type length struct{ from, to int }

// beginMessage appends the tag of a message that has at least atLeast bytes, and reserves its length.
func beginMessage(buf []byte, field protowire.Number, atLeast int) ([]byte, length) {
	buf = protowire.AppendTag(buf, field, protowire.BytesType)
	out := binary.AppendUvarint(buf, uint64(atLeast))
	return out, length{len(buf), len(out)}
}

// fill writes the length of the message that ends with buf, and moves the message if necessary.
func (l length) fill(buf []byte) []byte {
	var size [binary.MaxVarintLen64]byte
	return slices.Replace(buf, l.from, l.to, size[:binary.PutUvarint(size[:], uint64(len(buf)-l.to))]...)
}

func appendNumber(buf []byte, field protowire.Number, v uint64) []byte {
	if v == 0 {
		return buf
	}
	return binary.AppendUvarint(binary.AppendUvarint(buf, protowire.EncodeTag(field, protowire.VarintType)), v)
}

func appendBytes[T string | []byte](buf []byte, field protowire.Number, v T) []byte {
	if len(v) == 0 {
		return buf
	}
	buf = binary.AppendUvarint(buf, protowire.EncodeTag(field, protowire.BytesType))
	return append(binary.AppendUvarint(buf, uint64(len(v))), v...)
}
