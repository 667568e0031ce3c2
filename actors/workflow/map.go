package workflow

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"iter"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Map runs a task of the workflow's kind for each item, on all nodes, and returns the results in the order of the
// items. It is one step, and waits for its end. Items start in order, up to [Concurrency] at a time. Each has the task's
// policy, and an ID of its own in [actors.RunningTask].
//
//	thumbnails, err := workflow.Map(r, "resize", Resize, images, workflow.Concurrency(50))
//
// When an item has no attempt left, Map cancels the running items, and returns an [*Error]; see also [CollectErrors].
// A [Compensation] reverts the whole map, however many items have run.
//
// The journal has the results, but not the items, so every replay must pass the same items in the same order.
// Other items park the run. So do results that exceed the node's memory for active actors; use [MapSeq] for those.
//
// For a rate, or a limit across runs, give the task an [actors.Limit]. The run's status shows the error of an item that is
// being retried, and the first error that the map has collected. Items run at short-lived actors with keys such as
// map:STEP-ID:7. Deleting such an actor fails its items with [CodeCanceled].
func Map[Req, Rep proto.Message](r *Run, name string, task actors.Task[Req, Rep], items []Req, options ...StepOption) ([]Rep, error) {
	s := runMap(r, name, task, items, options)
	if err := errorOf(s); err != nil {
		return nil, err
	}
	r.cursor.requireMemory(s)
	results := make([]Rep, len(items))
	var failures []error
	for i := range results {
		var err error
		results[i], err = readItem[Rep](r, s, i)
		if err == nil {
			continue
		}
		if failures == nil {
			failures = make([]error, len(items))
		}
		failures[i] = err
	}
	if failures != nil {
		return results, &MapError{Errors: failures}
	}
	return results, nil
}

// MapSeq is [Map] for results that are large or unused. It returns an iterator that reads one result at a time, in the
// order of the items. With [CollectErrors], a failed item yields its [*Error], and MapSeq itself returns no [*MapError].
//
//	pages, err := workflow.MapSeq(r, "fetch", Fetch, urls)
//	if err != nil {
//		return nil, err
//	}
//	for page := range pages {
//		words += page.GetWords()
//	}
//
// Both functions start the same step, so a release may replace one with the other without a new [Version].
func MapSeq[Req, Rep proto.Message](
	r *Run, name string, task actors.Task[Req, Rep], items []Req, options ...StepOption,
) (iter.Seq2[Rep, error], error) {
	s := runMap(r, name, task, items, options)
	if err := errorOf(s); err != nil {
		return func(func(Rep, error) bool) {}, err
	}
	return func(yield func(Rep, error) bool) {
		for i := range int(s.GetItems().GetTotal()) {
			if !yield(readItem[Rep](r, s, i)) {
				return
			}
		}
	}, nil
}

// runMap returns the row of a map once it has ended.
func runMap[Req, Rep proto.Message](r *Run, name string, task actors.Task[Req, Rep], items []Req, options []StepOption) *runpb.Step {
	c := &r.cursor
	step := mapStep{name: name, total: len(items), item: func(i int) proto.Message { return items[i] }}
	step.pending = pending{r, c.step(target{name: name, typ: journal.Map, method: task.Name()}, func(s *runpb.Step) {
		c.checkTask(name, task.Kind(), task.Name())
		step.fill(c, s, options)
	})}
	step.feed()
	step.wait()
	s := step.read()
	step.requireItems(s)
	return s
}

// readItem returns the outcome of one item of a map that is done.
func readItem[Rep proto.Message](r *Run, s *runpb.Step, index int) (Rep, error) {
	c := &r.cursor
	c.check()
	item := journal.Item(c.t.tx, s.GetItems(), index)
	c.spend(len(item.GetResult()))
	if f := item.GetFailure(); f != nil {
		var none Rep
		return none, &Error{Step: s.GetName(), Code: f.GetCode(), Message: f.GetMessage()}
	}
	return decode[Rep](r, s.GetName(), &anypb.Any{TypeUrl: typeURL[Rep](), Value: item.GetResult()}), nil
}

// resultsBytesMin is what the results of a map may take on any node.
const resultsBytesMin = 32 << 20

// requireMemory parks the run unless the node can hold all results of a map. A map from before feature level 5
// has started without this limit, and keeps that promise.
func (c *cursor) requireMemory(s *runpb.Step) {
	limit := max(actors.ForLibrary(c.t.tx).ActivationBytes(), resultsBytesMin)
	if items := s.GetItems(); items.GetBytes() > uint64(limit) && items.GetMark() != 0 {
		c.park(CodeTooLarge, s.GetName(), "the results of the map %q have %d bytes, and this node can hold %d at once. "+
			"Replace workflow.Map with workflow.MapSeq, which needs no new version, or raise --memory",
			s.GetName(), items.GetBytes(), limit)
	}
}

// mapOption is an option that only [Map] takes.
type mapOption func(c *cursor, s *runpb.Step)

func (o mapOption) apply(c *cursor, s *runpb.Step) {
	if s.GetItems() == nil {
		c.park(parkedInvalid, s.GetName(), "workflow.Concurrency and workflow.CollectErrors are options of workflow.Map")
	}
	o(c, s)
}

// Concurrency limits the items of a [Map] that run or wait for a retry at a time, from 1 to [ConcurrencyMax]. The
// default is [DefaultConcurrency]. A map keeps the limit that it started with.
func Concurrency(n int) StepOption {
	return mapOption(func(c *cursor, s *runpb.Step) {
		if n < 1 || n > ConcurrencyMax {
			c.park(parkedInvalid, s.GetName(), "Concurrency(%d) is not between 1 and %d", n, ConcurrencyMax)
		}
		s.Items.Concurrency = uint32(n)
	})
}

// CollectErrors makes a [Map] run all items, even if some fail. Map then returns the results, with nil for each failed
// item, together with a [*MapError].
func CollectErrors() StepOption {
	return mapOption(func(_ *cursor, s *runpb.Step) { s.Items.CollectErrors = true })
}

// MapError is the error of a [Map] with [CollectErrors].
type MapError struct {
	// Errors has an element for each item: nil, or the item's [*Error].
	Errors []error
}

// Error counts the failed items, and describes the first.
func (e *MapError) Error() string {
	first, failed := e.first()
	if failed == 0 {
		return "no item failed"
	}
	return fmt.Sprintf("%d of %d items failed; the first is item %d: %v", failed, len(e.Errors), first, e.Errors[first])
}

// Unwrap returns the error of the first failed item.
func (e *MapError) Unwrap() error {
	if first, failed := e.first(); failed > 0 {
		return e.Errors[first]
	}
	return nil
}

func (e *MapError) first() (index, failed int) {
	for i, err := range e.Errors {
		if err != nil && failed == 0 {
			index = i
		}
		if err != nil {
			failed++
		}
	}
	return index, failed
}

// mapStep is the function's side of a map, without its types.
type mapStep struct {
	pending
	name  string
	total int
	item  func(index int) proto.Message
	// sums caches the results of digestOf.
	sums map[bool][]byte
}

// fill completes the row of a new map. It checks all items, so that a bad one shows before any has had an effect.
func (m *mapStep) fill(c *cursor, s *runpb.Step, options []StepOption) {
	switch {
	case !feature.Maps.InRun(c.t.state):
		c.park(parkedInvalid, m.name, "workflow.Map works %s", afterUpgrade)
	case m.total > ItemsMax:
		c.park(CodeTooLarge, m.name, "the map has %d items, more than the %d that workflow.ItemsMax allows. "+
			"Divide them among several maps", m.total, ItemsMax)
	}
	s.Items = &runpb.Items{Total: uint32(m.total), Concurrency: DefaultConcurrency}
	for _, o := range options {
		o.apply(c, s)
	}
	s.Items.Digest = m.digest(c)
	for i := 0; i < m.total && c.changed.renamed != ""; i++ {
		c.requireSameID(targetOf(s), c.encode(m.name, "an item", m.item(i)).GetValue())
	}
	if resumed := c.t.state.GetResumed(); resumed != nil && resumed.GetBase() == c.journal.Items {
		if !m.matches(c, resumed.GetDigest()) {
			c.park(parkedMismatch, m.name, "the fork keeps results of its source, but the function passes other items to the map %q. "+
				"%s. To run all items, cancel this run, and fork with --repeat-items", m.name, sameItemsAdvice)
		}
		s.Items.Mark = resumed.GetMark()
	}
}

const sameItemsAdvice = "Deploy code that passes the items of the source, with r.OriginID() in place of r.ID()"

// digest identifies the items and their order. An item that could not start parks the run.
func (m *mapStep) digest(c *cursor) []byte {
	return m.digestOf(c, allows(c.t.tx, feature.CanonicalAny))
}

// matches reports whether a stored digest is that of the items. It may be from before or after feature.CanonicalAny.
func (m *mapStep) matches(c *cursor, stored []byte) bool {
	return bytes.Equal(stored, m.digestOf(c, true)) || bytes.Equal(stored, m.digestOf(c, false))
}

// digestOf hashes the items in their canonical form, or as they are.
func (m *mapStep) digestOf(c *cursor, canonical bool) []byte {
	if sum := m.sums[canonical]; sum != nil {
		return sum
	}
	hash := sha256.New()
	var buffer []byte
	for i := range m.total {
		var err error
		item := m.item(i)
		buffer, err = proto.MarshalOptions{Deterministic: true}.MarshalAppend(buffer[:0], item)
		if err != nil || len(buffer) > MessageBytesMax {
			c.encode(m.name, fmt.Sprint("item ", i), item)
		}
		if canonical && len(buffer) > 0 {
			buffer = protocol.Canonical(item.ProtoReflect().Type(), buffer)
		}
		buffer = binary.BigEndian.AppendUint32(buffer, uint32(len(buffer)))
		hash.Write(buffer)
	}
	if m.sums == nil {
		m.sums = map[bool][]byte{}
	}
	m.sums[canonical] = hash.Sum(nil)[:16]
	return m.sums[canonical]
}

// feed starts the items as others end, and returns when the map has ended. The function holds the items, so they cost
// the journal nothing.
func (m *mapStep) feed() {
	c := &m.r.cursor
	for m.summary().Any(journal.IsOpen) {
		if c.held() {
			continue
		}
		c.requireEnd("waits")
		s := c.row(m.position)
		m.requireItems(s)
		items := s.GetItems()
		full := runlist.RunningItems(items) >= items.GetConcurrency() && !c.t.faults().Planted("workflow-map-unlimited")
		if s.GetCancelSent() || items.GetStarted() == items.GetTotal() || full || !c.t.steps.hasRoom() {
			c.suspend()
			continue
		}
		c.requireSpace(m.name, 0)
		if c.t.steps.keepItem(m.position) {
			continue
		}
		if len(items.GetDigest()) == 0 { // an older program has started the map
			items.Digest = m.digest(c)
		}
		c.t.steps.startItem(m.position, c.encode(m.name, "an item", m.item(int(items.GetStarted()))))
	}
}

// requireItems parks the run unless the function passes the items that the map has started with.
func (m *mapStep) requireItems(s *runpb.Step) {
	c := &m.r.cursor
	stored := s.GetItems()
	if total := int(stored.GetTotal()); total != m.total {
		c.park(parkedMismatch, m.name, "the map %q has %d items in the journal, but the function passes %d. %s",
			m.name, total, m.total, restoreAdvice)
	}
	if len(stored.GetDigest()) == 0 || m.matches(c, stored.GetDigest()) {
		return
	}
	advice := restoreAdvice
	if s.GetCopied() {
		advice = sameItemsAdvice
	}
	c.park(parkedMismatch, m.name, "the function passes other items to the map %q than it started with, or in another order. %s",
		m.name, advice)
}
