package actors

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// TurnBytesMax is the maximum size of a turn's new state, reply and effects together, in bytes. The index entries that the turn
// adds and removes must fit in too. A turn is replicated as one message between nodes, of at most 16 MiB. [MaxState], [MaxReply],
// [MaxValue] and [MaxEffects] cannot raise this limit. The turns that a forwarded reply passes may have half of it, 7.5 MiB.
const TurnBytesMax = 15 << 20

// measureFrom is the estimated size at which a turn's effects are measured exactly. Below it, the
// error of the estimate does not matter.
const measureFrom = TurnBytesMax / 16

// Warnings is for the engine: it returns human-readable problems with the behavior's options. A node logs them when it
// starts.
func (b *Behavior) Warnings() []string {
	var list []string
	for _, o := range []struct {
		option string
		bytes  int
	}{{"MaxState", b.stateBytesMax}, {"MaxReply", b.replyBytesMax}, {"MaxValue", b.valueBytesMax}, {"MaxEffects", b.effectsBytesMax}} {
		if o.bytes > TurnBytesMax {
			list = append(list,
				fmt.Sprintf("actors.%s(%d) of %s exceeds the size of a turn: turns above %d bytes fail (actors.TurnBytesMax)",
					o.option, o.bytes, b.kind, TurnBytesMax))
		}
	}
	return list
}

// forwardingBytesMax replaces TurnBytesMax for the turns that a forwarded reply passes, because their entries have that reply too.
const forwardingBytesMax = TurnBytesMax / 2

// checkSize is [Activation.checkSize] for a command. e has its reply and its atomic sends.
func (t *turn) checkSize(m *Method, state int, e *Effects) error {
	if t.atomic.GetForward() || protocol.ForwardIn(e.Atomic) != nil {
		if size := state + len(e.Reply) + t.effects.size(); size > forwardingBytesMax {
			return failed(nil, "%s of %s: the turn has %d bytes, more than the %d that a turn may have in a transaction with Forward",
				m.Name, t.actor, size, forwardingBytesMax)
		}
	}
	return t.activation.checkSize(m, state, len(e.Reply), t.effects)
}

// checkSize returns an error if a turn does not fit into a log entry.
func (a *Activation) checkSize(m *Method, state, reply int, p *pendingEffects) error {
	if p != nil && p.deleted {
		return a.checkDeletionSize(m.Name, reply+p.messagesSize())
	}
	effects := p.size()
	if state+reply+effects <= TurnBytesMax {
		return nil
	}
	return failed(nil, "%s of %s: the turn has %d bytes (state %d, reply %d, effects %d), more than the %d that one turn can replicate; "+
		"keep growing data in buckets (actors.NewBucket), or split the work into several turns",
		m.Name, a.id, state+reply+effects, state, reply, effects, TurnBytesMax)
}

// Deletable is for the engine: it returns an error if the effects of [Activation.Delete] would not fit into a log
// entry, or if the actor's relations can't be read.
func (a *Activation) Deletable() error {
	_, err := a.planRemoval(causeDeleted)
	return err
}

// planRemoval is Deletable, and also returns the result of lastSends.
func (a *Activation) planRemoval(cause string) ([]*messages.Send, error) {
	last, err := a.lastSends(cause)
	return last, cmp.Or(a.checkDeletionSize("the deletion", sizeOf(last)), err)
}

// checkDeletionSize returns an error if a deletion does not fit into a log entry. The entry names
// each timer of the actor. more is the size of the turn's other effects, in bytes.
func (a *Activation) checkDeletionSize(name string, more int) error {
	const canceled = 16 // tags, lengths and the time of one timer
	timers := len(a.timers) * (TimerNameBytesMax + canceled)
	if timers+more <= TurnBytesMax {
		return nil
	}
	timers = len(a.timers) * canceled
	for name := range a.timers {
		timers += len(name)
	}
	if timers+more <= TurnBytesMax {
		return nil
	}
	return failed(nil, "%s of %s: the turn has %d bytes, %d of them to cancel the actor's %d timers, "+
		"more than the %d that one turn can replicate; cancel timers first (tx.Cancel), in several turns",
		name, a.id, timers+more, timers, len(a.timers), TurnBytesMax)
}

// encodingBytesMax is the maximum size of the tags, lengths and numbers of one effect.
const encodingBytesMax = 32

// size is the maximum size of the effects in the log, in bytes. Small effects are estimated.
func (p *pendingEffects) size() int {
	if p == nil {
		return 0
	}
	if estimate := p.bytes + len(p.timers)*TimerNameBytesMax; estimate < measureFrom {
		return estimate
	}
	n := 0
	for k, w := range p.writes {
		n += len(k.bucket) + len(k.key) + len(w.value) + encodingBytesMax
	}
	for name, timer := range p.timers {
		n += len(name) + proto.Size(timer) + encodingBytesMax
	}
	return n + p.messagesSize()
}

// messagesSize is the size of the sends, events and tasks, which remain if the turn deletes its
// actor.
func (p *pendingEffects) messagesSize() int {
	return sizeOf(p.sends) + sizeOf(p.events) + sizeOf(p.tasks)
}

func sizeOf[M *messages.Send | *messages.Emitted | *messages.Work](list []M) int {
	n := 0
	for _, m := range list {
		if m, ok := any(m).(proto.Message); ok {
			n += proto.Size(m) + encodingBytesMax
		}
	}
	return n
}
