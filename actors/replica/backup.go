package replica

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/master"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Hold asks a master to pause for a backup.
type Hold struct {
	// Partition is set by the node.
	Partition uint64
	// ID names the attempt.
	ID string
	// Most shortens the pause if it is below Limits.HoldTicks. Zero sets no further limit.
	Most time.Duration
	// Reply is called once, on the loop; the view is nil if the answer has a problem. The
	// receiver closes the view.
	Reply func(*messages.HeldPartition, *rows.View)
}

// Release ends a pause.
type Release struct {
	// Partition is set by the node.
	Partition uint64
	ID        string
	// Reply is called once, on the loop. Without a problem nothing changed in the
	// partition between the answer to Hold and this message.
	Reply func(*messages.HeldPartition)
}

// Restore gives a master the next chunk of a backup, or asks for its progress.
type Restore struct {
	// Partition is set by the node.
	Partition uint64
	// Step is nil if only the progress is requested.
	Step *messages.RestoreStep
	// Reply is called once, on the loop: when the step is committed, or could not be.
	Reply func(*messages.RestoreState)
}

// WhileRestoring returns why a cluster with this table serves no clients now, or an empty string if
// it does.
func WhileRestoring(table *messages.Table) string { return apply.WhileRestoring(table) }

func (r *Replica) hold(h *Hold) {
	number := max(h.Partition, r.env.Group.First())
	problem := master.NotMaster
	if m := r.master(); m != nil {
		problem = m.Hold(number, h.ID, h.Most, h.Reply)
	}
	if problem != "" {
		h.Reply(&messages.HeldPartition{Partition: number, Term: r.env.Term, Problem: problem}, nil)
	}
}

func (r *Replica) release(u *Release) {
	number := max(u.Partition, r.env.Group.First())
	term := r.env.Term
	reply := func(problem string) {
		u.Reply(&messages.HeldPartition{Partition: number, Term: term, Problem: problem})
	}
	if m := r.master(); m != nil {
		m.Release(number, u.ID, reply)
	} else {
		reply(master.PauseEnded)
	}
}

// committedLog reports the applied entries. A master reads its clock before a majority confirms it. So no write was
// acknowledged before that time that the report lacks, not even by a successor.
func (r *Replica) committedLog(reply func(*messages.CommittedLog)) {
	m := r.master()
	if m == nil {
		reply(r.member.CommittedLog(0))
		return
	}
	now, _ := r.env.Cfg.ClusterTime()
	m.Confirm(func(confirmed bool) {
		var complete int64
		if confirmed {
			complete = m.CommittedUntil(now)
		}
		reply(r.member.CommittedLog(complete))
	})
}

func (r *Replica) restore(a *Restore) {
	number := max(a.Partition, r.env.Group.First())
	if m := r.master(); m != nil {
		m.Restore(number, a.Step, a.Reply)
	} else {
		a.Reply(&messages.RestoreState{Partition: number, Elsewhere: true})
	}
}
