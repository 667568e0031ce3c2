package master

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// atomicOf returns an atomic send from the first actor of a transaction in another group.
func atomicOf(from, key, others string, began int64, patient bool) *messages.Call {
	c := moveOf(key, others, 1)
	c.Request.Client = fmt.Appendf(nil, "%16s", from)
	c.Cause = &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{
		FromKind: "counter", FromKey: from, Locked: []*messages.ActorName{{Kind: "counter", Key: from}}, Began: began, Patient: patient,
	}}}
	return c
}

// sentByCounter makes a call an ordinary send.
func sentByCounter(from string, c *messages.Call) *messages.Call {
	c.Cause = &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{FromKind: "counter", FromKey: from}}}
	return c
}

func counterNamed(key string) actors.ActorID { return actors.ActorID{Kind: "counter", Key: key} }

func (f *fixture) activeCounter(key string) *activation { return f.active.pool.Get(counterNamed(key)) }

// replyToNext answers the oldest call in the network in place of its receiver, and returns that call.
func (f *fixture) replyToNext(reply *messages.Reply) *messages.Call {
	req := f.inNetwork[0]
	f.inNetwork = f.inNetwork[1:]
	req.Finish(reply)
	f.passes()
	return req.Call
}

func (f *fixture) endNextWith(code messages.Code) *messages.Call {
	return f.replyToNext(&messages.Reply{Code: code, Message: "some reason"})
}

func (f *fixture) abortNext(why messages.Abort) *messages.Call {
	return f.replyToNext(&messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: abortOf(why, "some reason")})
}

// nextAtomic returns the cause of the oldest call in the network.
func (f *fixture) nextAtomic() *messages.AtomicSend {
	return f.inNetwork[0].Call.GetCause().GetAtomic()
}

// unflushedTurns returns the turns that were committed since the last flush.
func (f *fixture) unflushedTurns() (list []*messages.Turn) {
	f.state.EachWaiting(func(e *messages.Entry, _ uint64) { list = append(list, cloneAll(e.GetTurns())...) })
	return list
}

// wantStatuses checks some calls. Each "waits", or has a counter's value, an abort or another code.
func wantStatuses(t *testing.T, want string, calls ...*pending) {
	t.Helper()
	var got []string
	for _, p := range calls {
		switch {
		case p.Reply == nil:
			got = append(got, "waits")
		case p.GetCode() == messages.Code_CODE_OK:
			got = append(got, fmt.Sprint(p.value()))
		case p.GetRejection().GetAbort() != messages.Abort_ABORT_UNSPECIFIED:
			got = append(got, p.GetRejection().GetAbort().String())
		default:
			got = append(got, strings.TrimPrefix(p.GetCode().String(), "CODE_"))
		}
	}
	if strings.Join(got, " ") != want {
		t.Fatalf("got %v, want [%s]; the replies are %v", got, want, calls)
	}
}

func wantExactly[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %+v, want %+v", what, got, want)
	}
}

// wantProtoText compares a message with one in protobuf's text format.
func wantProtoText(t *testing.T, got proto.Message, format string, args ...any) {
	t.Helper()
	want := got.ProtoReflect().New().Interface()
	if err := prototext.Unmarshal(fmt.Appendf(nil, format, args...), want); err != nil || !proto.Equal(got, want) {
		t.Fatalf("got {%v}, want {%v}; error %v", got, want, err)
	}
}
