package tasks

import (
	"cmp"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// permitTime is how long after its request a permit lets a function begin.
	permitTime = time.Second
	// requestTime is how long a function may take to reach the other system. An attempt counts as starting for that
	// long, unless it returns earlier. If the task's attempts usually do, a late one has probably met a stall,
	// and counts for up to stallTime.
	requestTime, stallTime = 100 * time.Millisecond, time.Second
	// slownessMax is how many attempts a node remembers to decide what is usual.
	slownessMax = 8
	// leaseTime is how long attempts under a concurrency continue without an answer of the limiter. It covers
	// several elections.
	leaseTime = 8 * time.Second
	// renewInterval is the longest time between two requests of a node with permits, and askTimeout their timeout.
	renewInterval, askTimeout = time.Second, 2 * time.Second
	// askDelay collects changes for one request. Without changes, a node with waiting tasks asks at each tick.
	askDelay = 10 * time.Millisecond
	// errorPause is the time between a failed request and the next one.
	errorPause = 200 * time.Millisecond
	// roomMax limits the permits of one task name in one answer.
	roomMax = 64
)

var (
	errPermitExpired = errors.New("the attempt did not begin within a second of its permit under the task's limit; the task runs again")
	errLeaseExpired  = errors.New("the task's node has lost contact with the master of partition 0, which keeps the task's limit; " +
		"the task runs again")
)

// permit is the limiter's consent to one attempt. It belongs to a slot, and ends with the slot's function.
type permit struct {
	owner *Permits
	task  *limitedTask
	key   uint64
	// expiresAt and beganAt are by the steady clock. beganAt is 0 until the function begins.
	expiresAt int64
	beganAt   atomic.Int64
	// started is set once the permit no longer counts as starting.
	started bool
}

// begin reports whether the function may begin now. Any goroutine may call it. pm is nil without a limit.
func (pm *permit) begin(steady func() int64) bool {
	if pm == nil {
		return true
	}
	now := steady()
	pm.beganAt.Store(now)
	return now < pm.expiresAt
}

// limitedTask is a loop's record of a task name with limits.
type limitedTask struct {
	method *taskMethod
	hash   uint64
	// lines are the lines of the loop's masters, in the order in which they are served.
	lines []*line
	// slot is set if the node had no room for an attempt. It takes its turn in the pool, and then lasts for one request.
	slot *Slot
	// rowBytes is the size of the newest task that started.
	rowBytes int
	// slowness rises with each attempt that takes longer than requestTime, and falls with the others.
	slowness int
	// nextKeyErrorAt is the steady time from which a failure of the key function is logged again.
	nextKeyErrorAt int64
}

// Permits is one loop's side of the limits; see [Limiter]. It has one request in flight at most, and each request
// lists all of its permits. So a lost request or answer costs at most permits that are never used.
type Permits struct {
	node *shared.Node
	pool *Pool
	// tasks are sorted by kind and name.
	tasks []*limitedTask
	// slots have permits, or had them at the last request.
	slots []*Slot

	holder, sequence, limiter uint64
	// changed is set if the limiter may lack news of this node. asking is set while a request is in flight, and
	// scheduled while an askDue is.
	changed, asking, scheduled bool
	// renewedAt is when the newest request with an answer was sent. The pool reads it on any loop.
	renewedAt atomic.Int64
	// failingSince is when the first request after it was sent; 0 if none has failed.
	// No request is sent before pausedUntil, and no failure logged before nextLogAt.
	failingSince, pausedUntil, nextLogAt int64
}

// askDue ends an askDelay.
type askDue struct{}

// slotGranted reports that the node has room for a task with limits again.
type slotGranted struct{}

// permitRequest is a request to the limiter, and brings its reply to the loop.
type permitRequest struct {
	sentAt int64
	// wants has an element for each count of the answer.
	wants []want
	reply *messages.Reply
}

// want is a key with which tasks wait in a line.
type want struct {
	line  *line
	key   uint64
	count int
}

// NewPermits returns the permits of a loop.
func NewPermits(node *shared.Node, pool *Pool) *Permits {
	ps := &Permits{node: node, pool: pool}
	for _, b := range node.Cfg.Behaviors {
		for _, method := range b.Works() {
			if method.Limits != nil {
				ps.tasks = append(ps.tasks, &limitedTask{method: method, hash: xxhash.Sum64String(method.Kind + "." + method.Name)})
			}
		}
	}
	slices.SortFunc(ps.tasks, func(a, b *limitedTask) int {
		return cmp.Or(cmp.Compare(a.method.Kind, b.method.Kind), cmp.Compare(a.method.Name, b.method.Name))
	})
	return ps
}

// Receive handles a message to the loop's inbox, and reports whether it was for the permits.
func (ps *Permits) Receive(message any) bool {
	switch m := message.(type) {
	case *askDue:
		ps.scheduled = false
		ps.Ask()
	case *slotGranted:
		ps.askSoon()
	case *permitRequest:
		ps.answered(m)
	case *call.MasterChanged: // of partition 0
		ps.limiterChanged()
	default:
		return false
	}
	return true
}

// of returns the record of a task, or nil if the task has no limit.
func (ps *Permits) of(method *taskMethod) *limitedTask {
	if i := slices.IndexFunc(ps.tasks, func(lt *limitedTask) bool { return lt.method == method }); i >= 0 {
		return ps.tasks[i]
	}
	return nil
}

// limiterChanged reports to a new limiter, which waits for all nodes.
func (ps *Permits) limiterChanged() {
	if len(ps.tasks) > 0 {
		ps.changed = true
		ps.askSoon()
	}
}

// askSoon schedules a request. Without a timer, the next tick sends it.
func (ps *Permits) askSoon() {
	cfg, inbox := &ps.node.Cfg, ps.node.Inbox
	if !ps.scheduled && cfg.After != nil {
		ps.scheduled = true
		cfg.After(askDelay, func() { cfg.System.Root.Send(inbox, &askDue{}) })
	}
}

// Ask sends a request, if there is a reason for one. It is called at each tick.
func (ps *Permits) Ask() {
	cfg, inbox := &ps.node.Cfg, ps.node.Inbox
	if len(ps.tasks) == 0 || ps.asking || cfg.Submit == nil || cfg.Steady() < ps.pausedUntil {
		return
	}
	req := &permitRequest{sentAt: cfg.Steady()}
	ask := &messages.AskPermits{
		NodeId: cfg.NodeID, Limiter: ps.limiter, Held: ps.held(req.sentAt), OtherHolders: uint32(len(cfg.GroupLoops)),
	}
	for _, lt := range ps.tasks {
		if wanted := ps.wanted(lt, req); wanted != nil {
			ask.Wanted = append(ask.Wanted, wanted)
		}
	}
	renews := len(ps.slots) > 0 && req.sentAt-ps.renewedAt.Load() >= int64(renewInterval)
	if !ps.changed && !renews && len(req.wants) == 0 {
		return
	}
	if ps.holder == 0 {
		// The low bit keeps the ID from being 0, which means none.
		ps.holder = cfg.Rand.Uint64() | 1
	}
	ps.sequence++
	ask.Holder = ps.holder
	ask.Sequence = ps.sequence
	ps.changed = false
	ps.asking = true
	cfg.Submit(&messages.Call{
		Partition: ring.SystemPartition, TimeoutMs: uint32(askTimeout.Milliseconds()),
		Question: &messages.Question{Question: &messages.Question_Permits{Permits: ask}},
	}, func(reply *messages.Reply) {
		req.reply = reply
		cfg.System.Root.Send(inbox, req)
	})
}

// held forgets the permits that have ended, and counts the others.
func (ps *Permits) held(now int64) (list []*messages.HeldPermits) {
	before := len(ps.slots)
	ps.slots = slices.DeleteFunc(ps.slots, func(s *Slot) bool { return s.state() != slotHeld && s.state() != slotLent })
	ps.changed = ps.changed || len(ps.slots) < before
	byClass := map[permitClass]*messages.HeldPermits{}
	for _, s := range ps.slots {
		pm := s.permit
		if began := pm.beganAt.Load(); !pm.started && began != 0 && now-began >= int64(pm.task.startingTime()) {
			pm.started, ps.changed = true, true
		}
		class := permitClass{pm.task.hash, pm.key}
		if byClass[class] == nil {
			byClass[class] = &messages.HeldPermits{Task: class.task, Key: class.key}
			list = append(list, byClass[class])
		}
		byClass[class].Running++
		if !pm.started {
			byClass[class].Starting++
		}
	}
	return list
}

// startingTime is how long a running function counts as starting.
func (lt *limitedTask) startingTime() time.Duration {
	if lt.slowness > slownessMax/2 {
		return requestTime
	}
	return stallTime
}

// returned notes that the function of a permit has returned.
func (ps *Permits) returned(pm *permit) {
	change := -1
	if ps.node.Cfg.Steady()-pm.beganAt.Load() > int64(requestTime) {
		change = 1
	}
	pm.task.slowness = min(max(pm.task.slowness+change, 0), slownessMax)
	ps.askSoon()
}

// wanted adds the waiting tasks of a name to a request. It returns nil if none of them could start.
func (ps *Permits) wanted(lt *limitedTask, req *permitRequest) *messages.WantedPermits {
	var wants []want
	for _, l := range lt.lines {
		wants = append(wants, l.wants()...)
	}
	if len(wants) == 0 {
		lt.releaseSlot(ps.pool)
		return nil
	}
	limits, total := lt.method.Limits, 0
	wanted := &messages.WantedPermits{Task: lt.hash, Limit: encodeLimit(limits.All), KeyLimit: encodeLimit(limits.ByKey)}
	for _, w := range wants {
		wanted.Keys = append(wanted.Keys, w.key)
		wanted.Counts = append(wanted.Counts, uint32(w.count))
		total += w.count
	}
	wanted.Room = uint32(ps.pool.Room(lt.method, lt.rowBytes, min(total, roomMax)))
	if lt.slot.Held() {
		wanted.Room++
	}
	if wanted.GetRoom() > 0 {
		req.wants = append(req.wants, wants...)
		return wanted
	}
	if lt.slot == nil {
		lt.slot = ps.pool.Reserve(lt.method, lt.rowBytes, func() { ps.node.Cfg.System.Root.Send(ps.node.Inbox, &slotGranted{}) })
	}
	return nil
}

func encodeLimit(l attempt.Limit) *messages.PermitLimit {
	return &messages.PermitLimit{Rate: int64(l.Rate), Per: int64(l.Per), Concurrency: int64(l.Concurrency)}
}

func (lt *limitedTask) releaseSlot(p *Pool) {
	p.Release(lt.slot)
	lt.slot = nil
}

// answered takes the reply to a request.
func (ps *Permits) answered(req *permitRequest) {
	ps.asking = false
	answer := &messages.GrantedPermits{}
	if req.reply.GetCode() != messages.Code_CODE_OK || proto.Unmarshal(req.reply.GetPayload(), answer) != nil {
		ps.failed(req)
	} else {
		ps.renewedAt.Store(req.sentAt)
		ps.failingSince = 0
		ps.changed = ps.changed || answer.GetLimiter() != ps.limiter
		ps.limiter = answer.GetLimiter()
		ps.distribute(req, answer.GetCounts())
	}
	for _, w := range req.wants {
		if lt := w.line.limited; lt.slot.Held() {
			lt.releaseSlot(ps.pool)
		}
	}
	if ps.changed {
		ps.askSoon()
	}
}

// distribute passes new permits to their lines, with slots. The next request returns the permits that get none.
func (ps *Permits) distribute(req *permitRequest, counts []uint32) {
	for i, w := range req.wants[:min(len(req.wants), len(counts))] {
		lt := w.line.limited
		for range counts[i] {
			ps.changed = true
			if w.line.waiting.closed {
				break
			}
			slot := lt.slot
			if slot.Held() {
				lt.slot = nil
			} else {
				slot = ps.pool.Reserve(lt.method, lt.rowBytes, nil)
			}
			if slot != nil {
				slot.permit = &permit{owner: ps, task: lt, key: w.key, expiresAt: req.sentAt + int64(permitTime)}
				ps.slots = append(ps.slots, slot)
				w.line.grant(slot)
			}
		}
	}
}

// failed schedules the next request after a failure, and logs failures that last.
func (ps *Permits) failed(req *permitRequest) {
	cfg := &ps.node.Cfg
	now := cfg.Steady()
	ps.changed, ps.pausedUntil = true, now+int64(errorPause)
	ps.failingSince = cmp.Or(ps.failingSince, req.sentAt)
	if cfg.Logger == nil || len(req.wants) == 0 || now-ps.failingSince < int64(leaseTime) || now < ps.nextLogAt {
		return
	}
	ps.nextLogAt = now + int64(logInterval)
	reason := req.reply.GetMessage()
	if req.reply.GetCode() == messages.Code_CODE_INVALID {
		reason = "it runs an earlier release; upgrade its node"
	}
	cfg.Logger.Warn("tasks with limits cannot start: the master of partition 0 grants no permits", "reason", reason)
}

// lapsed reports whether an attempt must end, because the limiter is about to give its permit to another one.
func (r *run) lapsed(now int64) bool {
	if r.slot.permit == nil || r.endedAt != 0 || now-r.slot.permit.owner.renewedAt.Load() < int64(leaseTime) {
		return false
	}
	limits := r.slot.queue.method.Limits
	return limits.All.Concurrency > 0 || limits.ByKey.Concurrency > 0
}
