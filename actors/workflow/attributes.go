package workflow

import (
	"fmt"
	"maps"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// SetAttribute gives the run an attribute by which [Workflow.List] finds it. An empty value removes the attribute.
//
//	r.SetAttribute("customer", order.GetCustomer())
//
// The change is stored when the function next waits or returns, and outlives the round. It is not a step, so a
// release may add the call without a new [Version]. Every caller who may see the run's status sees its attributes.
//
// A run has up to 16 attributes. A name is 1 to 64 bytes of printable UTF-8 without "=". A call that breaks these
// rules only logs a warning. A value that has more than 256 bytes, or is not UTF-8, is stored as its start and a
// digest; a filter with the whole value still finds the run.
func (r *Run) SetAttribute(name, value string) {
	c := &r.cursor
	state := r.state()
	if c.attributes == nil {
		c.attributes = map[string]string{}
		maps.Copy(c.attributes, inheritedAttributes(state))
	}
	err := runlist.CheckAttributeName(name)
	switch {
	case err != nil:
	case value == "":
		delete(c.attributes, name)
	case c.attributes[name] == "" && len(c.attributes) >= runlist.AttributesMax:
		err = fmt.Errorf("the run has %d attributes, so it has no room for %q", runlist.AttributesMax, name)
	default:
		c.attributes[name] = runlist.AttributeValue(value)
	}
	if err != nil && c.progress > state.GetReached() {
		actors.ForLibrary(c.t.tx).Warn("a run ignored a call of SetAttribute", "reason", err.Error())
	}
}

// inheritedAttributes returns the attributes at the start of the round. Each replay starts from them, so the
// attributes depend only on how far the function has got, and not on where it was resumed.
func inheritedAttributes(state *runpb.Run) map[string]string {
	if state.GetAttributesRound() == state.GetInfo().GetRound() {
		return state.GetInheritedAttributes()
	}
	return state.GetInfo().GetAttributes()
}

// keepAttributes stores the attributes that a replay has reached. A function that parks the run may have stopped
// earlier than before, so it replaces none.
func (t *turn) keepAttributes(c *cursor) {
	if c.attributes != nil && (c.parked == nil || len(t.state.GetAttributePairs()) == 0) {
		t.setAttributes(c.attributes)
	}
}

// keepFirstAttributes takes the attributes of a reverted turn if the run has none, so that a run that parks at once
// can be found.
func (t *turn) keepFirstAttributes(reverted map[string]string) {
	if len(t.state.GetAttributePairs()) == 0 {
		t.setAttributes(reverted)
	}
}

func (t *turn) setAttributes(attributes map[string]string) {
	s := t.state
	if maps.Equal(attributes, s.GetInfo().GetAttributes()) {
		return
	}
	s.InheritedAttributes = inheritedAttributes(s)
	s.AttributesRound = s.GetInfo().GetRound()
	s.Info.Attributes = maps.Clone(attributes)
	s.AttributePairs = runlist.AttributePairs(attributes)
}
