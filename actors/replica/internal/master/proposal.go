package master

import (
	"encoding/binary"
	"slices"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/marshal"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// entryEncoder produces the same bytes as proto.Marshal, but encodes turns in one pass, into reused memory.
// Ordinary turns, which have only a state, an answer and the usual forms of sends and deliveries, have the fastest path.

// keptMax limits the buffer that an entryEncoder keeps. Only unusually large turns exceed it.
const keptMax = 1 << 20

// entryEncoder encodes the entries that masters propose. The zero value is ready to use.
type entryEncoder struct{ buf []byte }

// Encode returns the encoding of an entry, which the next call overwrites. No other goroutine may
// use the entry meanwhile.
func (enc *entryEncoder) Encode(e *messages.Entry) (b []byte, err error) {
	b = shared.AppendNumber(enc.buf[:0], 1, e.GetTerm())
	b = shared.AppendNumber(b, 2, uint64(e.GetTime()))
	for _, t := range e.GetTurns() {
		if ordinary(t) {
			b = appendTurn(protowire.AppendTag(b, 3, protowire.BytesType), t)
			continue
		}
		b, err = marshal.AppendField(b, 3, t)
		if err != nil {
			return nil, err
		}
	}
	// Protobuf encodes all other fields, which have higher numbers.
	term, time, turns := e.Term, e.Time, e.Turns
	e.Term, e.Time, e.Turns = 0, 0, nil
	b, err = proto.MarshalOptions{}.MarshalAppend(b, e)
	e.Term, e.Time, e.Turns = term, time, turns
	if cap(b) <= keptMax {
		enc.buf = b
	}
	return b, err
}

// ordinary reports whether appendTurn can encode a turn. Masters create their turns, so only a
// request ID can have unknown fields.
func ordinary(t *messages.Turn) bool {
	// appendTurn has no code for these fields, nor for a state that is empty, deleted or a delta.
	if (t.State != nil && len(t.State.GetWhole()) == 0) || t.Rejection != nil || t.Fenced ||
		t.Erasure != nil || t.Feed != nil || t.Prepared != nil || t.Decides || t.After != nil || t.Local != nil ||
		t.Unanswered != nil || t.ReplyOrigin != 0 || t.ReplyLost {
		return false
	}
	return len(t.Buckets)+len(t.Timers)+len(t.Events)+len(t.Works)+len(t.CanceledTasks)+len(t.StoppedTasks) == 0 &&
		(t.Request == nil || len(t.Request.ProtoReflect().GetUnknown()) == 0) &&
		utf8.ValidString(t.Kind) && utf8.ValidString(t.Key) && utf8.ValidString(t.Method) && utf8.ValidString(t.Caller) &&
		(t.Asked == "" || utf8.ValidString(t.Asked)) &&
		(t.Cause == nil || ordinaryDelivery(t.Cause.GetDelivery())) && !slices.ContainsFunc(t.Sends, rareSend)
}

// rareSend reports whether a send has a field that appendSend lacks, or invalid text.
func rareSend(s *messages.Send) bool {
	return s.IfRejected != nil || s.Trace != nil || s.Rejection != nil || s.FromKind != "" || s.FromKey != "" || s.Forward || s.Overtakes ||
		!utf8.ValidString(s.Kind) || !utf8.ValidString(s.Key) || !utf8.ValidString(s.Method) ||
		!utf8.ValidString(s.ReplyTo) || !utf8.ValidString(s.CorrelationId)
}

// ordinaryDelivery reports whether appendDelivery can encode a cause. d may be nil.
func ordinaryDelivery(d *messages.Delivery) bool {
	return d != nil && d.After == 0 && d.IfRejected == nil && d.LowWater == 0 && d.GiveUp == "" && d.CorrelationId == "" &&
		d.Rejection == nil && utf8.ValidString(d.FromKind) && utf8.ValidString(d.FromKey) && utf8.ValidString(d.ReplyTo)
}

// appendTurn appends an ordinary turn with its length.
func appendTurn(b []byte, t *messages.Turn) []byte {
	state := t.State.GetWhole()
	b, size := beginMessage(b, len(state)+len(t.Reply))
	b = appendBytes(b, 1, t.Kind)
	b = appendBytes(b, 2, t.Key)
	b = appendBytes(b, 3, t.Method)
	if id := t.Request; id != nil {
		var idSize length
		b, idSize = beginMessage(protowire.AppendTag(b, 4, protowire.BytesType), 0)
		b = appendBytes(b, 1, id.Client)
		b = shared.AppendNumber(b, 2, id.Sequence)
		b = idSize.fill(shared.AppendNumber(b, 3, id.LowWater))
	}
	b = shared.AppendNumber(b, 5, t.BehaviorVersion)
	if len(state) > 0 {
		b = protowire.AppendTag(b, 6, protowire.BytesType)
		b = protowire.AppendVarint(b, uint64(protowire.SizeTag(1)+protowire.SizeBytes(len(state))))
		b = appendBytes(b, 1, state)
	}
	b = appendBytes(b, 7, t.Reply)
	if t.Digest != 0 {
		b = protowire.AppendFixed64(protowire.AppendTag(b, 9, protowire.Fixed64Type), t.Digest)
	}
	b = shared.AppendNumber(b, 20, t.Version)
	for _, s := range t.Sends {
		b = appendSend(protowire.AppendTag(b, 22, protowire.BytesType), s)
	}
	if t.Cause != nil {
		b = appendDelivery(protowire.AppendTag(b, 26, protowire.BytesType), t.Cause.GetDelivery())
	}
	b = shared.AppendNumber(b, 28, t.Content)
	b = shared.AppendNumber(b, 29, uint64(t.DurationUs))
	b = appendBytes(b, 30, t.Caller)
	b = shared.AppendNumber(b, 31, uint64(t.Offset))
	b = appendBytes(b, 32, t.Asked)
	b = appendBytes(b, 33, t.Sample)
	b = shared.AppendNumber(b, 34, protowire.EncodeBool(t.SoleAnswer))
	b = shared.AppendNumber(b, 35, protowire.EncodeBool(t.ReplyApart))
	return size.fill(shared.AppendNumber(b, 36, protowire.EncodeBool(t.ReplyIsState)))
}

// appendSend appends a send with its length.
func appendSend(b []byte, s *messages.Send) []byte {
	b, size := beginMessage(b, len(s.Payload))
	b = shared.AppendNumber(b, 1, s.Partition)
	b = shared.AppendNumber(b, 2, s.Sequence)
	b = appendBytes(b, 3, s.Kind)
	b = appendBytes(b, 4, s.Key)
	b = appendBytes(b, 5, s.Method)
	b = appendBytes(b, 6, s.Payload)
	b = appendBytes(b, 10, s.ReplyTo)
	return size.fill(appendBytes(b, 11, s.CorrelationId))
}

// appendDelivery appends a messages.Cause with its length.
func appendDelivery(b []byte, d *messages.Delivery) []byte {
	b, causeSize := beginMessage(b, 0)
	b, size := beginMessage(protowire.AppendTag(b, 1, protowire.BytesType), 0)
	b = shared.AppendNumber(b, 1, d.Source)
	b = shared.AppendNumber(b, 2, d.Sequence)
	b = appendBytes(b, 3, d.FromKind)
	b = appendBytes(b, 4, d.FromKey)
	return causeSize.fill(size.fill(appendBytes(b, 9, d.ReplyTo)))
}

// length is the space for a message's length, from one offset to another.
type length struct{ from, to int }

// beginMessage reserves the length of a message that has at least atLeast bytes.
func beginMessage(b []byte, atLeast int) ([]byte, length) {
	out := binary.AppendUvarint(b, uint64(atLeast))
	return out, length{len(b), len(out)}
}

// fill writes the length of the message that ends with b, and moves the message if necessary.
func (l length) fill(b []byte) []byte {
	if n := len(b) - l.to; n < 0x80 && l.to == l.from+1 {
		b[l.from] = byte(n)
		return b
	}
	var size [binary.MaxVarintLen64]byte
	return slices.Replace(b, l.from, l.to, size[:binary.PutUvarint(size[:], uint64(len(b)-l.to))]...)
}

func appendBytes[T string | []byte](b []byte, field protowire.Number, v T) []byte {
	if len(v) == 0 {
		return b
	}
	b = binary.AppendUvarint(b, protowire.EncodeTag(field, protowire.BytesType))
	return append(binary.AppendUvarint(b, uint64(len(v))), v...)
}
