package actors

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/errtext"
)

// messageDepthMax limits the nesting of messages from clients. Protobuf's own limit, ten
// thousand, costs megabytes of stack.
const messageDepthMax = 100

// encode returns the deterministic encoding of m: equal messages have equal bytes, whatever the
// order of their maps in memory.
func encode(m proto.Message) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true}.MarshalAppend(nil, m)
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
	return data, proto.CheckInitialized(m)
}

// encodePartial and decodePartial accept a message that lacks required fields, as the state of a
// new actor does. Only a command must leave them set. encodePartial is the default [library.Encoder].
func encodePartial(m proto.Message, _ []byte) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true, AllowPartial: true}.MarshalAppend(nil, m)
}

func decodePartial(data []byte, m proto.Message) error {
	return proto.UnmarshalOptions{AllowPartial: true}.Unmarshal(data, m)
}

// plainText is the text of a protobuf error without its prefix and its deliberately unstable
// white space, and with advice.
func plainText(err error) string {
	text := strings.ReplaceAll(err.Error(), "\u00a0", " ")
	return errtext.WithBytesAdvice(strings.TrimPrefix(text, "proto: "))
}
