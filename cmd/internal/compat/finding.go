package compat

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// usesShown limits the roles that a finding names.
const usesShown = 4

// Finding is a change as it concerns one kind.
type Finding struct {
	Key
	// Subject names the field.
	Subject      string
	Breaks       bool
	Text, Advice string
}

// Findings returns the changes in the messages of the kinds, and those that the data has revealed. scanned says
// whether the checker has seen a backup.
func (c *Checker) Findings(scanned bool) (list []Finding) {
	for kind, k := range c.pairing.kinds {
		for change := range k.uses {
			if key := (Key{kind, change}); c.tallies[key] == nil && change.class != added {
				list = append(list, k.finding(key, &tally{}, scanned))
			}
		}
	}
	for key, t := range c.tallies {
		list = append(list, c.pairing.kinds[key.Kind].finding(key, t, scanned))
	}
	slices.SortStableFunc(list, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Text, b.Text))
	})
	return list
}

func (k *kindRoles) finding(key Key, t *tally, scanned bool) Finding {
	c := key.change
	f := Finding{Key: key, Subject: c.subject, Text: c.text, Advice: c.advice}
	var roles, counts []string
	for _, u := range k.uses[c] {
		roles = append(roles, u.name)
	}
	stored := 0
	for in, n := range t.byPlace {
		stored += n
		if n > 0 {
			counts = append(counts, english.Count(n, placeNouns[in]))
		}
	}
	if len(roles) > 0 {
		f.Text += fmt.Sprintf(" It is part of %s.", english.List(roles, usesShown))
	}
	if stored > 0 {
		f.Text += fmt.Sprintf(" The backup has it in %s.", english.List(counts, len(counts)))
	} else if scanned && c.class == incompatible {
		f.Text += " The backup has no data with it, but the running program and its clients can still use it."
	}
	switch c.class {
	case incompatible:
		f.Breaks = true
	case replaced:
		f.Breaks = !k.raisesVersion() || t.upgraded < stored
		if !f.Breaks {
			f.Advice = "Make sure that the upgrade function moves the values."
		}
	case removed:
		f.Breaks = !c.reserved && t.upgraded < stored
		if stored > 0 && t.overdue == stored {
			f.Breaks = true
			f.Text += " Only states that still wait for an earlier upgrade have it, so that upgrade probably needs it."
			f.Advice = fmt.Sprintf("Run 'ringmaster actor upgrade %s' with the running program first.", key.Kind)
		}
	default:
	}
	return f
}

func (k *kindRoles) raisesVersion() bool { return k.now.GetVersion() > k.old.GetVersion() }

// Misread is a field or an enum value that the old program would misread in the data of the new one.
type Misread struct {
	Kind, Subject string
	// Always is set if that holds for all values. Otherwise, the new program has values that the old
	// one lacks.
	Always bool
}

// Misreads returns what a rollback would misread, sorted.
func Misreads(old, now *schema.Program) (list []Misread) {
	forward := newPairing(old, now)
	for kind, k := range newPairing(now, old).kinds {
		if k.old == nil {
			continue
		}
		broken := map[protoreflect.Descriptor]bool{}
		for c := range forward.kinds[kind].uses {
			broken[c.now] = broken[c.now] || c.class == incompatible || c.class == replaced
		}
		for c, uses := range k.uses {
			_, isValue := c.old.(protoreflect.EnumValueDescriptor)
			misread := c.old != nil && (c.class == incompatible || (c.class == removed && isValue))
			if misread && slices.ContainsFunc(uses, func(u use) bool { return u.stored }) {
				list = append(list, Misread{kind, c.subject, broken[c.old]})
			}
		}
	}
	slices.SortStableFunc(list, func(a, b Misread) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Subject, b.Subject)) })
	return slices.Compact(list)
}
