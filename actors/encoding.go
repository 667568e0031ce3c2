package actors

import (
	"cmp"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// DepthMax limits how deep messages are nested in a state, a bucket entry, a reply, or anything else that a turn or a task
// produces. The entry of a map counts as a level, and so does the content of an Any. Protobuf and JSON could not read back
// much deeper ones.
const DepthMax = protocol.DepthMax

// RequestDepthMax limits how deep messages are nested in a client's request, because each level takes memory to decode.
const RequestDepthMax = 100

// encode returns the deterministic encoding of m: equal messages have equal bytes, whatever the
// order of their maps in memory.
func encode(m proto.Message) ([]byte, error) {
	data, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(nil, m)
	if err != nil {
		return nil, err
	}
	return data, protocol.CheckDepth(m, data)
}

// encode is the function encode with the activation's encoder, which may be faster.
func (a *Activation) encode(m proto.Message) ([]byte, error) {
	if m == nil {
		return nil, nil
	}
	data, err := a.encoder(m, nil)
	if err != nil {
		return nil, err
	}
	return data, cmp.Or(proto.CheckInitialized(m), protocol.CheckDepth(m, data))
}

// checkStateDepth is [protocol.CheckDepth] for a new state. An actor that an earlier release has stored too deep keeps working, as
// long as it gets no deeper.
func (a *Activation) checkStateDepth(state proto.Message, encoded []byte) error {
	if excess := protocol.ExcessDepth(state, encoded); excess > 0 && excess > protocol.ExcessDepth(state, a.last) {
		return protocol.ErrTooDeep
	}
	return nil
}

// mayShowDeepState reports whether a reply may exceed [DepthMax], because the actor's stored state does.
func (a *Activation) mayShowDeepState() bool { return protocol.ExcessDepth(a.state, a.last) > 0 }

// requestDepthMax returns the nesting that a request may have. What another turn or a task has produced was checked then, and
// its receiver must take it.
func (in *Input) requestDepthMax() int {
	if in.From.Kind != "" || in.Fired != nil || in.Task != nil {
		return protocol.StoredDepthMax
	}
	return RequestDepthMax
}

// encodePartial and decodePartial accept a message that lacks required fields, as the state of a
// new actor does. Only a command must leave them set. encodePartial is the default [library.Encoder].
func encodePartial(m proto.Message, _ []byte) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true, AllowPartial: true}.MarshalAppend(nil, m)
}

func decodePartial(data []byte, m proto.Message) error {
	return proto.UnmarshalOptions{AllowPartial: true, RecursionLimit: protocol.StoredDepthMax}.Unmarshal(data, m)
}

// plainText is the text of a protobuf error without its prefix and its deliberately unstable
// white space, and with advice.
func plainText(err error) string {
	text := strings.ReplaceAll(err.Error(), "\u00a0", " ")
	return errtext.WithBytesAdvice(strings.TrimPrefix(text, "proto: "))
}
