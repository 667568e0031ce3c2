package replica

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/pass"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// entryRepair is the wait of a replica that cannot load, because log entries are damaged whose effects are not
// in its rows. The replica may have acknowledged them, so it must not vote without them.
//
// It asks all peers for the entry, and accepts a copy with the same checksum. If the group has a master but no
// peer has the entry, the replica fails, and the ring owner replaces it.
type entryRepair struct {
	shared.Repair
	// writing is set once the entry has arrived.
	writing bool
}

const (
	// entryAskTicks is the interval of the requests.
	entryAskTicks = 10
	// entryWaitTicks is how long the peers have to supply the entry: five seconds by default.
	entryWaitTicks = 100
)

// awaitEntry starts the repair of the damage that the replica has met while loading.
func (r *Replica) awaitEntry(d rows.Damage) {
	if r.env.Cfg.Tick != nil {
		r.env.Tick = r.env.Cfg.Tick()
	}
	r.entry = &entryRepair{Repair: shared.Repair{Damage: d, Since: r.env.Tick}}
	r.env.Repairs = map[string]*shared.Repair{string(d.From): &r.entry.Repair}
	r.env.Logger.Warn("a replica cannot start with a damaged log entry (RM-0108); asking other replicas for it",
		"data", d.Subject(), "cause", d.Cause)
	r.askForEntry()
}

func (r *Replica) askForEntry() {
	r.entry.AskedAt = r.env.Tick
	ask := &messages.RepairRequest{Group: r.env.Group.First(), LogIndex: 1}
	if r.entry.IsRow() {
		ask.LogIndex = rows.LogIndex(r.entry.From)
	}
	peers := r.member.Peers()
	r.entry.Lost = len(peers) == 0
	for _, node := range peers {
		r.host.members.Network.SendTo(node, ask)
	}
}

// whileAwaitingEntry handles a message to a replica that waits for a log entry.
func (r *Replica) whileAwaitingEntry(message any) {
	e := r.entry
	switch m := message.(type) {
	case *call.Tick:
		r.env.Tick = m.Number
		if !e.writing && r.env.Tick-e.AskedAt >= entryAskTicks {
			r.askForEntry()
		}
	case *messages.RepairResponse:
		switch {
		case e.writing:
		case e.Matches != nil && e.Matches(m.GetLogEntry()):
			e.writing = true
			r.env.Logger.Info("repaired a log entry from another replica", "data", e.Subject())
			r.host.members.Disk.Add([]rows.Op{{Kind: rows.Put, Key: e.From, Value: m.GetLogEntry()}}, true, pass.Then(func() {
				if !r.env.Stopped {
					r.env.Post(&mayLoad{})
				}
			}))
		case m.GetHasMaster() && r.env.Tick-e.Since > entryWaitTicks:
			panic(fmt.Errorf("%s is damaged on disk (%s), and no other replica has supplied it; %w",
				e.Subject(), e.Cause, call.ErrReplaceReplica))
		}
	default:
		r.answerUnready(m, "loading")
	}
}
