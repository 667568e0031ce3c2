package actorstest

import (
	"context"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// EraseActor erases an actor, like 'ringmaster actor erase'; see [actors.Tx.Erase].
func (w *World) EraseActor(_ context.Context, id actors.ActorID) error {
	return w.removeActor(id, true)
}

// erase removes an actor's events and stored replies. The events keep their places, because positions
// count them.
func (w *World) erase(s *actorRecord) {
	w.justErased = append(w.justErased, s.id)
	w.eraseFromTopics(s)
	for i := range w.events {
		if w.events[i].Actor == s.id {
			w.events[i] = actors.Event{}
		}
	}
	for key, a := range w.answers {
		if !a.erased && hasDataOf(s.id, key, a.reply) {
			w.answers[key] = erasedAnswer(a.reply)
		}
	}
}

// hasDataOf reports whether a stored reply is an actor's own, or was forwarded from it.
func hasDataOf(id actors.ActorID, key answerKey, r *messages.Reply) bool {
	return key.actor == id || r.GetOrigin() == protocol.ActorTag(id.Kind, id.Key)
}

// erasedAnswer is what a retry gets instead of an erased reply.
func erasedAnswer(r *messages.Reply) answer {
	left := refusal(messages.Code_CODE_OUTCOME_UNKNOWN, "the request had already run; its reply was erased with the actor")
	left.ReplyDropped = r.GetRejection() == nil
	if !left.GetReplyDropped() {
		left.Code = messages.Code_CODE_REJECTED
		left.Rejection = &messages.Rejection{Code: r.GetRejection().GetCode(), Message: protocol.ErasedReason}
	}
	return answer{reply: left, erased: true}
}
