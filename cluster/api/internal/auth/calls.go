package auth

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// SetCaller makes a client the caller of a call, whatever the call claimed before. Call it once
// for each call: it also replaces the request ID of an end user with an ID that is unique to this user.
// So users who share an actor cannot read, block or fence each other's requests.
func SetCaller(call *messages.Call, i *access.Identity) {
	call.Caller, call.Claims = i.Name, nil
	if i != access.Everyone() {
		call.Claims = protocol.EncodeClaims(i.EndUser(), i.Claims)
	}
	if !i.EndUser() {
		return
	}
	// A link carries only the digest of an idempotency key, which could be one for another actor.
	scope := []string{i.User}
	if call.GetIdempotencyKey() {
		scope = append(scope, call.GetKind(), call.GetKey())
	}
	if id := call.GetRequest(); id != nil {
		id.Client = scoped(scope, id.GetClient())
	}
	call.KeyAlias = scoped(scope, call.GetKeyAlias())
	if ask := call.GetQuestion().GetOutcome(); ask.GetRequest() != nil {
		ask.Request.Client = scoped(scope, ask.GetRequest().GetClient())
		ask.KeyAlias = nil
	}
}

// scoped returns the session or digest that stands for id within a scope. It is stored with
// requests, so it must never change.
func scoped(scope []string, id []byte) []byte {
	if len(id) == 0 {
		return nil
	}
	text := []byte("ringmaster end user")
	for _, part := range append(slices.Clip(scope), string(id)) {
		text = append(binary.BigEndian.AppendUint64(text, uint64(len(part))), part...)
	}
	sum := sha256.Sum256(text)
	return sum[:min(len(id), len(sum))]
}

// redacted replaces the text of a handler's error or panic, which can quote any part of the state.
const redacted = "the handler failed, and nothing was changed; end users see the cause only with read_state"

// HidesErrors reports whether a client may not see the errors of a call's handlers. Ask before the engine gets the call.
func HidesErrors(i *access.Identity, c *messages.Call) bool {
	if !i.EndUser() || i.ReadState {
		return false
	}
	hides := func(kind, key string) bool {
		return !i.AllowsActor(access.ReadState, actors.ActorID{Kind: kind, Key: key}, "")
	}
	if queries := c.GetQuestion().GetTogether().GetQueries(); len(queries) > 0 {
		return slices.ContainsFunc(queries, func(q *messages.ActorQuery) bool { return hides(q.GetKind(), q.GetKey()) })
	}
	return hides(c.GetKind(), c.GetKey())
}

// Redact returns the reply that a client may see. hide is the result of [HidesErrors].
func Redact(hide bool, r *messages.Reply) *messages.Reply {
	if !hide || r.GetCode() != messages.Code_CODE_FAILED {
		return r
	}
	r = proto.CloneOf(r)
	r.Message = redacted
	return r
}

// RedactError is [Redact] for an error, which may be nil.
func RedactError(hide bool, e *actors.Error) *actors.Error {
	if !hide || e == nil || e.Code != messages.Code_CODE_FAILED {
		return e
	}
	return &actors.Error{Code: e.Code, Message: redacted, Partition: e.Partition}
}
