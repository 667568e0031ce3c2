package actors_test

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

func TestErrorReplyRoundTrip(t *testing.T) {
	for _, reply := range []*messages.Reply{
		{Code: messages.Code_CODE_OK},
		{Code: messages.Code_CODE_REJECTED, Rejection: &messages.Rejection{Code: "full", Message: "no room"}, Partition: 7, Term: 3},
		{Code: messages.Code_CODE_UNAVAILABLE, Message: "no majority", Partition: 5, Missing: []string{"n2", "n3"}},
		{Code: messages.Code_CODE_OVERLOADED, Message: "busy", RetryAfterMs: 20, MasterNode: "01J"},
		{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: "ask again"},
	} {
		err := actors.FromReply(reply)
		if actors.CodeOf(err) != reply.GetCode() {
			t.Errorf("got code %s, want %s", actors.CodeOf(err), reply.GetCode())
		}
		if diff := cmp.Diff(reply, actors.ToReply(err), protocmp.Transform()); diff != "" {
			t.Errorf("%v (-want +got):\n%s", err, diff)
		}
	}
}

func TestOtherErrors(t *testing.T) {
	plain := errors.New("plain \xff")
	if got := actors.CodeOf(plain); got != messages.Code_CODE_UNSPECIFIED {
		t.Errorf("got code %s of a plain error", got)
	}
	if got := actors.RejectionOf(plain); got != nil {
		t.Errorf("got rejection %v of a plain error", got)
	}
	want := &messages.Reply{Code: messages.Code_CODE_FAILED, Message: "plain �"}
	if diff := cmp.Diff(want, actors.ToReply(plain), protocmp.Transform()); diff != "" {
		t.Errorf("reply (-want +got):\n%s", diff)
	}
	// A reply without the rejection still is a rejection.
	err := actors.FromReply(&messages.Reply{Code: messages.Code_CODE_REJECTED, Message: "no"})
	if r := actors.RejectionOf(fmt.Errorf("x: %w", err)); r.GetCode() != "rejected" || r.GetMessage() != "no" {
		t.Errorf("got rejection %v", r)
	}
}

func TestErrorTexts(t *testing.T) {
	for want, err := range map[string]error{
		"unavailable: no majority": &actors.Error{Code: messages.Code_CODE_UNAVAILABLE, Message: "no majority"},
		"outcome_unknown":          &actors.Error{Code: messages.Code_CODE_OUTCOME_UNKNOWN},
		"rejected (full): no room": actors.Reject("full", "no room"),
	} {
		if err.Error() != want {
			t.Errorf("got %q, want %q", err, want)
		}
	}
	huge := actors.ToReply(&actors.Error{Code: messages.Code_CODE_OVERLOADED, RetryAfter: time.Duration(1<<63 - 1)})
	if huge.GetRetryAfterMs() == 0 {
		t.Error("a huge RetryAfter became none")
	}
}

// Masters keep the shortened reasons of many failures.
func TestErrorTextKeepsNoLongerText(t *testing.T) {
	long := strings.Repeat("x", 1<<20)
	short := actors.ErrorText(long, 10)
	if short != long[:10] || reflect.ValueOf(short).UnsafePointer() == reflect.ValueOf(long).UnsafePointer() {
		t.Errorf("%q is a part of the long text, or differs from its start", short)
	}
}
