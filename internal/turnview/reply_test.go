package turnview

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestReplyThatWentToTheSender(t *testing.T) {
	delivery := func(replyTo string) *messages.Cause {
		return &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{ReplyTo: replyTo}}}
	}
	atomic := &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{ReplyTo: "Done"}}}
	for name, c := range map[string]struct {
		cause        *messages.Cause
		method, want string
	}{
		"send":                       {delivery("Done"), "Done", "reply"},
		"atomic send":                {atomic, "Done", "reply"},
		"call of an earlier release": {delivery(""), "StepEnded", "reply"},
		"send of the handler":        {delivery(""), "Done", ""},
	} {
		turn := &messages.Turn{Cause: c.cause, Sends: []*messages.Send{{Method: "Other"}, {Method: c.method, Payload: []byte("reply")}}}
		if got, _ := replyOf(turn, nil); string(got) != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// Each turn is one of k/b. Its handler has returned own, unless it has forwarded; another actor's has returned other.
func TestRepliesOfATransactionWithAForward(t *testing.T) {
	type turn = messages.Turn
	own, _ := proto.Marshal(wrapperspb.String("own"))
	other, _ := proto.Marshal(wrapperspb.String("other"))
	const origin, lost = 7, "the forwarded reply was erased before it arrived"
	id := &messages.RequestID{Sequence: 1}
	cause := func(forward bool, replyTo string) *messages.Cause {
		return &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{Forward: forward, ReplyTo: replyTo}}}
	}
	plain := cause(false, "")
	forwarded := cause(true, "")
	asked := cause(false, "Done")
	delivery := &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{ReplyTo: "Done"}}}
	forwards := &messages.PreparedTurn{Sends: []*messages.Send{{Kind: "k", Key: "c", FromKind: "k", FromKey: "b", Forward: true}}}
	passes := &messages.PreparedTurn{
		Turn: &turn{Reply: own}, Sends: []*messages.Send{{Kind: "k", Key: "c", FromKind: "k", FromKey: "a", Forward: true}},
	}
	// answers returns a decision with the other actor's reply.
	answers := func(cause *messages.Cause, id *messages.RequestID) *turn {
		return &turn{Decides: true, Cause: cause, Request: id, Reply: other, ReplyOrigin: origin}
	}
	lostSend := []*messages.Send{{Method: "Done", Rejection: protocol.LostReply()}}
	for name, c := range map[string]struct {
		turn     *turn
		prepared *messages.PreparedTurn
		// want is the reply, or else the message.
		want string
	}{
		"forwarder":                     {answers(nil, nil), forwards, `"other"`},
		"forwarder of an empty reply":   {&turn{Decides: true}, forwards, `""`},
		"forwarder of a lost reply":     {&turn{Decides: true, ReplyLost: true}, forwards, lost},
		"forwarder without preparation": {&turn{Decides: true, ReplyLost: true}, nil, lost},
		"forwarder with ReplyTo": {
			&turn{Decides: true, Cause: delivery, Sends: []*messages.Send{{Method: "Done", Payload: other}}}, forwards, `"other"`,
		},
		"forwarder with ReplyTo, of a lost reply": {&turn{Decides: true, Cause: delivery, Sends: lostSend}, forwards, lost},

		"second forwarder":                     {answers(forwarded, id), forwards, `"other"`},
		"second forwarder after a restore":     {answers(forwarded, nil), forwards, `"other"`},
		"second forwarder in a segment":        {&turn{Decides: true, Cause: forwarded, Unanswered: id}, forwards, ""},
		"second forwarder without preparation": {&turn{Decides: true, Cause: forwarded, Unanswered: id}, nil, ""},
		"second local forwarder":               {&turn{Cause: forwarded, Local: &messages.LocalPart{Sends: forwards.GetSends()}}, nil, ""},

		"receiver":                    {&turn{Cause: forwarded, Request: id, Reply: own, ReplyOrigin: origin}, nil, `"own"`},
		"local receiver, empty reply": {&turn{Cause: forwarded, Local: &messages.LocalPart{}}, nil, `""`},

		"between":                     {answers(plain, id), passes, `"own"`},
		"between, lost reply":         {&turn{Decides: true, Cause: plain, Request: id, ReplyLost: true}, passes, `"own"`},
		"between without preparation": {answers(plain, id), nil, ""},
		"between in a segment":        {&turn{Decides: true, Cause: plain, Unanswered: id, Reply: own}, passes, `"own"`},
		"between with ReplyTo": {
			&turn{Decides: true, Cause: asked, Reply: other, ReplyOrigin: origin, Sends: []*messages.Send{{Method: "Done", Payload: own}}},
			nil, `"own"`,
		},
	} {
		c.turn.Kind, c.turn.Key, c.turn.Method = "k", "b", "Do"
		types := &Types{Replies: map[string]protoreflect.MessageType{"Do": (&wrapperspb.StringValue{}).ProtoReflect().Type()}}
		v := types.View(&apitypes.LoggedTurn{Turn: c.turn, Preparation: c.prepared})
		if got := string(v.Reply) + v.Message; got != c.want || v.Result != "ok" {
			t.Errorf("%s: got %s with %q, want ok with %q", name, v.Result, got, c.want)
		}
	}
}
