package operatecmd

import (
	"context"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// splitFinder finds the transactions that are split if each actor goes back to before its first selected turn.
type splitFinder struct {
	selected map[actors.ActorID]bool
	// losers has the actors that would lose their part of a transaction; order lists its keys.
	losers map[*pointintime.Transaction][]actors.ActorID
	order  []*pointintime.Transaction
}

func newSplitFinder() splitFinder {
	return splitFinder{selected: map[actors.ActorID]bool{}, losers: map[*pointintime.Transaction][]actors.ActorID{}}
}

// add takes an actor's next change, and returns the bytes that it keeps. tx may be nil.
func (f *splitFinder) add(id actors.ActorID, tx *pointintime.Transaction, selected bool) (bytes int) {
	if selected && !f.selected[id] {
		f.selected[id], bytes = true, actorBytes
	}
	if tx == nil || !f.selected[id] {
		return bytes
	}
	if f.losers[tx] == nil {
		f.order = append(f.order, tx)
		bytes += partBytes * len(tx.Parts)
	}
	f.losers[tx] = append(f.losers[tx], id)
	return bytes
}

// report prints the transactions that a repair has split.
func (f *splitFinder) report(p *repair) error {
	for _, tx := range f.order {
		how := splitText(tx, func(id actors.ActorID) bool { return p.putBack[id] && slices.Contains(f.losers[tx], id) })
		if how == "" {
			continue
		}
		if err := p.recordTransaction(split, tx, how); err != nil {
			return err
		}
	}
	return nil
}

// checkWholeRepair refuses to undo only a part of a repair that wrote actor by actor, in a kind with transactions. A
// restore may have undone transactions, and its turns don't say which.
func (u *actorUndo) checkWholeRepair(ctx context.Context, found *selectedTurns) error {
	if u.turns.repair == "" || u.turns.split || !found.transacts || len(found.plan.selected) > 0 {
		return nil
	}
	count := 0
	var staying []string
	for d, err := range u.turns.damage(found) {
		if err != nil {
			return err
		}
		count++
		stays := d.Later.Turn != nil || u.turns.spares(d.Before.ID())
		if unread := u.turns.unread; unread != nil && !stays {
			done, _ := unread.check(ctx, d)
			if endsRepair(done.err) {
				return done.err
			}
			stays = done.action == skipped
		}
		if d.RepairedBy == "" && stays {
			staying = append(staying, term.Printable(d.Before.ID().String()))
		}
	}
	if len(staying) == 0 || count == 1 {
		return nil
	}
	const shown = 10
	return exit.Errorf(exit.Check, "repair %s wrote each actor separately, and some have changed since or are left out: %s\n"+
		"  undoing the rest could split transactions; to accept that, add --split-transactions",
		u.turns.repair, english.List(staying, shown))
}
