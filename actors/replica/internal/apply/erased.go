package apply

import (
	"maps"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The tags of answers that name no actor; see messages.Answer.actor.
const (
	// unknownActor marks an answer from before level 3. Any erasure in its partition erases it.
	unknownActor = 0
	// noActor marks an answer with nothing to erase.
	noActor = 1
)

// answerTag returns the tag of a turn's answer. A repeated erasure must succeed like the first one.
func answerTag(t *messages.Turn) uint32 {
	if t.GetFenced() || (t.Erasure != nil && len(t.GetReply()) == 0) {
		return noActor
	}
	return protocol.ActorTag(t.GetKind(), t.GetKey())
}

// Erased is a set of erased actors, each with the log index of its newest erasure. The zero value is empty.
type Erased struct {
	byID  map[actors.ActorID]uint64
	byTag map[uint32]uint64
	// byOrigin has the tags of actors whose rejections and forwarded replies are erased from the answers of other actors.
	byOrigin map[uint32]uint64
	// allRejections is the newest entry that erases every stored rejection, or 0.
	allRejections uint64
}

// Add adds an erasure. Entries must be added in order.
func (e *Erased) Add(id actors.ActorID, index uint64) {
	if e.byID == nil {
		e.byID = map[actors.ActorID]uint64{}
	}
	e.byID[id] = index
	e.addTag(protocol.ActorTag(id.Kind, id.Key), index)
}

func (e *Erased) addTag(tag uint32, index uint64) {
	if e.byTag == nil {
		e.byTag = map[uint32]uint64{}
	}
	e.byTag[tag], e.byTag[unknownActor] = index, index
}

// The methods of sends from an erased actor to partitions whose stored answers may have its data.
const (
	// EraseRejectionsMethod erases the rejections and forwarded replies that name the sender as their origin.
	EraseRejectionsMethod = "EraseRejections"
	// EraseAllRejectionsMethod erases all rejections, because those from before level 5 have no origin.
	EraseAllRejectionsMethod = "EraseAllRejections"
	// EraseCopiesMethod erases the sender's own answers, which a restore into another number of partitions has copied.
	EraseCopiesMethod = "EraseCopies"
)

// ErasesAnswers reports whether a send asks its partition to erase stored answers.
func ErasesAnswers(kind, method string) bool {
	return kind == actors.SubscriptionKind &&
		(method == EraseRejectionsMethod || method == EraseAllRejectionsMethod || method == EraseCopiesMethod)
}

// Erases reports whether a turn erases its actor, or answers.
func Erases(t *messages.Turn) bool { return t.Erasure != nil || ErasesAnswers(t.Kind, t.Method) }

// AddTurn adds what a turn erases: its own actor, or the answers here that may have data of the erased actor that sent it.
// [Erases] must be true for the turn.
func (e *Erased) AddTurn(t *messages.Turn, index uint64) {
	if t.Erasure != nil {
		e.Add(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}, index)
		return
	}
	d := t.GetCause().GetDelivery()
	sender := protocol.ActorTag(d.GetFromKind(), d.GetFromKey())
	switch t.GetMethod() {
	case EraseAllRejectionsMethod:
		e.allRejections = index
	case EraseCopiesMethod:
		e.addTag(sender, index)
	default: // EraseRejectionsMethod
		if e.byOrigin == nil {
			e.byOrigin = map[uint32]uint64{}
		}
		e.byOrigin[sender] = index
	}
}

// upTo returns the newest entry that erases an answer with these tags and a rejection; 0 if there is none.
func (e *Erased) upTo(actor, origin uint32, why *messages.Rejection) uint64 {
	index := max(e.byTag[actor], e.byOrigin[origin], e.byOrigin[why.GetOrigin()])
	// A rejection without a message has no data to erase.
	if why.GetMessage() != "" {
		return max(index, e.allRejections)
	}
	return index
}

// Empty reports whether the set erases nothing.
func (e *Erased) Empty() bool { return len(e.byTag)+len(e.byOrigin) == 0 && e.allRejections == 0 }

// Forget removes the erasures up to an entry.
func (e *Erased) Forget(index uint64) {
	maps.DeleteFunc(e.byID, func(_ actors.ActorID, at uint64) bool { return at <= index })
	maps.DeleteFunc(e.byOrigin, func(_ uint32, at uint64) bool { return at <= index })
	maps.DeleteFunc(e.byTag, func(_ uint32, at uint64) bool { return at <= index })
	if e.allRejections <= index {
		e.allRejections = 0
	}
}

// Answer returns what remains of an answer after the erasures. It does not change its argument.
func (e *Erased) Answer(a *Answer) *Answer {
	// An uncommitted answer, or one of a later entry, follows the erasure. Fences and erased answers have no data left.
	if a.Batch != 0 || a.Fenced || a.Erased || a.Index > e.upTo(a.Actor, a.Origin, a.Rejection) {
		return a
	}
	left := &Answer{Sequence: a.Sequence, Index: a.Index, Method: a.Method, Actor: noActor, Erased: true, Dropped: true}
	if a.Rejection != nil {
		left.Rejection = &messages.Rejection{Code: a.Rejection.GetCode(), Message: protocol.ErasedReason, Abort: a.Rejection.GetAbort()}
	}
	return left
}

// Erase erases the committed answers of some actors, and reports whether there were any.
func (s *Session) Erase(e *Erased) (changed bool) {
	if e.Empty() {
		return false
	}
	for _, a := range s.Answers.All {
		if left := e.Answer(a); left != a {
			s.replyBytes += left.bytes() - a.bytes()
			*a, changed = *left, true
		}
	}
	return changed
}

// ErasedUpTo returns the newest unwritten entry that erases an actor; 0 if there is none. The
// actor's events up to that entry must not be shown.
func (u *Unwritten) ErasedUpTo(id actors.ActorID) uint64 {
	unseen := u.WaitingFrom(u.erasedTo + 1)
	for i := range unseen {
		u.erasedTo = unseen[i].Index
		for _, t := range unseen[i].Effects().GetTurns() {
			if t.Erasure != nil {
				u.erased.Add(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}, u.erasedTo)
			}
		}
	}
	return u.erased.byID[id]
}
