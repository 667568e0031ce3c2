package repartition

import (
	"errors"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// rules maps each type of row (rows.Parsed.Sort) to its conversion.
var rules = map[string]func(*conversion, *messages.Row, *rows.Parsed) error{
	"actor":       (*conversion).actor,
	"bucket":      (*conversion).bucket,
	"timer":       (*conversion).move,
	"due":         (*conversion).move,
	"index":       func(*conversion, *messages.Row, *rows.Parsed) error { return nil }, // see target.finish
	"index entry": (*conversion).indexEntry,
	"session":     (*conversion).session,
	"reply":       (*conversion).reply,
	"send":        (*conversion).send,
	"work":        (*conversion).task,
	"event":       (*conversion).event,
	"prepared":    (*conversion).prepared,
	"change":      func(*conversion, *messages.Row, *rows.Parsed) error { return nil }, // feeds start with a new copy
}

// conversion converts one part.
type conversion struct {
	survey   *Survey
	causes   map[sendID]bool
	from, to uint64
	sources  span
	// targets holds the new partitions, starting with partition first.
	targets []*target
	first   uint64
	report  Report

	// old is the partition that is being read, near are the targets that overlap it, and events counts
	// its events so far.
	old    uint64
	near   []*target
	events uint64
	// round selects the events to convert; see eventRound.
	round int
	// queues maps each queue of the old partition's cursors to its new place.
	queues map[queueID]movedQueue
	// lockedTasks has the new numbers of the tasks of actors with prepared turns.
	lockedTasks map[lockedTask]uint64
	// notesCopies is Plan.NotesCopies. notedCopiesOf is the last old partition whose targets have got those notes.
	notesCopies   bool
	notedCopiesOf uint64
}

func newConversion(p *Plan, sources, targets span, emit func(*messages.BackupChunk) error) *conversion {
	c := &conversion{survey: p.survey, causes: p.causes, from: p.from, to: p.to, sources: sources, first: targets.first}
	c.notesCopies = p.NotesCopies
	c.lockedTasks = map[lockedTask]uint64{}
	// The targets of one source fill their chunks at the same time.
	chunkBytes := min(max(bufferBytes/int(p.to/p.from+1), chunkBytesMin), chunkBytesMax)
	for q := targets.first; q <= targets.last; q++ {
		t := newTarget(q, p.sourcesOf(q), chunkBytes, emit)
		var unfinished uint64
		t.indexes, unfinished = p.indexesOf(q)
		c.report.RebuiltIndexes += unfinished
		for _, sub := range p.survey.subscriptions() {
			t.cursors = append(t.cursors, newCursor(sub, p.sourcesOf(q)))
		}
		c.targets = append(c.targets, t)
	}
	return c
}

func (c *conversion) run() error {
	for more := true; more; c.round++ {
		more = false
		for old := c.sources.first; old <= c.sources.last; old++ {
			last := c.lastRound(c.survey.sources[old])
			more = more || last > c.round
			if last < c.round {
				continue
			}
			if err := c.read(old); err != nil {
				return err
			}
		}
	}
	for _, t := range c.targets {
		c.report.ExcessEvents += t.events - min(t.events, eventsKept)
		if err := t.finish(); err != nil {
			return err
		}
	}
	return nil
}

// read converts the rows of an old partition that belong to the current round.
func (c *conversion) read(old uint64) error {
	near := overlapping(old, c.from, c.to)
	notes := c.survey.sources[old]
	c.old, c.events, c.near = old, 0, c.targets[near.first-c.first:near.last-c.first+1]
	if c.round == 0 {
		c.near[0].applied.Turns += notes.applied.GetTurns()
		if err := c.moveCursors(notes); err != nil {
			return err
		}
	}
	err := c.survey.Source.Chunks(old, func(chunk *messages.BackupChunk) error {
		for _, row := range chunk.GetRows() {
			p, err := rows.Parse(row)
			if err == nil && (c.round == 0 || p.Sort == "event") {
				err = rules[p.Sort](c, row, p)
			}
			if err != nil {
				return err
			}
			if c.round > 0 && c.events == notes.events {
				return rows.ErrStop
			}
		}
		return nil
	})
	if err != nil && !errors.Is(err, rows.ErrStop) {
		return err
	}
	if c.sources.len() == 1 {
		return nil
	}
	// Only the targets of one source may have a buffer at a time.
	for _, t := range c.near {
		if err := t.flush(); err != nil {
			return err
		}
	}
	return nil
}

// targetOf returns the new partition of an actor of the old one.
func (c *conversion) targetOf(kind, key string) (*target, error) {
	i := ring.Partition(kind, key, uint32(c.to)) - c.near[0].partition
	if i >= uint64(len(c.near)) {
		return nil, fmt.Errorf("partition %d of the backup has a row of %s/%s, which belongs to another one", c.old, kind, key)
	}
	return c.near[i], nil
}

// move passes a row on unchanged.
func (c *conversion) move(row *messages.Row, p *rows.Parsed) error {
	t, err := c.targetOf(p.Kind, p.Key)
	if err != nil {
		return err
	}
	return t.add(row)
}

func (c *conversion) actor(row *messages.Row, p *rows.Parsed) error {
	if p.Kind == actors.SubscriptionKind {
		return c.catalog(p)
	}
	t, err := c.targetOf(p.Kind, p.Key)
	if err != nil {
		return err
	}
	t.actors[p.Kind]++
	return t.add(row)
}

func (c *conversion) bucket(row *messages.Row, p *rows.Parsed) error {
	if p.Kind == actors.SubscriptionKind {
		return c.cursorEntry(row, p)
	}
	if p.Kind == protocol.TopicKind && p.Name == protocol.MessagesBucket {
		return c.topicMessage(row, p)
	}
	return c.move(row, p)
}

func (c *conversion) indexEntry(row *messages.Row, p *rows.Parsed) error {
	t, err := c.targetOf(p.Kind, p.Key)
	if err != nil || t.indexes[indexID{p.Kind, p.Number}] == nil {
		return err
	}
	return t.add(row)
}

// reply copies a large reply to all partitions that get its session.
func (c *conversion) reply(row *messages.Row, p *rows.Parsed) error {
	if protocol.IsAtomicSession(p.Client) {
		return nil // a prepared turn that waits for it gets a copy
	}
	for _, t := range c.near {
		if err := t.add(row); err != nil {
			return err
		}
	}
	return nil
}

func (c *conversion) session(row *messages.Row, p *rows.Parsed) error {
	if p.Stream || protocol.IsAtomicSession(p.Client) {
		return nil
	}
	if p.Client == string(protocol.OldRejectionNotes()) {
		return nil // the next erasure starts over
	}
	s, _ := p.Value.(*messages.SessionRow)
	if protocol.IsRejectionNotes(p.Client) {
		c.rejectionNotes(p.Client, s)
		return nil
	}
	if c.notesCopies && len(c.near) > 1 && c.notedCopiesOf != c.old {
		c.notedCopiesOf = c.old
		c.rejectionNotes(string(protocol.CopyNotes()), &messages.SessionRow{Answers: []*messages.Answer{{Sequence: c.old}}})
	}
	c.report.Sessions++
	for _, t := range c.near {
		c.report.SessionRows++
		if c.sources.len() > 1 && !answered(s, 0) { // not an idempotency key
			if t.sessions[p.Client] {
				c.report.ClosedSessions++
			}
			t.sessions[p.Client] = true
		}
		if err := t.add(row); err != nil {
			return err
		}
	}
	return nil
}

// rejectionNotes notes every new partition that gets the stored replies of a noted one.
func (c *conversion) rejectionNotes(client string, s *messages.SessionRow) {
	for _, t := range c.near {
		for _, a := range s.GetAnswers() {
			heirs := overlapping(a.GetSequence(), c.from, c.to)
			for q := heirs.first; q <= heirs.last; q++ {
				t.rejectionNotes[client] = append(t.rejectionNotes[client], q)
			}
		}
		slices.Sort(t.rejectionNotes[client])
		t.rejectionNotes[client] = slices.Compact(t.rejectionNotes[client])
	}
}

func answered(s *messages.SessionRow, sequence uint64) bool { return answerTo(s, sequence) != nil }

// answerTo returns a stored answer, or nil.
func answerTo(s *messages.SessionRow, sequence uint64) *messages.Answer {
	for _, a := range s.GetAnswers() {
		if a.GetSequence() == sequence {
			return a
		}
	}
	return nil
}

// send keeps a send unless its receiver has it.
func (c *conversion) send(_ *messages.Row, p *rows.Parsed) error {
	s, _ := p.Value.(*messages.Send)
	if s.GetKind() == actors.SubscriptionKind {
		return nil // the new cursors have the catalog's definitions
	}
	stream := c.survey.sources[p.Partition].streams[c.old]
	switch answer := answerTo(stream, p.Number); {
	case p.Number < stream.GetLowWater(), answer.GetRejection() != nil:
		return nil // the sender knows the outcome, or gets it with a send
	case answer != nil, c.causes[sendID{c.old, p.Partition, p.Number}]:
		return c.receipt(s)
	case isTopicErasure(s):
		if err := renumberErasure(s); err != nil {
			return err
		}
	}
	c.report.Sends++
	return c.enqueue(s)
}

// enqueue numbers a send in its new stream. The sends between two actors were in one stream, and its rows are sorted by
// number, so their order stays.
func (c *conversion) enqueue(s *messages.Send) error {
	t, err := c.targetOf(s.GetFromKind(), s.GetFromKey())
	if err != nil {
		return err
	}
	s.Partition = ring.Partition(s.GetKind(), s.GetKey(), uint32(c.to))
	t.sends[s.GetPartition()]++
	s.Sequence = t.sends[s.GetPartition()]
	return t.put(rows.SendKey(0, s.GetPartition(), s.GetSequence()), s)
}

// task stores the public ID in the row, because a task of an older program derives it from its cluster,
// partition and number.
func (c *conversion) task(_ *messages.Row, p *rows.Parsed) error {
	t, err := c.targetOf(p.Kind, p.Key)
	if err != nil {
		return err
	}
	w, _ := p.Value.(*messages.Work)
	w.Uid = protocol.TaskIDOf(c.survey.Manifest().GetClusterId(), c.old, w)
	w.Id = c.taskNumber(t, p, w.GetId())
	return t.put(rows.WorkKey(0, w.GetId()), w)
}
