package tasks

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// holderTime is how long the permits of a silent node count. Its attempts had time to return after leaseTime.
	holderTime = leaseTime + 2*time.Second
	// burstTime limits the unused permits that a rate saves up: at 200 a second, a node can get 20 at once. It covers the
	// pauses between a node's requests.
	burstTime = 100 * time.Millisecond
	// waiterTime is how long a node keeps its place in a counter's queue without asking again.
	waiterTime = 500 * time.Millisecond
	// countersMax limits the keys of one task that a limiter counts at a time, which take about 12 MB.
	countersMax = 100_000
	// sweepInterval is the time between two searches for silent nodes and idle counters.
	sweepInterval = time.Second
)

// Limiter grants the permits that attempts of tasks with cluster-wide limits need. It is part of the master of
// partition 0, lasts for one term, and uses only its own node's steady clock.
//
// Both limits are semaphores. A permit counts toward the concurrency until its node reports that the function has
// returned. It counts toward the rate until one period after its node reports that the attempt's request has left.
// A token bucket alone would not do: a slow commit or a stall delays some starts, which then join later ones in one
// period. The limiter also paces its grants, to avoid bursts, and to bound what a successor can't know.
//
// The master calls Answer only after a majority has confirmed it, so no successor existed when the node sent its
// request. The node measures its lease and its permits' lives from that moment. A new limiter therefore knows when
// all grants of its predecessors have run out:
//
//   - It grants nothing under a concurrency until all nodes have reported their permits, or holderTime has passed.
//   - It grants nothing under a rate for quietTime. Under a slow rate, that pause applies only after a recorded grant;
//     see grantRecord.
type Limiter struct {
	node *shared.Node
	// id is drawn at the first request, so that programs without limits use no random number.
	id                 uint64
	startedAt, sweptAt int64
	// reported holds the nodes whose permits are all known, and reporters counts the holders of each node
	// that have reported. complete is set once no other node can have any permits.
	reported  map[string]bool
	reporters map[string]uint32
	complete  bool
	holders   map[uint64]*holder
	tasks     map[uint64]*taskCounters
	record    grantRecord
}

// permitClass is the hash of a task's name, and the hash of a key or 0.
type permitClass struct{ task, key uint64 }

// permitCount counts permits; see messages.HeldPermits.
type permitCount struct{ running, starting int64 }

// holder is one loop of a node, from one start on.
type holder struct {
	held    map[permitClass]permitCount
	heardAt int64
	// counted is set once it is part of Limiter.reporters.
	counted bool
	// answer is for repetitions of the request with this sequence.
	sequence uint64
	answer   *messages.GrantedPermits
}

// taskCounters are the counters of one task name.
type taskCounters struct {
	all   counter
	byKey map[uint64]*counter
}

// NewLimiter returns the limiter of a master that has just been elected.
func NewLimiter(node *shared.Node) *Limiter {
	return &Limiter{
		node: node, startedAt: node.Cfg.Steady(),
		reported: map[string]bool{}, reporters: map[string]uint32{},
		holders: map[uint64]*holder{}, tasks: map[uint64]*taskCounters{},
	}
}

// Answer handles a request that arrived at a time of the steady clock.
func (lm *Limiter) Answer(ask *messages.AskPermits, now int64) *messages.GrantedPermits {
	if lm.id == 0 {
		lm.id = lm.node.Cfg.Rand.Uint64() | 1
	}
	h := lm.holders[ask.GetHolder()]
	if h == nil {
		h = &holder{held: map[permitClass]permitCount{}}
		lm.holders[ask.GetHolder()] = h
	}
	if h.answer != nil && ask.GetSequence() <= h.sequence {
		return h.answer // the node ignores answers to earlier requests
	}
	h.sequence = ask.GetSequence()
	h.heardAt, h.answer = now, &messages.GrantedPermits{Limiter: lm.id}
	lm.takeReport(h, ask.GetHeld(), now)
	lm.sweep(now)
	// A predecessor may have got the same request, and the node may still take that answer.
	if ask.GetLimiter() != lm.id {
		return h.answer
	}
	if !lm.complete {
		lm.countReport(h, ask)
		lm.complete = now-lm.startedAt >= int64(holderTime) || lm.allReported()
	}
	for _, w := range ask.GetWanted() {
		h.answer.Counts = append(h.answer.Counts, lm.grant(h, w, now)...)
	}
	return h.answer
}

// countReport notes that a holder's permits are known.
func (lm *Limiter) countReport(h *holder, ask *messages.AskPermits) {
	node := ask.GetNodeId()
	if !h.counted {
		h.counted = true
		lm.reporters[node]++
	}
	lm.reported[node] = lm.reporters[node] > ask.GetOtherHolders()
}

// allReported reports whether all nodes have reported their permits. A removed node may still finish attempts.
func (lm *Limiter) allReported() bool {
	table := lm.node.Table()
	linked := lm.node.Cfg.Linked
	return len(table.GetMembers()) > 0 &&
		!slices.ContainsFunc(table.GetMembers(), func(m *messages.Member) bool { return !lm.reported[m.GetNodeId()] }) &&
		!slices.ContainsFunc(table.GetFormer(), func(f *messages.FormerMember) bool {
			return !lm.reported[f.GetNodeId()] && (linked == nil || linked(f.GetNodeId()))
		})
}

// takeReport replaces the permits of a holder.
func (lm *Limiter) takeReport(h *holder, report []*messages.HeldPermits, now int64) {
	held := make(map[permitClass]permitCount, len(report))
	for _, p := range report {
		held[permitClass{p.GetTask(), p.GetKey()}] = permitCount{int64(p.GetRunning()), int64(p.GetStarting())}
	}
	for class := range h.held {
		lm.setHeld(h, class, held[class], now)
	}
	for class, count := range held {
		lm.setHeld(h, class, count, now)
	}
}

// setHeld changes the permits of a holder in one class.
func (lm *Limiter) setHeld(h *holder, class permitClass, count permitCount, now int64) {
	before := h.held[class]
	task := lm.countersOf(class.task)
	if count == before {
		return
	}
	change := permitCount{count.running - before.running, count.starting - before.starting}
	task.all.add(change, now)
	if class.key != 0 {
		task.of(class.key).add(change, now)
	}
	h.held[class] = count
	if count == (permitCount{}) {
		delete(h.held, class)
	}
}

func (lm *Limiter) countersOf(task uint64) *taskCounters {
	if lm.tasks[task] == nil {
		lm.tasks[task] = &taskCounters{byKey: map[uint64]*counter{}}
	}
	return lm.tasks[task]
}

func (t *taskCounters) of(key uint64) *counter {
	if t.byKey[key] == nil {
		t.byKey[key] = &counter{}
	}
	return t.byKey[key]
}

// grant returns the number of new permits for each wanted key. The keys take turns.
func (lm *Limiter) grant(h *holder, w *messages.WantedPermits, now int64) []uint32 {
	granted := make([]uint32, len(w.GetKeys()))
	room := w.GetRoom()
	if len(w.GetCounts()) != len(granted) || !lm.knows(w.GetLimit(), now) || !lm.knows(w.GetKeyLimit(), now) {
		return granted
	}
	task := lm.countersOf(w.GetTask())
	for more := true; more; {
		more = false
		for i, key := range w.GetKeys() {
			if room == 0 || granted[i] == w.GetCounts()[i] || !task.take(h, w, key, now) {
				continue
			}
			class := permitClass{w.GetTask(), key}
			lm.setHeld(h, class, permitCount{h.held[class].running + 1, h.held[class].starting + 1}, now)
			lm.noteGrant(w.GetLimit(), permitClass{task: w.GetTask()}, now)
			lm.noteGrant(w.GetKeyLimit(), class, now)
			granted[i]++
			room, more = room-1, true
		}
	}
	return granted
}

// knows reports whether the limiter knows everything that counts toward a limit.
func (lm *Limiter) knows(limit *messages.PermitLimit, now int64) bool {
	return ((limit.GetConcurrency() == 0 || lm.complete) && (limit.GetRate() == 0 || lm.knowsRate(limit, now))) ||
		lm.node.Planted("task-limit-forgotten")
}

// take reports whether both limits allow another permit, and then paces the next one.
func (t *taskCounters) take(h *holder, w *messages.WantedPermits, key uint64, now int64) bool {
	own := t.byKey[key]
	if (own != nil && !own.allows(h, w.GetKeyLimit(), now)) || (own == nil && key != 0 && len(t.byKey) >= countersMax) {
		return false
	}
	if !t.all.allows(h, w.GetLimit(), now) {
		return false
	}
	t.all.take(h, w.GetLimit(), now)
	if key != 0 {
		t.of(key).take(h, w.GetKeyLimit(), now)
	}
	return true
}

// sweep takes back the permits of silent nodes, and forgets idle keys.
func (lm *Limiter) sweep(now int64) {
	if now-lm.sweptAt < int64(sweepInterval) {
		return
	}
	lm.sweptAt = now
	for id, h := range lm.holders {
		if now-h.heardAt >= int64(holderTime) {
			lm.takeReport(h, nil, now)
			delete(lm.holders, id)
		}
	}
	for _, task := range lm.tasks {
		maps.DeleteFunc(task.byKey, func(_ uint64, c *counter) bool { return c.running == 0 && now >= c.idleAt })
	}
}

// intervalOf returns the time between two permits of a rate.
func intervalOf(limit *messages.PermitLimit) int64 { return max(limit.GetPer()/limit.GetRate(), 1) }

// quietTime is the pause in the grants of a rate after which the earlier grants may be forgotten. Paced grants
// can exceed the rate only through attempts that start late, and through a burst before and after the pause. The pause
// lasts as long as these together, so it takes at least as many grants out of a period as they can add.
func quietTime(limit *messages.PermitLimit) int64 {
	return int64(permitTime+requestTime+2*burstTime) + intervalOf(limit)
}

// counter counts the permits under one limit. Each request brings the limit of its node's program.
type counter struct {
	permitCount
	// started holds the times at which permits stopped counting as starting, oldest first.
	started []int64
	// nextAt is when the pace allows the next permit. quiet is the quietTime of the newest grant; 0: it had no rate.
	nextAt, quiet int64
	// inherited is set if a predecessor has recorded a grant, and inheritedAt is the time of the newest.
	inherited   bool
	inheritedAt int64
	// idleAt is when the counter may be forgotten, unless it has permits.
	idleAt int64
	// waiters are the nodes that were refused, in order. Each is owed one permit. Otherwise a node that returns
	// a permit would always get it again.
	waiters []waiter
}

type waiter struct {
	holder  *holder
	askedAt int64
}

func (c *counter) add(change permitCount, now int64) {
	c.running, c.starting = c.running+change.running, c.starting+change.starting
	if c.quiet == 0 {
		return
	}
	c.idleAt = max(c.idleAt, now+c.quiet)
	for range -change.starting {
		c.started = append(c.started, now)
	}
}

// free returns the number of permits that a limit allows now.
func (c *counter) free(limit *messages.PermitLimit, now int64) int64 {
	free := int64(math.MaxInt64)
	if limit.GetConcurrency() > 0 {
		free = limit.GetConcurrency() - c.running
	}
	if limit.GetRate() == 0 {
		return free
	}
	if c.inherited && now-c.inheritedAt < quietTime(limit) {
		return 0
	}
	for len(c.started) > 0 && now-c.started[0] >= limit.GetPer() {
		c.started = c.started[1:]
	}
	interval := intervalOf(limit)
	c.nextAt = min(max(c.nextAt, now-int64(burstTime)), now+interval) // the previous program may have had a lower rate
	return min(free, limit.GetRate()-c.starting-int64(len(c.started)), (now+interval-c.nextAt)/interval)
}

// allows reports whether a holder may have another permit. If not, the holder gets a place in the queue.
func (c *counter) allows(h *holder, limit *messages.PermitLimit, now int64) bool {
	c.waiters = slices.DeleteFunc(c.waiters, func(w waiter) bool { return w.holder != h && now-w.askedAt >= int64(waiterTime) })
	place := slices.IndexFunc(c.waiters, func(w waiter) bool { return w.holder == h })
	if place < 0 {
		place = len(c.waiters)
	}
	if c.free(limit, now) > int64(place) {
		return true
	}
	if place == len(c.waiters) {
		c.waiters = append(c.waiters, waiter{holder: h})
	}
	c.waiters[place].askedAt, c.idleAt = now, max(c.idleAt, now+int64(waiterTime))
	return false
}

// take notes a grant to a holder.
func (c *counter) take(h *holder, limit *messages.PermitLimit, now int64) {
	c.waiters = slices.DeleteFunc(c.waiters, func(w waiter) bool { return w.holder == h })
	if limit.GetRate() == 0 {
		c.quiet, c.started = 0, nil
		return
	}
	c.nextAt = max(c.nextAt, now-int64(burstTime)) + intervalOf(limit)
	c.quiet = quietTime(limit)
}
