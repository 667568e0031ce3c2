package apply

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// changes collects the effects of many entries on the rows of a partition, so that each row
// is written once. Entries are added in the order of the log.
type changes struct {
	env   *shared.Env
	group *groupTotals
	pt    *Partition
	space uint64
	// next is the partition's part of the applied row after these changes.
	next *messages.AppliedRow
	// sent lists the numbers of the new sends. arrivals has the newest answers to received sends; see arrivals.go.
	sent     []sendNumber
	arrivals []arrival
	// states, sessions, tasks and prepared are the changed rows of these types. ops holds all other operations.
	states   map[actors.ActorID]stateRow
	sessions map[string]*Session
	tasks    map[uint64]taskRow
	prepared map[actors.ActorID]preparedRow
	ops      opList
	emitted  []emitted
	// soleAnswers has the encoded rows of further changed sessions; see sole_answers.go.
	soleAnswers map[string][]byte
	// replies has the rows of the replies that the changed sessions have, or had, apart; see replies.go.
	replies map[string]replyRow
	// lostSessions are the changed sessions whose rows are damaged.
	lostSessions map[string]bool
	// lastSession is the session of the newest turn: the next turn often has the same client.
	lastSession *Session
	// erased holds the actors that the entries erase. discarded is set if the entries delete all stored rows.
	erased    Erased
	discarded bool
}

// stateRow is a pending write of an actor's row.
type stateRow struct {
	state                    []byte
	behaviorVersion, version uint64
	// gone is set if the actor is deleted. lost is set if a delta has changed a damaged state.
	gone, lost bool
	// splice is set for a large state.
	splice *rows.Splice
}

func newChanges(g *groupTotals, pt *Partition) *changes {
	c := emptyChanges(pt.changedActors, pt.changedRows)
	c.env = pt.env
	c.group = g
	c.pt = pt
	c.space = pt.Space
	c.next = g.next
	// The first partition keeps its numbers in the group's own applied row.
	if pt.Offset > 0 {
		c.next = proto.CloneOf(pt.Base)
	}
	return c
}

// turn adds the effects of one turn of an entry.
func (c *changes) turn(t *messages.Turn, time int64, index uint64) {
	id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	c.state(id, t)
	if t.Prepared != nil || t.Decides {
		c.changePrepared(id, t)
	}
	if t.Feed != nil {
		c.updateFeed(id.Key, t.GetFeed(), time, index)
	}
	if len(c.next.Feeds) > 0 {
		c.feedTurn(id, t, time, index)
	}
	if t.GetRequest() != nil {
		c.answer(t, index)
	}
	if Erases(t) {
		c.erase(t, time, index)
	}
	if HasOtherEffects(t) {
		c.otherEffects(id, t)
		c.events(t, time, index)
	}
}

// answer adds the answer of a turn to its session.
func (c *changes) answer(t *messages.Turn, index uint64) {
	if rows.IsSendSession(string(t.GetRequest().GetClient())) {
		if c.addArrival(t, index) {
			return
		}
		c.settleArrivals()
	}
	if t.GetRequest().GetSequence() == 0 {
		c.pt.loadSessionFilter(rows.Count(c.group.next), false)
	}
	if t.GetSoleAnswer() {
		c.replaceSession(t, index)
		return
	}
	if a := c.session(t, c.group.sessionTime(), index); !c.group.tagsAnswers {
		a.Actor = unknownActor
	}
	if t.ReplyApart {
		c.addReply(t)
	}
}

func (c *changes) state(id actors.ActorID, t *messages.Turn) {
	change := t.GetState()
	if change == nil {
		if t.GetMethod() == protocol.ScheduleMethod { // masterships must stay with nodes that have the kind
			c.group.kinds[id.Kind] = max(c.group.kinds[id.Kind], 1)
		}
		return
	}
	c.next.Turns++
	if newest, known := c.group.kinds[id.Kind]; !known || newest < t.GetBehaviorVersion() {
		c.group.kinds[id.Kind] = t.GetBehaviorVersion()
	}
	if change.GetDeleted() {
		c.states[id] = stateRow{gone: true}
		if !c.env.Planted("buckets-left") {
			c.removeBuckets(id)
		}
		return
	}
	state := change.GetWhole()
	if d := change.GetDelta(); d != nil {
		before, known := c.before(id)
		if !known {
			// A delta is useless without its base. The row stays damaged until a repair or a whole state replaces it.
			c.states[id] = stateRow{lost: true}
			return
		}
		state = Patch(id, before, d, t.GetVersion())
		c.group.patched += max(len(state)-len(c.states[id].state), 0)
	}
	known := len(c.states)
	c.states[id] = stateRow{
		state: state, behaviorVersion: t.GetBehaviorVersion(), version: t.GetVersion(), splice: c.group.entry.splice(state),
	}
	c.group.actors += len(c.states) - known
	if t.GetVersion() == 1 {
		c.group.created++
	}
}

// before returns the state to which an actor's next delta applies; false if that state is damaged.
func (c *changes) before(id actors.ActorID) (*messages.ActorRow, bool) {
	if s, changed := c.states[id]; changed {
		return &messages.ActorRow{State: s.state, Version: s.version}, !s.lost
	}
	row, err := c.pt.StoredActor(id)
	if err != nil && !rows.IsDamage(err) {
		panic(fmt.Errorf("partition %d: read the state of %s: %w", c.pt.Number, id, err))
	}
	return row, err == nil
}

func (c *changes) session(t *messages.Turn, time int64, index uint64) *Answer {
	limit := InlineReplyMax(&c.env.Cfg.Limits)
	if s := c.lastSession; s != nil && s.Client == string(t.GetRequest().GetClient()) && !s.expired(&c.env.Cfg.Limits, time) {
		return s.addReusing(t, time, index, limit)
	}
	client := string(t.GetRequest().GetClient())
	c.decodeSession(client)
	s := c.sessions[client]
	first := s == nil
	if first {
		var err error
		s, err = c.pt.StoredSession(client)
		if s != nil {
			c.noteReplies(s)
			// The stored row predates the erasures of this write, and sessionPass skips the sessions that changed.
			s.Erase(&c.erased)
		} else if err != nil {
			c.loseSession(client)
		}
	}
	// Another replica may have written its rows after this session expired and before it
	// was used again, and removed the session's row then.
	if s == nil || s.expired(&c.env.Cfg.Limits, time) {
		s = NewSession(client)
	}
	if first {
		c.group.patched += s.Bytes()
	}
	c.sessions[client], c.lastSession = s, s
	return s.addReusing(t, time, index, limit)
}

// loseSession records that a session changes while its row is damaged.
func (c *changes) loseSession(client string) {
	if c.lostSessions == nil {
		c.lostSessions = map[string]bool{}
	}
	c.lostSessions[client] = true
}

func (c *changes) otherEffects(id actors.ActorID, t *messages.Turn) {
	for _, w := range t.GetBuckets() {
		key := rows.BucketKey(c.space, id, w.GetBucket(), w.GetKey())
		if w.GetDeleted() {
			c.ops.remove(key)
		} else {
			c.ops.add(c.group.entry.put(key, w.GetValue()))
		}
	}
	for _, change := range t.GetTimers() {
		c.timer(id, change)
	}
	for _, s := range t.GetSends() {
		c.send(id, s)
	}
	c.taskEffects(id, t)
}

func (c *changes) timer(id actors.ActorID, change *messages.TimerChange) {
	// The due time is part of that row's key, so a new time does not overwrite it.
	if was := change.GetWasDue(); was != 0 {
		c.ops.remove(rows.DueKey(c.space, was, id, change.GetName()))
	}
	key := rows.TimerKey(c.space, id, change.GetName())
	if change.GetTimer() == nil {
		c.ops.remove(key)
		return
	}
	c.ops.add(rows.PutMessage(key, change))
	c.ops.create(rows.Op{Kind: rows.Put, Key: rows.DueKey(c.space, change.GetTimer().GetDue(), id, change.GetName())})
}

func (c *changes) events(t *messages.Turn, time int64, index uint64) {
	number := uint32(0)
	// All turns of an entry share one sequence of numbers.
	if n := len(c.emitted); n > 0 && c.emitted[n-1].at.Index == index {
		number = c.emitted[n-1].at.Number + 1
	}
	for _, e := range t.GetEvents() {
		measured := c.group.next.GetMeasured()
		c.ops.add(rows.PutMessage(rows.EventKey(c.space, index, number), &messages.EventRow{
			Kind: t.GetKind(), Key: t.GetKey(), Type: e.GetType(), Payload: e.GetPayload(), Time: time, Measured: measured,
		}))
		c.emitted = append(c.emitted, emitted{Position{index, number}, time, measured})
		number++
	}
}

// finish appends the operations: the ranges, then each type of rows in the order of their keys.
func (c *changes) finish(ops []rows.Op, arena *rows.Arena) []rows.Op {
	ops = c.ops.appendRanges(ops)
	first := len(ops)
	for id, s := range c.states {
		if key := arena.ActorKey(c.space, id); s.gone {
			ops = append(ops, rows.Op{Kind: rows.Delete, Key: key})
		} else if s.lost {
			ops = append(ops, rows.Op{Kind: rows.Lose, Key: key})
		} else {
			ops = append(ops, s.put(key, arena))
		}
	}
	slices.SortFunc(ops[first:], func(a, b rows.Op) int { return bytes.Compare(a.Key, b.Key) })
	c.pt.changedActors, c.pt.changedRows = len(c.states), len(c.ops.points)
	ops = c.appendSessions(c.appendArrivals(ops, arena))
	c.finishReplies()
	c.finishTasks()
	c.finishPrepared()
	return c.finishSends(c.ops.appendPoints(ops))
}

// appendSessions appends the rows of the changed sessions, in the order of their keys.
func (c *changes) appendSessions(ops []rows.Op) []rows.Op {
	clients := make([]string, 0, len(c.sessions)+len(c.soleAnswers))
	clients = slices.AppendSeq(clients, maps.Keys(c.sessions))
	clients = slices.AppendSeq(clients, maps.Keys(c.soleAnswers))
	slices.Sort(clients)
	for _, client := range clients {
		key := rows.SessionKey(c.space, client)
		switch value := c.soleAnswers[client]; {
		case value != nil:
			ops = append(ops, rows.Op{Kind: rows.Put, Key: key, Value: value})
		case c.lostSessions[client]:
			ops = append(ops, rows.Op{Kind: rows.Lose, Key: key})
		default:
			ops = append(ops, rows.PutMessage(key, c.sessions[client].row()))
		}
	}
	return ops
}

// HasOtherEffects reports whether a turn has effects besides state and answer; most have none.
func HasOtherEffects(t *messages.Turn) bool {
	return len(t.Buckets) > 0 || len(t.Sends) > 0 || len(t.Timers) > 0 || len(t.Events) > 0 || len(t.Works) > 0 || t.Cause != nil ||
		len(t.CanceledTasks) > 0 || len(t.StoppedTasks) > 0
}

// Patch applies a delta; the version proves that it belongs to this state.
func Patch(id actors.ActorID, before *messages.ActorRow, d *messages.StateDelta, version uint64) []byte {
	shared.Invariant(before.GetVersion()+1 == version,
		"a delta of %s produces version %d, but the state has version %d", id, version, before.GetVersion())
	state, err := rows.ApplyDelta(before.GetState(), d)
	shared.Invariant(err == nil, "%s: %v", id, err)
	return state
}
