package turnview

import (
	"testing"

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
		if got := string(replyOf(turn)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
