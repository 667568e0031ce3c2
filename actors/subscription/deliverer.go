package subscription

import (
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Environment is the node on which a [Deliverer] runs. Its methods do not block. Each runs its
// callback later, once, and never concurrently with another callback or a method of the Deliverer.
type Environment interface {
	// Route identifies the node and its cluster.
	Route() *messages.Route
	// Submit runs a call on the master of its partition.
	Submit(c *messages.Call, done func(*messages.Reply))
	// Post makes one attempt to deliver an event or a batch of changes, within a time limit.
	Post(s *messages.Subscription, e *messages.OutboundEvent, done func(error))
	After(d time.Duration, f func())
	// Steady returns a monotonic time.
	Steady() time.Duration
}

// tableSource is an Environment that provides the ring's table, in which an operator can pause all
// subscriptions.
type tableSource interface{ Table() *messages.Table }

const (
	// resumeCheck is how often a worker checks whether that pause has ended.
	resumeCheck = 250 * time.Millisecond
	// callTimeout limits a call to the cluster. It leaves time for an election.
	callTimeout = 10 * time.Second
	// callRetry is the delay after a failed call to the cluster.
	callRetry = time.Second
	// readBytes limits the new events that the rounds of all partitions hold for a subscription.
	readBytes = 16 << 20
)

// Deliverer delivers the events of the partitions that its node masters. It is not safe for
// concurrent use.
type Deliverer struct {
	env     Environment
	logger  *slog.Logger
	faults  fault.Points
	workers map[string]*worker
	// throttles are shared by the workers of a subscription.
	throttles map[endpoint]*throttle
}

// NewDeliverer returns a Deliverer that is idle until Wake. faults is nil in production.
func NewDeliverer(env Environment, logger *slog.Logger, faults fault.Points) *Deliverer {
	return &Deliverer{env: env, logger: logger, faults: faults, workers: map[string]*worker{}, throttles: map[endpoint]*throttle{}}
}

// Wake reports that a cursor has changed, or that this node has become its master.
func (d *Deliverer) Wake(key string) {
	if key == CatalogKey {
		return
	}
	w := d.workers[key]
	if w == nil {
		w = &worker{Deliverer: d, key: key, partition: ring.CursorPartition(key), overdue: map[string]*overduePost{}}
		d.workers[key] = w
	}
	if w.round != nil {
		w.round.interrupt()
		return
	}
	w.feed.endpoint.term = 0 // it may be another endpoint now
	if !w.feed.busy {
		w.load()
	}
}

// Cursors visits the cursors that this node delivers for, in no particular order.
func (d *Deliverer) Cursors(visit func(*messages.SubscriptionCursor)) {
	for _, w := range d.workers {
		if w.cursor != nil {
			visit(w.cursor)
		}
	}
}

// allPaused reports whether an operator has paused all subscriptions.
func (d *Deliverer) allPaused() bool {
	env, ok := d.env.(tableSource)
	return ok && protocol.IsPaused(env.Table(), protocol.PauseSubscriptions)
}

func (d *Deliverer) allows(f feature.Feature) bool {
	env, ok := d.env.(tableSource)
	return ok && f.InUse(env.Table())
}

// worker runs the rounds of one cursor, until it is deleted or has another master.
type worker struct {
	*Deliverer
	key       string
	partition uint64
	cursor    *messages.SubscriptionCursor
	// round is the current round, from its start until its commit is done.
	round *round
	// overdue holds the overdue post of each actor, until its result is recorded.
	overdue map[string]*overduePost
	// loads counts the calls of load. Each cancels what the worker was waiting for.
	loads uint64
	// overloaded makes the next read return immediately: the partition may have no free watch.
	overloaded bool
	feed       feedWorker
	// term is that of the master which answered the newest call.
	term uint64
}

// reload loads the cursor again, unless a running round will do so or the worker has ended.
func (w *worker) reload() {
	if w.round == nil && w.workers[w.key] == w {
		w.load()
	}
}

func (w *worker) load() {
	w.loads++
	w.round, w.feed.busy, w.feed.large = nil, false, false
	ask, due := &messages.LoadDueEvents{}, &messages.DueEvents{}
	for _, key := range slices.Sorted(maps.Keys(w.overdue)) {
		if w.posting(key) {
			ask.Busy = append(ask.Busy, key)
		}
	}
	payload, _ := proto.Marshal(ask) // keys are valid UTF-8
	w.call(&messages.Call{Kind: kind, Key: w.key, Method: loadDue.Name(), Payload: payload, Query: true}, due, func() {
		w.cursor = due.GetCursor()
		switch {
		case w.cursor == nil:
			delete(w.workers, w.key)
		case w.removalDue():
			w.removeDelivered()
		case w.cursor.GetSubscription().GetClusterId() != w.env.Route().GetClusterId():
			w.after(idleWait, w.load) // paused
		case w.allPaused():
			w.awaitResume(idleWait)
		case w.cursor.GetSubscription().GetChanges():
			w.readChanges(time.Duration(due.GetWait()))
		case !Full(w.cursor):
			w.read(due)
		case len(due.GetEvents()) > 0:
			w.startRound(due, &messages.EventList{Next: w.cursor.GetAfter()})
		default:
			w.after(time.Duration(due.GetWait())+time.Millisecond, w.load)
		}
	})
}

// awaitResume loads the cursor when subscriptions are resumed. It also does so after some time, to
// notice another master.
func (w *worker) awaitResume(left time.Duration) {
	if left <= 0 || !w.allPaused() {
		w.load()
		return
	}
	w.after(resumeCheck, func() { w.awaitResume(left - resumeCheck) })
}

// read waits for new events until a queue is due.
func (w *worker) read(due *messages.DueEvents) {
	watch := &messages.WatchEvents{
		Kind: w.cursor.GetSubscription().GetKind(), After: w.cursor.GetAfter(), CountPassed: true,
		WaitMs:   uint32((time.Duration(due.GetWait()) + time.Millisecond - 1).Milliseconds()),
		MaxBytes: readBytes / max(w.env.Route().GetPartitionCount(), 1),
	}
	if w.overloaded {
		watch.WaitMs, w.overloaded = 0, false
	}
	list := &messages.EventList{}
	w.call(&messages.Call{Partition: w.partition, Question: &messages.Question{Question: &messages.Question_Watch{Watch: watch}}},
		list, func() {
			// The cursor moves past events of other kinds, too: their expiry would look like a gap.
			if w.allPaused() || (len(due.GetEvents())+len(list.GetEvents()) == 0 && list.GetPassed() == 0 && !list.GetGap()) {
				w.load()
				return
			}
			w.startRound(due, list)
		})
}

// commit stores the result of a round, and starts the next one.
func (w *worker) commit(result *messages.DeliveryRound) {
	giveUp := func(err error) {
		w.logger.Error("cannot store the progress of a subscription; its events will be delivered again", "cursor", w.key, "error", err)
		w.after(idleWait, w.load)
	}
	payload, err := proto.Marshal(result)
	if err != nil {
		giveUp(err)
		return
	}
	c := &messages.Call{Kind: kind, Key: w.key, Method: commitRound.Name(), Payload: payload, TimeoutMs: uint32(callTimeout.Milliseconds())}
	w.env.Submit(c, func(r *messages.Reply) {
		switch r.GetCode() {
		case messages.Code_CODE_OK:
			w.feed.claimed = w.term
			w.load()
		case messages.Code_CODE_REJECTED:
			w.load()
		case messages.Code_CODE_FAILED, messages.Code_CODE_INVALID:
			giveUp(actors.FromReply(r))
		default:
			w.after(callRetry, func() { w.commit(result) })
		}
	})
}

// pauseGone pauses a subscription whose endpoint wants no more events. If the call fails, the
// event's next attempt repeats it.
func (w *worker) pauseGone(s *messages.Subscription) {
	// Its strings are valid UTF-8: they were decoded.
	payload, _ := proto.Marshal(&messages.UpdateSubscription{Name: s.GetName(), ClusterId: new(""), GoneUrl: s.GetUrl()})
	c := &messages.Call{Kind: kind, Key: CatalogKey, Method: Update.Name(), Payload: payload, TimeoutMs: uint32(callTimeout.Milliseconds())}
	w.env.Submit(c, func(r *messages.Reply) {
		if r.GetCode() == messages.Code_CODE_OK {
			w.logger.Warn("endpoint answered 410 Gone; pausing the subscription", "subscription", s.GetName())
		}
	})
}

// call reads from the partition, and continues with next if this node is still its master.
func (w *worker) call(c *messages.Call, answer proto.Message, next func()) {
	loads := w.loads
	c.TimeoutMs = uint32((callTimeout + protocol.QuestionWait(c.GetQuestion())).Milliseconds())
	w.env.Submit(c, func(r *messages.Reply) {
		switch {
		case w.loads != loads:
		case r.GetCode() == messages.Code_CODE_FAILED && c.GetQuestion().GetChanges() != nil:
			w.failBatch(nil, errors.New(r.GetMessage()))
		case r.GetCode() != messages.Code_CODE_OK || proto.Unmarshal(r.GetPayload(), answer) != nil:
			w.overloaded = r.GetCode() == messages.Code_CODE_OVERLOADED
			w.after(callRetry, w.load)
		case r.GetMasterNode() != w.env.Route().GetNodeId():
			delete(w.workers, w.key)
		default:
			w.term = r.GetTerm()
			next()
		}
	})
}

func (w *worker) after(d time.Duration, next func()) {
	loads := w.loads
	w.env.After(d, func() {
		if w.loads == loads {
			next()
		}
	})
}
