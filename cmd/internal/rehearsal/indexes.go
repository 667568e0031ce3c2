package rehearsal

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// indexCheck reports the indexes that the release builds or drops, and the states that they miss.
func (r *Rehearsal) indexCheck() Check {
	byKind := map[string][]*index.Index{}
	for kind, b := range r.Behaviors {
		byKind[kind] = b.Indexes()
	}
	return Check{Actor: func(a *Actor) {
		if a.Row == nil || a.Behavior == nil {
			return
		}
		declared := byKind[a.ID.Kind]
		for _, x := range declared {
			a.checkIndex(x)
		}
		for _, row := range a.Indexes {
			if !slices.ContainsFunc(declared, func(x *index.Index) bool { return x.Name == row.GetName() || sameIndex(x, row) }) {
				a.Report(Problem{
					Check: "index", Subject: row.GetName(), Severity: Note,
					Text: "The program does not declare this index, so the cluster drops it, and lookups that need it fail.",
				}, "")
			}
		}
	}}
}

func sameIndex(x *index.Index, row *messages.IndexRow) bool {
	return x.ID == index.ID(row.GetFields())
}

func (a *Actor) checkIndex(x *index.Index) {
	note := func(text, advice string) {
		a.Report(Problem{Check: "index", Subject: x.Name, Severity: Note, Text: text, Advice: advice}, "")
	}
	entries := func(state []byte) [][]byte { return slices.Collect(index.Entries(x.ID, x.Fields, a.ID.Key, state)) }
	stored := a.Row.GetState()
	if a.Activation != nil && a.older() && !index.Unchanged(x.Fields, stored, a.Upgraded) &&
		!slices.EqualFunc(entries(stored), entries(a.Upgraded), bytes.Equal) {
		note("The upgrade changes the indexed values of these actors. Lookups see the old values until an actor handles a command.",
			fmt.Sprintf("After the rollout, run 'ringmaster actor upgrade %s'.", a.ID.Kind))
	}
	switch {
	case slices.ContainsFunc(a.Indexes, func(row *messages.IndexRow) bool { return sameIndex(x, row) && rows.IndexCovers(row, a.ID.Key) }):
		return
	case slices.ContainsFunc(a.Indexes, func(row *messages.IndexRow) bool { return row.GetName() == x.Name && !sameIndex(x, row) }):
		note("The fields of this index have other numbers or types, so the cluster builds it again. "+
			"Lookups that work today fail until it is ready.", watchIndexes)
	default:
		note("The cluster builds this index for these actors. Its lookups fail until it is ready.", watchIndexes)
	}
	if !x.Fields[0].GetRepeated() && entries(stored) == nil && entries(a.Upgraded) == nil { // an empty list is no surprise
		note("The new index leaves out these actors, because its first field has no value in their states.", "")
	}
}

const watchIndexes = "'ringmaster indexes' shows the progress."
