package workflows

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// An item is a send from its run to a worker, a task of that worker, and a send back. Package committed checks that each
// of those takes effect once. This file checks that each leads to exactly one of the next.

// itemCounts is what the log shows of the items of a map.
type itemCounts struct {
	started, ended uint32
	// reported has the items that have ended, except those from before a backup.
	reported map[uint32]bool
}

func (n itemCounts) running() uint32 { return n.started - n.ended }

func endedItems(items *runpb.Items) uint32 {
	return items.GetDone() + items.GetFailed() + items.GetCanceled()
}

func isWorkerMethod(method string) bool {
	return method == StartItem || method == stopItems || method == itemReturned
}

// checkItems checks the items that a turn of a run ends and starts, and that the rows of its maps agree.
func (r *run) checkItems(c *change) *violation {
	if v := r.checkOutcome(c); v != nil {
		return v
	}
	for _, s := range c.previous {
		if c.continued && s.GetType() == Map && c.stopsItems(s) { // its last row is gone with its round
			r.effects[s.GetId()].running = false
		}
	}
	for _, s := range r.steps {
		if s.GetType() == Map && r.effects[s.GetId()] == nil {
			r.effects[s.GetId()] = &effect{step: s}
		}
	}
	for _, send := range c.Message.GetSends() {
		if send.GetMethod() != StartItem {
			continue
		}
		if v := r.itemStarted(c, decode(&runpb.StartItem{}, send.GetPayload())); v != nil {
			return v
		}
	}
	for i, s := range r.steps {
		if s.GetType() != Map || (i < len(c.steps) && c.steps[i].GetStatus() != open) {
			continue
		}
		if v := r.checkMap(c, s); v != nil {
			return v
		}
	}
	return nil
}

// checkOutcome checks that a turn stores the outcome of an item if, and only if, it gets one for an open map.
func (r *run) checkOutcome(c *change) *violation {
	written := slices.DeleteFunc(slices.Clone(c.Message.GetBuckets()), func(w *messages.BucketWrite) bool {
		return w.GetBucket() != itemsBucket || w.GetDeleted()
	})
	m, i := &runpb.ItemEnded{}, -1
	if c.accepted && c.Method == ItemEnded {
		decode(m, c.Payload())
		i = slices.IndexFunc(c.previous, func(s *runpb.Step) bool { return s.GetId() == m.GetStepId() && s.GetStatus() == open })
	}
	if i < 0 && len(written) > 0 {
		return violated(guaranteeItems, "stores the outcome of an item in %s, which brings none for an open map", c.Method)
	} else if i < 0 {
		return nil
	}
	s := c.previous[i]
	e := r.effects[m.GetStepId()]
	index := m.GetIndex()
	if index >= e.items.started || e.items.reported[index] {
		return violated(guaranteeItems, "gets the end of item %d of step %q, which is not running", index, s.GetName())
	}
	if e.items.reported == nil {
		e.items.reported = map[uint32]bool{}
	}
	e.items.reported[index] = true
	e.items.ended++
	e.running = e.items.running() > 0
	if item := m.GetItem(); item != nil {
		item.Mark = s.GetItems().GetMark()
	}
	stored := len(written) == 1 && actors.KeyNumber(string(written[0].GetKey())) == s.GetItems().GetBase()+uint64(index) &&
		proto.Equal(decode(&runpb.Item{}, written[0].GetValue()), m.GetItem())
	if !stored && !c.continued { // the items go with their round
		return violated(guaranteeInput, "gets the end of item %d of step %q, and does not store it", index, s.GetName())
	}
	return nil
}

// itemStarted checks that items start in order, within the concurrency, and only until their map is told to stop.
func (r *run) itemStarted(c *change, m *runpb.StartItem) *violation {
	s := r.step(m.GetStepId())
	e := r.effects[m.GetStepId()]
	switch {
	case s.GetType() != Map || s.GetMethod() != m.GetTask() || slices.ContainsFunc(c.steps, isStopping(s.GetId())):
		return violated(guaranteeItems, "starts item %d of %s for the step %s", m.GetIndex(), m.GetTask(), schema.Text(s))
	case m.GetIndex() != e.items.started || m.GetIndex() >= s.GetItems().GetTotal():
		return violated(guaranteeItems, "starts item %d of step %q, after %d of %d items",
			m.GetIndex(), s.GetName(), e.items.started, s.GetItems().GetTotal())
	case e.items.running() >= s.GetItems().GetConcurrency():
		return violated(guaranteeItems, "starts item %d of step %q while %d items run; the concurrency is %d",
			m.GetIndex(), s.GetName(), e.items.running(), s.GetItems().GetConcurrency())
	}
	e.items.started++
	e.running = true
	return nil
}

// checkMap checks the row of a map that is new or was open.
func (r *run) checkMap(c *change, s *runpb.Step) *violation {
	e := r.effects[s.GetId()]
	items := s.GetItems()
	ended := e.items.ended
	if s.GetStatus() != open {
		ended = e.items.started // the others count as canceled
	}
	switch complete := e.items.ended == items.GetTotal(); {
	case items.GetStarted() != e.items.started || endedItems(items) != ended:
		return violated(guaranteeItems, "counts the items of step %q as %s; %d have started and %d have ended",
			s.GetName(), schema.Text(items), e.items.started, e.items.ended)
	case s.GetStatus() == open && complete:
		return violated(guaranteeInput, "has the ends of all items of step %q, and leaves it open", s.GetName())
	case s.GetStatus() == done && (!complete || items.GetCanceled() > 0 || (items.GetFailed() > 0 && !items.GetCollectErrors())),
		s.GetStatus() == failed && items.GetFailed() == 0:
		return violated(guaranteeItems, "ends step %q as %s with the items %s", s.GetName(), s.GetStatus(), schema.Text(items))
	case s.GetStatus() == open || !e.running:
		return nil
	}
	e.running = false
	if !c.stopsItems(s) {
		return violated(guaranteeItems, "ends step %q as %s, and leaves %d items running", s.GetName(), s.GetStatus(), e.items.running())
	}
	return r.checkAbandoned(c, s)
}

// stopsItems reports whether a turn tells workers to stop the items of a map.
func (c *change) stopsItems(s *runpb.Step) bool {
	return slices.ContainsFunc(c.Message.GetSends(), func(send *messages.Send) bool {
		return send.GetMethod() == stopItems && strings.Contains(send.GetKey(), s.GetId())
	})
}

// checkWorker checks that a worker starts one task for each item, and reports the outcome of each task.
func checkWorker(c *change) *violation {
	tasks := c.Message.GetWorks()
	sends := c.Message.GetSends()
	switch c.Method {
	case StartItem:
		m := decode(&runpb.StartItem{}, c.Payload())
		if len(sends) == 0 && len(tasks) == 1 && tasks[0].GetName() == m.GetTask() && bytes.Equal(tasks[0].GetPayload(), m.GetRequest()) {
			return nil
		}
	case itemReturned:
		if len(tasks) == 0 && len(sends) == 1 && reportsItem(c, sends[0]) {
			return nil
		}
	default:
		if len(tasks)+len(sends) == 0 {
			return nil
		}
	}
	return violated(guaranteeItems, "has the wrong effects in %s: %d tasks and %d sends", c.Method, len(tasks), len(sends))
}

// reportsItem reports whether a send takes the end of a worker's task to its run.
func reportsItem(c *change, send *messages.Send) bool {
	m := decode(&runpb.ItemEnded{}, send.GetPayload())
	w := c.before.GetWorker()
	if send.GetMethod() != ItemEnded || send.GetKey() != w.GetRun() || m.GetStepId() != w.GetStepId() ||
		c.Task().GetLabel() != fmt.Sprintf("%s[%d]", w.GetStep(), m.GetIndex()) {
		return false
	}
	if failure := m.GetItem().GetFailure(); failure != nil {
		return c.answer.failed || failure.GetCode() == "too_large"
	}
	return !c.answer.failed && bytes.Equal(m.GetItem().GetResult(), c.answer.result)
}
