package workflow

import (
	"bytes"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// A release may change the request of a step that has started. Two such changes park the run nevertheless, because
// they would give an effect or a result to the wrong subject:
//
//   - A request moves from one step of a loop to another, as after a release that sorts the loop's list.
//   - A fork passes its own ID to a new step, where the copied steps have passed that of its source.

// changedRequests is what a replay has seen of requests that differ from the journal's.
type changedRequests struct {
	// stored and passed map the two requests of each such step in a loop to its position; see journal.LoopRequest.
	stored, passed map[uint64]int
	// renamed is the first copied step to which the function passes the fork's ID instead of another.
	renamed string
	buffer  []byte
}

// changedRequestBytes is about what a step takes in both maps.
const changedRequestBytes = 64

// stepWithRequest is cursor.step for a task, call or child.
func (c *cursor) stepWithRequest(want target, request proto.Message, fill func(s *runpb.Step)) int {
	c.check()
	if c.position() < c.journal.Len() {
		position := c.step(want, fill)
		c.compareRequest(position, want, request)
		return position
	}
	return c.step(want, func(s *runpb.Step) {
		fill(s)
		data := s.GetRequest().GetValue()
		if len(c.changed.stored) > 0 {
			c.requireUnmoved(want.name, c.changed.stored, want.loopRequest(data))
		}
		c.requireSameID(want, data)
	})
}

func (t target) loopRequest(request []byte) uint64 {
	return journal.LoopRequest(t.name, t.kind, t.key, t.method, request)
}

// subject returns the key of a step, unless that only names a new run.
func (t target) subject() string {
	if t.typ == journal.Child || t.method == startMethod {
		return ""
	}
	return t.key
}

// compareRequest compares a request with that of the step's row.
func (c *cursor) compareRequest(position int, want target, request proto.Message) {
	m := c.journal.Summary(position)
	changed := &c.changed
	guarded := m.Any(journal.IsCopied) && c.t.state.GetGuardsId() && c.readID && changed.renamed == ""
	if m.LoopRequest == 0 && !guarded {
		return
	}
	data, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(changed.buffer[:0], request)
	if err != nil {
		return // the row has the request that counts
	}
	changed.buffer = data
	if guarded && c.replacesID(position, want, data) {
		changed.renamed = want.name
	}
	passed := want.loopRequest(data)
	if passed == m.LoopRequest {
		return
	}
	c.requireUnmoved(want.name, changed.stored, passed)
	c.requireUnmoved(want.name, changed.passed, m.LoopRequest)
	if changed.stored == nil {
		changed.stored, changed.passed = map[uint64]int{}, map[uint64]int{}
	}
	changed.stored[m.LoopRequest], changed.passed[passed] = position, position
}

// requireUnmoved parks the run if a request of this step is among those of earlier steps.
func (c *cursor) requireUnmoved(step string, earlier map[uint64]int, request uint64) {
	if position, moved := earlier[request]; moved {
		c.park(parkedMismatch, step, "a request has moved between the steps %q and %q, so their loop has another order. %s",
			c.row(position).GetName(), step, restoreAdvice)
	}
}

// replacesID reports whether the function passes the run's ID in a key or request that differs from the row's.
func (c *cursor) replacesID(position int, want target, request []byte) bool {
	inKey, inRequest := c.findID(want, request)
	if !inKey && !inRequest {
		return false
	}
	s := c.row(position)
	return (inKey && s.GetKey() != want.key) || (inRequest && !protocol.SameUntyped(s.GetRequest().GetValue(), request))
}

func (c *cursor) findID(want target, request []byte) (inKey, inRequest bool) {
	id := c.t.state.GetInfo().GetId()
	return strings.Contains(want.subject(), id), bytes.Contains(request, []byte(id))
}

// requireSameID parks a fork whose new step would work on another subject than its copied steps.
func (c *cursor) requireSameID(want target, request []byte) {
	if c.changed.renamed == "" {
		return
	}
	if inKey, inRequest := c.findID(want, request); inKey || inRequest {
		c.park(parkedMismatch, want.name, "step %q would get the fork's ID, but the copied step %q has run with the ID of the source. "+
			"Deploy code with r.OriginID() in place of r.ID(). "+
			"If the step needs the new ID, cancel this run, and fork with --accept-new-id",
			want.name, c.changed.renamed)
	}
}
