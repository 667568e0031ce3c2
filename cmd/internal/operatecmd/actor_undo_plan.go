package operatecmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// undoPlan undoes the turns of actors that take part in transactions.
//
// Transactions link any number of actors, so putting each actor back at once could not be atomic. The plan instead
// reverts one transaction or single turn at a time, the newest first, each in a conditional transaction. So no
// transaction is ever split, whether calls interfere or the command is killed. Each write names the change that it
// undoes, and a repetition continues from there.
type undoPlan struct {
	selection *turnSelection
	members   map[actors.ActorID]*plannedActor
	selected  map[pointintime.TransactionID]bool
	// end is the time up to which the archive was read.
	end time.Time
	// steps has the selected steps, the newest first.
	steps []*undoStep
	// bases have the bucket entries of the actors' histories.
	bases []*actordata.KindCopy
	// related is for the members. Unlike that of the selection, it knows which transactions are selected.
	related laterRelations
}

// plannedActor is an actor with its changes from the start of the period on.
type plannedActor struct {
	history actordata.History
	changes []*change
	// entry is the log index of the newest change, and inEntry the number of the actor's changes in that entry.
	entry   uint64
	inEntry int
	// erasure is the newest change that erased the actor, or nil.
	erasure *change
	// obstacle says why turns after the archive's end keep the actor as it is.
	obstacle string
	// repairedBy has the IDs of the earlier repairs that have undone selected changes.
	repairedBy []string
	// first and last are the changes that this repair has undone first and last, or nil.
	first, last *change
	// existed says whether the actor exists before this run's steps, exists after those so far, and survives after all of them.
	existed, exists, survives bool
	// deletedLast is set if the actor survives the steps only because it has watchers.
	deletedLast bool
}

// change is a turn that changed an actor.
type change struct {
	pointintime.Part
	transaction *pointintime.Transaction
	actor       *plannedActor
	position    int
	// id is the same in every run. undoes is the id of the change that this one reverts, if any.
	id, undoes string
	selected   bool
	// canceled is set for a change that an earlier repair has undone, and for the turn that did so.
	canceled bool
	// next is the actor's next change that still counts. Like step, it is set only if this one counts.
	next *change
	step *undoStep
}

// undoStep is a transaction or a single turn.
type undoStep struct {
	changes                 []*change
	selected, checked, done bool
	// planned is set if the repair will try to undo the step.
	planned bool
	// obstacle says why the step stays.
	obstacle string
}

func newUndoPlan(s *turnSelection) *undoPlan {
	return &undoPlan{
		selection: s, members: map[actors.ActorID]*plannedActor{}, selected: map[pointintime.TransactionID]bool{},
		related: laterRelations{},
	}
}

func (plan *undoPlan) close() {
	for _, base := range plan.bases {
		base.Close()
	}
}

func (plan *undoPlan) include(id actors.ActorID) {
	if plan.members[id] == nil && plan.selection.memory.take(actorBytes) {
		plan.members[id] = &plannedActor{}
	}
}

func (plan *undoPlan) selectTransaction(tx *pointintime.Transaction) {
	if plan.selected[tx.ID] || !plan.selection.memory.take(partBytes) {
		return
	}
	plan.selected[tx.ID] = true
	for _, part := range tx.Parts {
		if part.Changed {
			plan.include(part.Actor)
		}
	}
}

func (plan *undoPlan) sortedActors() []actors.ActorID {
	return slices.SortedFunc(maps.Keys(plan.members), rows.CompareActors)
}

func (plan *undoPlan) kinds() (kinds []string) {
	for _, id := range plan.sortedActors() {
		kinds = append(kinds, id.Kind)
	}
	return slices.Compact(kinds)
}

// load reads the changes of the included actors, and finds the steps. joined gets the turns that only their transaction selects.
func (plan *undoPlan) load(ctx context.Context, archive *pointintime.Archive, joined func(*messages.Turn)) error {
	if err := plan.selection.memory.check(); err != nil {
		return err
	}
	for _, kind := range plan.kinds() {
		if err := plan.loadKind(ctx, archive, kind, joined); err != nil {
			return err
		}
	}
	maps.DeleteFunc(plan.members, func(_ actors.ActorID, a *plannedActor) bool {
		return !slices.ContainsFunc(a.changes, func(c *change) bool { return c.selected })
	})
	transactions := map[pointintime.TransactionID]*undoStep{}
	for _, id := range plan.sortedActors() {
		for _, c := range plan.members[id].countingChanges() {
			c.step = &undoStep{}
			if tx := c.transaction; tx != nil {
				c.step = cmp.Or(transactions[tx.ID], c.step)
				transactions[tx.ID] = c.step
			}
			c.step.changes = append(c.step.changes, c)
			if c.selected && !c.step.selected {
				c.step.selected = true
				plan.steps = append(plan.steps, c.step)
			}
		}
	}
	slices.SortStableFunc(plan.steps, func(a, b *undoStep) int { return b.changes[0].Time.Compare(a.changes[0].Time) })
	if unread := plan.selection.unread; unread != nil {
		if err := unread.checkMembers(ctx, plan); err != nil {
			return err
		}
	}
	plan.findSurvivors()
	return nil
}

func (plan *undoPlan) loadKind(ctx context.Context, archive *pointintime.Archive, kind string, joined func(*messages.Turn)) error {
	all := actors.ActorID{Kind: kind}
	state, err := plan.selection.replayWith(ctx, archive, pointintime.Config{
		Only: all, Transactions: func(*pointintime.Transaction) {}, Mark: plan.selection.marker(&releaseCounts{}),
		Keep: func(t pointintime.Turn) (bool, error) { return plan.take(t, joined), plan.selection.memory.check() },
	})
	if err != nil {
		return err
	}
	defer state.Close()
	base, err := actordata.NewKindCopy(kind, "", "")
	if err != nil {
		return err
	}
	plan.bases = append(plan.bases, base)
	if err := copyBackup(ctx, plan.selection.env, state, base, all); err != nil {
		return err
	}
	saved := base.Lookup()
	defer saved.Close()
	for _, id := range plan.sortedActors() {
		if id.Kind != kind {
			continue
		}
		before, err := saved.Find(id.Key)
		if err != nil {
			return err
		}
		bytes, err := plan.members[id].history.Finish(before)
		if err != nil || !plan.selection.memory.take(bytes) {
			return cmp.Or(err, plan.selection.memory.check())
		}
	}
	return nil
}

// take takes a turn, and reports whether it precedes the history of an included actor. A selected transaction may have
// turns from just before the period.
func (plan *undoPlan) take(t pointintime.Turn, joined func(*messages.Turn)) (precedes bool) {
	s := plan.selection
	s.revived.add(t, s.since.Time)
	part := t.Part()
	inSelected := t.Transaction != nil && plan.selected[t.Transaction.ID]
	if inSelected && !s.selects(part) {
		joined(t.Turn)
	}
	a := plan.members[part.Actor]
	if a != nil {
		plan.related.add(t.Turn, part, inSelected || s.selects(part))
	}
	if a == nil || !part.Changed {
		return false
	}
	if a.entry != t.Index {
		a.entry, a.inEntry = t.Index, 0
	}
	a.inEntry++
	// Once the history has begun, it needs every change, even one from before the period.
	if len(a.changes) == 0 && !inSelected && t.Time.Before(s.since.Time) {
		return true
	}
	position, bytes := a.history.Add(t.Turn)
	if t.Transaction != nil {
		bytes += partBytes
	}
	s.memory.take(changeBytes + bytes)
	// A transaction is selected as a whole. A restore keeps one that committed before its time, even if some turns follow that time.
	alone := t.Transaction == nil && s.selects(part)
	c := &change{
		Part: part, transaction: t.Transaction, actor: a, position: position,
		id: fmt.Sprintf("%d.%d", a.entry, a.inEntry), undoes: protocol.UndoneBy(t.Turn),
		selected: inSelected || alone || (s.repair != "" && part.Repair == s.repair),
	}
	if t.GetErasure() != nil {
		a.erasure = c
	}
	a.changes = append(a.changes, c)
	return false
}

// countingChanges links and returns the changes that are still in effect, the newest first.
func (a *plannedActor) countingChanges() (counting []*change) {
	byID := map[string]*change{}
	for _, c := range a.changes {
		byID[c.id] = c
	}
	var next *change
	for _, c := range slices.Backward(a.changes) {
		switch reverted := byID[c.undoes]; {
		case c.canceled: // by a later undo, which this loop has passed
		case c.Method == messages.MethodUpgrade && !c.selected:
			// An upgrade changes only the form of a state, so it must not block the undo of earlier changes.
		case reverted != nil && (!c.selected || reverted.selected):
			// A change and its undo cancel out. But if only the undo is selected, the operator wants to revert
			// that repair, so both count.
			c.canceled, reverted.canceled = true, true
			if reverted.selected && !c.selected {
				a.repairedBy = append(a.repairedBy, c.Repair)
			}
		default:
			c.next, next = next, c
			counting = append(counting, c)
		}
	}
	return counting
}

// erased reports whether the data before a change was erased.
func (c *change) erased() bool {
	return c.actor.erasure != nil && c.position <= c.actor.erasure.position
}

// check returns what the archive shows against undoing a step and the later steps of its actors; empty if nothing.
func (plan *undoPlan) check(step *undoStep) string {
	if step.checked {
		return step.obstacle
	}
	step.obstacle = plan.ownObstacle(step)
	step.checked = true // many paths can lead to one transaction
	for _, c := range step.changes {
		if step.obstacle == "" && c.next != nil && plan.blocksEarlier(c.next.step) {
			step.obstacle = c.next.staysText()
		}
	}
	return step.obstacle
}

// blocksEarlier reports whether a step keeps the earlier changes of its actors from being undone. An undo puts back the
// data from before a change, so it also wipes out all later changes of that actor.
func (plan *undoPlan) blocksEarlier(later *undoStep) bool {
	if !later.selected && !plan.selection.overwrite {
		return true // a good turn would be lost
	}
	// The step may go, unless it has an obstacle itself. Through transactions, that can be at any other actor.
	return plan.check(later) != ""
}

// ownObstacle is check without the later steps.
func (plan *undoPlan) ownObstacle(step *undoStep) string {
	for _, c := range step.changes {
		switch {
		case plan.selection.spares(c.Actor):
			return "--except names " + term.Printable(c.Actor.String())
		case c.erased():
			return term.Printable(c.Actor.String()) + " was erased at " + clockText(c.actor.erasure.Time)
		case c.actor.obstacle != "":
			return term.Printable(c.Actor.String()) + " " + c.actor.obstacle
		}
		// The deletion would also end a subscription or a watch that a good turn began.
		if later, found := plan.related.first(c.Actor); found && !plan.selection.overwrite && c.undoDeletes() {
			return (&change{Part: later}).staysText()
		}
	}
	inStep := func(id actors.ActorID) bool {
		return slices.ContainsFunc(step.changes, func(c *change) bool { return c.Actor == id })
	}
	// Undoing only the known turns would split the transaction.
	if tx := step.changes[0].transaction; tx != nil && splitText(tx, inStep) != "" {
		return "some of its turns are before the base backup, or not archived yet"
	}
	return ""
}

// staysText describes a change as the obstacle to undoing the one before it.
func (c *change) staysText() string {
	by := term.Printable(c.Method)
	if c.Repair != "" {
		by = "repair " + c.Repair
	}
	text := fmt.Sprintf("%s changed again by %s at %s", term.Printable(c.Actor.String()), by, clockText(c.Time))
	if c.transaction != nil {
		text += ", in a transaction that stays"
	}
	return text
}
