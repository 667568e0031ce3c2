package operatecmd

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// laterRelations has the subscriptions and watches that stem from good turns without other changes. Only a deletion loses such a turn.
type laterRelations map[actors.ActorID]map[actordata.Relation]pointintime.Part

// add takes an actor's next turn.
func (all laterRelations) add(t *messages.Turn, part pointintime.Part, selected bool) {
	if t.GetState().GetDeleted() {
		delete(all, part.Actor)
		return
	}
	for _, w := range turnview.RelationWrites(t) {
		switch r := actordata.RelationOf(w); {
		case w.GetDeleted():
			delete(all[part.Actor], r)
		case selected, part.Changed, !protocol.IsHandler(part.Method):
		case all[part.Actor] == nil:
			all[part.Actor] = map[actordata.Relation]pointintime.Part{r: part}
		default:
			all[part.Actor][r] = part
		}
	}
}

// first returns the oldest of an actor's turns.
func (all laterRelations) first(id actors.ActorID) (oldest pointintime.Part, found bool) {
	for _, part := range all[id] {
		if !found || part.Time.Before(oldest.Time) {
			oldest, found = part, true
		}
	}
	return oldest, found
}

// relationChangesShown limits the lines of a warning.
const relationChangesShown = 100

// relationChanges has the subscriptions and watches that the selected turns have begun or ended.
type relationChanges struct {
	count int
	shown []string
}

func (c *relationChanges) add(t *messages.Turn) {
	for _, change := range turnview.RelationChanges(t) {
		c.count++
		if len(c.shown) < relationChangesShown {
			c.shown = append(c.shown, t.GetKind()+"/"+t.GetKey()+" "+change)
		}
	}
}

// warn lists the changes, even with --quiet.
func (c *relationChanges) warn(env *cli.Env) {
	if c.count == 0 {
		return
	}
	fmt.Fprintf(env.Err, "warning: these turns made %s to subscriptions and watches; the actors that remain keep those\n",
		english.Count(c.count, "change"))
	for _, change := range c.shown {
		fmt.Fprintln(env.Err, " ", term.Printable(change))
	}
	if more := c.count - len(c.shown); more > 0 {
		fmt.Fprintf(env.Err, "  and %d more\n", more)
	}
}
