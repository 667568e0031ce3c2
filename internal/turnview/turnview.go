// Package turnview describes logged turns, and what they changed, for the history of an actor. Nodes use it for their
// logs, and the command line for the archive.
package turnview

import (
	"encoding/hex"
	"fmt"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// Types has the message types of a kind. Data without a type is shown as bytes.
type Types struct {
	State protoreflect.MessageType
	// Replies is indexed by method, and Buckets by the bucket's name.
	Replies, Buckets map[string]protoreflect.MessageType
}

// TypesOf returns the types of a behavior, which may be nil.
func TypesOf(b *actors.Behavior) *Types {
	k := &Types{Replies: map[string]protoreflect.MessageType{}, Buckets: map[string]protoreflect.MessageType{}}
	if b == nil {
		return k
	}
	k.State = b.State()
	for _, m := range b.Methods() {
		k.Replies[m.Name] = m.Reply
	}
	k.Buckets = schema.BucketTypes(b)
	return k
}

// View converts a turn.
func (k *Types) View(t *apitypes.LoggedTurn) apitypes.TurnView {
	if t.GetPrepared() != nil {
		return k.viewPrepared(t)
	}
	if p := t.Preparation; p != nil && protocol.IsAborted(t.Turn) {
		aborted := *t // at the first actor, only the prepared turn has the caller
		aborted.Turn = requestOf(p)
		aborted.Rejection = t.GetRejection()
		t = &aborted
	}
	v := apitypes.TurnView{
		Index: t.Index, Term: t.Term, Time: t.Time, Cause: "call", Method: t.GetMethod(), Caller: t.GetCaller(), Result: "ok",
		Version: t.GetVersion(), Events: len(t.GetEvents()), Sends: len(t.GetSends()), Tasks: len(t.GetWorks()), Release: t.Release,
		Repair: protocol.RepairOf(t.Turn), Transaction: transactionOf(t.Turn, t.Preparation), Interactions: Interactions(t.Turn),
	}
	if us := t.GetDurationUs(); us > 0 {
		ms := float64(us) / 1000
		v.DurationMillis = &ms
	}
	if client := t.GetRequest().GetClient(); v.Caller == "" && len(client) >= 4 && t.GetCause() == nil {
		v.Caller = "client " + hex.EncodeToString(client[:4])
	}
	switch cause := t.GetCause().GetCause().(type) {
	case *messages.Cause_Delivery:
		v.Cause = "send"
		v.From = cause.Delivery.GetFromKind() + "/" + cause.Delivery.GetFromKey()
	case *messages.Cause_Atomic:
		v.Cause = "send"
		v.From = cause.Atomic.GetFromKind() + "/" + cause.Atomic.GetFromKey()
	case *messages.Cause_Fired:
		v.Cause = "timer"
		v.Timer = cause.Fired.GetName()
	case *messages.Cause_Work, *messages.Cause_Report:
		v.Cause = "task"
	case *messages.Cause_Update:
		u := cause.Update
		v.Cause = "task"
		v.Message = fmt.Sprintf("attempt %d starts", u.GetAttempt())
		if u.GetNode() == "" {
			v.Message = fmt.Sprintf("attempt %d failed and will be retried: %s", u.GetAttempt(), u.GetLastError().GetMessage())
		}
	default:
		if t.GetState().GetDeleted() && k.Replies[t.GetMethod()] == nil && !messages.IsBuiltin(t.GetMethod()) {
			v.Cause, v.Method = "delete", ""
		} else if t.GetMethod() == protocol.ScheduleMethod {
			v.Cause = "release"
		} else if t.GetMethod() == protocol.FailingMethod {
			v.Cause = "failure"
		}
	}
	switch {
	case t.GetFenced():
		v.Result, v.Message = "fenced", "a client resolved the outcome of this request before it ran, so it never runs"
	case protocol.IsAborted(t.Turn):
		v.Result = "aborted"
		v.Message = t.GetRejection().GetMessage()
	case t.GetRejection() != nil:
		v.Result = "rejected"
		v.Message = t.GetRejection().GetMessage()
	case lostReply(t.Turn):
		v.Message = "the forwarded reply was erased before it arrived"
	default:
		if reply, logged := replyOf(t.Turn, t.Preparation); logged && k.Replies[t.GetMethod()] != nil {
			v.Reply = apitypes.ContentOf("", k.Replies[t.GetMethod()].New().Interface(), reply).JSON
		}
	}
	return v
}
