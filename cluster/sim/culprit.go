package sim

import (
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
)

// uses records that the client's check looks at an actor.
func (c *Client) uses(id actors.ActorID) {
	if c.checks && !slices.Contains(c.used, id) {
		c.used = append(c.used, id)
	}
}

// suspects returns the actors that the first violation names. If it names none, they are the
// actors with turns that the failed check looked at.
func (r *Result) suspects() []actors.ActorID {
	if r.culprit == nil {
		return nil
	}
	var all []actors.ActorID
	for _, ops := range r.History.AllByActor() {
		all = append(all, ops[0].Actor)
	}
	named := func(among []actors.ActorID, name func(actors.ActorID) string) []actors.ActorID {
		at := func(id actors.ActorID) int { return nameIn(r.culprit.Text, name(id)) }
		list := slices.DeleteFunc(slices.Clone(among), func(id actors.ActorID) bool { return at(id) < 0 })
		slices.SortStableFunc(list, func(a, b actors.ActorID) int { return at(a) - at(b) })
		return list
	}
	if list := named(all, actors.ActorID.String); len(list) > 0 {
		return list
	}
	seen := r.culprit.Actors
	if len(seen) == 0 && (r.culprit.Check != nil || r.violated[0] == testGuarantee) {
		seen = all
	}
	if list := named(seen, func(id actors.ActorID) string { return id.Key }); len(list) > 0 {
		return list
	}
	return slices.DeleteFunc(slices.Clone(seen), func(id actors.ActorID) bool { return len(r.log.Turns()[id]) == 0 })
}

// involved returns the suspects, then the actors that exchanged sends with them, then the other
// receivers of a shrunk run's requests.
func (r *Result) involved() []actors.ActorID {
	suspects := r.suspects()
	if len(suspects) == 0 {
		return nil
	}
	list := slices.Clone(suspects)
	add := func(id actors.ActorID) {
		if id.Kind != "" && !slices.Contains(list, id) {
			list = append(list, id)
		}
	}
	for _, t := range r.log.Ordered() {
		if o := t.Origin; o != nil && t.At <= int64(r.culprit.At) && (slices.Contains(suspects, t.Actor) || slices.Contains(suspects, o.Actor)) {
			add(o.Actor)
			add(t.Actor)
		}
	}
	if len(r.cfg.script) <= eventsShown/2 {
		for _, s := range r.cfg.script {
			add(s.Actor())
		}
	}
	return list
}

// Involved returns the names of the actors that took part in the first violation, the most
// relevant first.
func (r *Result) Involved() []string {
	var names []string
	for _, id := range r.involved() {
		names = append(names, id.String())
	}
	return names
}

// nameIn returns the index of a name in a text, but not within a longer name; -1 if it is
// not there.
func nameIn(text, name string) int {
	delimits := func(i int) bool { return i < 0 || i == len(text) || strings.IndexByte(" ,:;()[]\"'\n", text[i]) >= 0 }
	for from := 0; from < len(text); {
		i := strings.Index(text[from:], name)
		if i < 0 {
			break
		}
		if i += from; delimits(i-1) && delimits(i+len(name)) {
			return i
		}
		from = i + 1
	}
	return -1
}
