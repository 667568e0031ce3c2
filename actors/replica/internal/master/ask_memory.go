package master

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// askMemory admits as many asking turns as the node has memory to finish. If each ask competed on its own, first answers would
// fill the memory, second asks would be refused, and all turns would start over. So a turn reserves what its method has recently
// needed, or waits in that method's queue before it asks anything.
type askMemory struct {
	env    *shared.Env
	ledger *ledger
	// queues has the values of byAsker, in an order that a seed repeats. next is the index of the one to serve next.
	queues  []*askQueue
	next    int
	byAsker map[asker]*askQueue
}

// asker identifies turns with similar needs. Those that only publish need little, whatever else their method asks.
type asker struct {
	method  *actors.Method
	forRoom bool
}

// askQueue has the turns of an asker that wait for memory, the oldest first.
type askQueue struct {
	asker
	waits []queuedAsks
	// peak is the most that a turn has recently needed; 0 before the first has ended.
	peak int
}

// queuedAsks is a wait for memory. bytes is the size of its first asks. The times are steady.
type queuedAsks struct {
	wait         *askWait
	bytes        int
	since, until int64
}

// askUsage is what a turn knows of that memory. Its reservation is in call.Request.AskBytes.
type askUsage struct {
	// queue is set once the turn is admitted.
	queue *askQueue
	bytes int
	// restarted is set once the turn has returned its memory to start over, and timedOut once it has waited too long.
	restarted, timedOut bool
}

const (
	// askOverhead is the memory of a query in flight, besides its request.
	askOverhead = 1 << 10
	// firstEstimate is reserved until a method's needs are known. Needs below smallAsks count as small.
	firstEstimate, smallAsks = 128 << 10, 16 << 10
	// Each turn that needs less lowers the peak by 1/peakDecay.
	peakDecay = 8
	// askDelayReported is the wait from which operators learn of it. Bursts cause shorter ones.
	askDelayReported = time.Second
)

// These limit the asks of a node, in eighths of requestBytesMax. Each leaves room for the next, and the last one for requests
// that ask nothing.
const (
	eighthsForLarge = 3 + iota
	// eighthsForFairness is for a master with less than its equal part. Others take back what they free before it sees that.
	eighthsForFairness
	eighthsForSmall
	// eighthsForGrowth is for turns that need more than they have reserved.
	eighthsForGrowth
)

func (am *askMemory) limit(eighths int) int { return requestBytesMax(am.env) / 8 * eighths }

func sizeOfAsk(q *protocol.Ask) int { return askOverhead + len(q.Payload) }

func noRoomForAsks() *messages.Reply {
	return &messages.Reply{
		Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.SlowRetryMs,
		Message: "the node has no memory for more asks (--memory); retry later",
	}
}

// admit reports whether a turn may go on to its asks. If not, its wait joins a queue, without them.
func (am *askMemory) admit(w *askWait, missing []*protocol.Ask) bool {
	t := w.turns[0]
	// An admitted turn holds memory, so it must not wait for more. One that has timed out goes on to its refusal.
	if t.askUsage.queue != nil || t.askUsage.timedOut || !t.subjectTo(guard.AskMemory) {
		return true
	}
	bytes := 0
	for _, q := range missing {
		bytes += sizeOfAsk(q)
	}
	queue := am.queueOf(asker{t.Method, missing[0].OfRuntime()})
	if len(queue.waits) == 0 && am.reserve(t, queue, bytes) { // otherwise, new turns could starve those that wait
		return true
	}
	now := am.env.Cfg.Steady()
	queue.waits = append(queue.waits, queuedAsks{wait: w, bytes: bytes, since: now, until: now + int64(t.askTime(am.env))})
	return false
}

func (am *askMemory) queueOf(a asker) *askQueue {
	queue := am.byAsker[a]
	if queue == nil {
		queue = &askQueue{asker: a}
		am.byAsker[a] = queue
		am.queues = append(am.queues, queue)
	}
	return queue
}

// reserve admits a turn whose first asks have some bytes, if there is room.
func (am *askMemory) reserve(t *turn, queue *askQueue, bytes int) bool {
	if !queue.forRoom { // a topic's answer has no payload
		bytes = max(bytes, cmp.Or(queue.peak, firstEstimate))
	}
	eighths := eighthsForLarge
	switch {
	case queue.forRoom || bytes < smallAsks:
		eighths = eighthsForSmall
	case am.ledger.askBytes*max(am.env.Groups.Load(), 1) < am.limit(eighthsForLarge):
		eighths = eighthsForFairness
	}
	// The turn's own size does not count, so that smaller turns can't keep a large one out.
	if am.env.Asks.Load() >= am.limit(eighths) {
		return false
	}
	t.askUsage.queue = queue
	am.ledger.setAskBytes(t.req, bytes)
	return true
}

// takeReady returns the waits whose turns are now admitted. Each queue gets one in turn.
func (am *askMemory) takeReady() (ready []*askWait) {
	for passed := 0; passed < len(am.queues); passed++ {
		queue := am.queues[am.next]
		am.next = (am.next + 1) % len(am.queues)
		if len(queue.waits) == 0 {
			continue
		}
		if first := queue.waits[0]; am.reserve(first.wait.turns[0], queue, first.bytes) {
			queue.waits = queue.waits[1:]
			ready = append(ready, am.leave(first))
			passed = -1 // only a whole round without an admission ends the loop
		}
	}
	return ready
}

// takeOverdue returns the waits that have lasted too long. Their asks will be refused.
func (am *askMemory) takeOverdue() (overdue []*askWait) {
	for _, queue := range am.queues {
		queue.waits = slices.DeleteFunc(queue.waits, func(q queuedAsks) bool {
			if am.env.Cfg.Steady() < q.until {
				return false
			}
			q.wait.turns[0].askUsage.timedOut = true
			overdue = append(overdue, am.leave(q))
			return true
		})
	}
	return overdue
}

func (am *askMemory) leave(q queuedAsks) *askWait {
	if am.env.Cfg.Steady()-q.since > int64(askDelayReported) {
		am.env.Cfg.Turns.CountIncident(q.wait.behavior.Kind(), protocol.AskDelayed)
	}
	return q.wait
}

// use counts a request or an answer of a turn, and reports whether the turn may keep it. It may keep any small one.
func (am *askMemory) use(t *turn, bytes int, small bool) bool {
	u := &t.askUsage
	u.bytes += bytes
	if u.bytes <= t.req.AskBytes {
		return true
	}
	if u.queue != nil {
		u.queue.learn(max(u.bytes, u.queue.peak)) // even if it is refused, so that its restart reserves more
	}
	if !small && am.env.Asks.Load() >= am.limit(eighthsForGrowth) {
		return false
	}
	am.ledger.setAskBytes(t.req, u.bytes)
	return true
}

// ended takes a turn whose handler needs no further answer.
func (am *askMemory) ended(t *turn) {
	u := &t.askUsage
	if u.queue != nil && u.bytes > 0 { // after a wait for memory, the handler may no longer have asked
		u.queue.learn(u.bytes)
	}
	am.ledger.setAskBytes(t.req, min(u.bytes, t.req.AskBytes))
}

func (q *askQueue) learn(bytes int) {
	q.peak = min(max(bytes, q.peak-q.peak/peakDecay), actors.AskBytesMax)
}

// restart makes a turn that has outgrown its reservation start over, with a better one. It does so only once.
func (am *askMemory) restart(t *turn) {
	if !t.askUsage.restarted {
		t.askUsage = askUsage{restarted: true}
		t.Earlier = &call.EarlierRuns{Seed: t.Earlier.Seed}
		am.ledger.setAskBytes(t.req, 0)
	}
}
