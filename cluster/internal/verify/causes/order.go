package causes

import "github.com/ringmaster/ringmaster/cluster/internal/verify/committed"

// placed is a turn with the moment at which a timeline shows it.
type placed struct {
	*committed.Turn
	at int64
}

// chainLink is a place in a transaction: the turn that started it, and the number of actors before the place.
type chainLink struct {
	first *committed.Turn
	place int
}

func linkOf(turn *committed.Turn) chainLink {
	link := chainLink{turn, len(turn.Message.GetCause().GetAtomic().GetLocked())}
	for link.first.Message.GetCause().GetAtomic() != nil && link.first.Origin != nil {
		link.first = link.first.Origin
	}
	return link
}

// causesFirst returns the turns in an order in which each follows its cause. That differs from the order of commits, because a
// transaction commits its last turn first. It takes effect at that moment, so its other turns move there.
func (t *Trail) causesFirst() (order []placed) {
	// pending has the turns that are not placed yet, each with the previous turn of its actor.
	pending := map[*committed.Turn]*committed.Turn{}
	chains := map[chainLink]*committed.Turn{}
	for _, turns := range t.byActor {
		var previous *committed.Turn
		for _, turn := range turns {
			pending[turn] = previous
			chains[linkOf(turn)] = turn
			previous = turn
		}
	}
	var place func(turn *committed.Turn, at int64)
	place = func(turn *committed.Turn, at int64) {
		previous, isPending := pending[turn]
		if !isPending {
			return
		}
		delete(pending, turn)
		link := linkOf(turn)
		for _, cause := range []*committed.Turn{previous, turn.Origin, chains[chainLink{link.first, link.place - 1}]} {
			place(cause, at)
		}
		order = append(order, placed{turn, at})
	}
	for _, turn := range t.turns {
		place(turn, turn.At)
	}
	return order
}
