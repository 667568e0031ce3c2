package overview

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// Config configures a Feed.
type Config struct {
	// Status returns this node's own view of the cluster.
	Status func(ctx context.Context) (*apitypes.Status, error)
	// Usage returns the fsync times and the memory of this node.
	Usage func() (fsync apitypes.Histogram, memoryBytes uint64)
	// Calls returns the calls of clients at this node.
	Calls func() []apitypes.CallStats
	// Tasks returns the attempts of tasks that ended at this node; it may be nil.
	Tasks func() []apitypes.CallStats
	// Turns returns the turns that ended at this node; it may be nil.
	Turns func() []apitypes.CallStats
	// Lists returns the whole lists and the questions of Go clients' lists at this node; it may be nil.
	Lists func() (lists, questions []apitypes.CallStats)
	// Sockets counts the open WebSockets of this node and their memberships; it may be nil.
	Sockets func() (open, memberships int)
	// Masterships returns the changes of masters that this node saw, oldest first. Nil: a failover gets the
	// time of the update that noticed it.
	Masterships func() []apitypes.MastershipChange
	// Events calls emit for all ring events after a position until the context ends.
	Events func(ctx context.Context, from string, emit func(e apitypes.RingEventView, more bool)) error
	// Timeline returns the other events of the history. Revision changes when this node records one.
	Timeline func(ctx context.Context, q apitypes.TimelineQuery) (events []apitypes.TimelineEvent, missing []string)
	Revision func() uint64
	// LastLoss returns the peer to which this node most recently lost its link.
	LastLoss func() (node string, at time.Time)
	// Others carries requests to other nodes.
	Others api.Peers
	// Own decodes the JSON at a path of this node's API. Nil: the state lacks what only the ring owner knows.
	Own func(ctx context.Context, path string, into any) error
	// Chaos means that faults can be injected into this node.
	Chaos  bool
	Logger *slog.Logger
}

const (
	// period is the time between two updates without a change of the cluster, gapMin the
	// least time between any two.
	period = time.Second
	gapMin = 100 * time.Millisecond
	// costShare limits the share of time that updates take: each is followed by a pause of so
	// many times its duration, but at most half a period.
	costShare = 20
	// backlog is how many messages a viewer may be behind, resumable how many are kept for
	// viewers that reconnect.
	backlog   = 64
	resumable = backlog / 2
	// lingerTime is how long the feed runs without viewers.
	lingerTime = 10 * time.Second
	// eventsMax limits the history in a snapshot.
	eventsMax = 50
)

// Feed computes the live data of the dashboard. It implements [api.Dashboard]. Its methods
// may be called from any goroutine.
type Feed struct {
	cfg Config
	// id distinguishes the sequence numbers of this process from the numbers of other processes.
	id string
	// changed requests an update, recorded a new history.
	changed, recorded chan struct{}
	life              context.Context //nolint:containedctx // the life of the feed, not of a request
	end               context.CancelFunc
	ending            sync.WaitGroup
	// collector is used by the goroutine of run.
	collector collector

	mu      sync.Mutex
	viewers map[*viewer]struct{}
	running bool
	// emptySince is when the last viewer left.
	emptySince time.Time
	// broken is when the links to other nodes broke, by node ID.
	broken map[string]time.Time
	// seq is the number of the newest message. It continues after a time without viewers.
	seq uint64
	// current is the newest state, encoded the same for new viewers, and recent are the newest
	// messages.
	current *Snapshot
	recent  []message
	encoded []byte
	loads   loads
	// ringEvents are those that a viewer may see. history includes them.
	ringEvents []apitypes.TimelineEvent
	history    *History
}

// message is one encoded event of the stream.
type message struct {
	seq  uint64
	data []byte
}

// viewer is one open stream. fresh means that it has received a snapshot, or its equivalent.
type viewer struct {
	messages chan []byte
	fresh    bool
}

// New returns a feed; Close ends it.
func New(cfg Config) *Feed {
	f := &Feed{cfg: cfg, id: rand.Text()[:8], viewers: map[*viewer]struct{}{}, broken: map[string]time.Time{}}
	f.changed = make(chan struct{}, 1)
	f.recorded = make(chan struct{}, 1)
	f.life, f.end = context.WithCancel(context.Background())
	f.collector.init(f.life, &f.cfg)
	return f
}

// Close disconnects all viewers.
func (f *Feed) Close() {
	f.mu.Lock()
	f.end()
	for v := range f.viewers {
		f.drop(v)
	}
	f.mu.Unlock()
	f.ending.Wait()
	f.collector.asking.Wait()
}

// Changed reports a change of the cluster, such as a new master. It is cheap
// and does not block.
func (f *Feed) Changed() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.running {
		sched.Notify(f.changed)
	}
}

// LinkChanged reports that this node has a link to another one, or lost it.
func (f *Feed) LinkChanged(nodeID string, up bool) {
	f.mu.Lock()
	if _, known := f.broken[nodeID]; up {
		delete(f.broken, nodeID)
	} else if !known {
		f.broken[nodeID] = time.Now()
	}
	f.mu.Unlock()
	f.Changed()
}

// Watch implements [api.Dashboard].
func (f *Feed) Watch(lastEventID string) (messages <-chan []byte, stop func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	v := &viewer{messages: make(chan []byte, backlog)}
	if f.life.Err() != nil {
		close(v.messages)
		return v.messages, func() {}
	}
	f.viewers[v] = struct{}{}
	if !f.running {
		f.running = true
		f.ending.Go(f.run)
	} else {
		f.welcome(v, lastEventID)
	}
	return v.messages, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.drop(v)
	}
}

// welcome sends a viewer what it missed, or a snapshot.
func (f *Feed) welcome(v *viewer, lastEventID string) {
	id, text, _ := strings.Cut(lastEventID, "-")
	last, err := strconv.ParseUint(text, 10, 64)
	if err == nil && id == f.id && len(f.recent) > 0 && last+1 >= f.recent[0].seq && last <= f.seq {
		for _, m := range f.recent[last+1-f.recent[0].seq:] {
			v.messages <- m.data
		}
		v.fresh = true
		return
	}
	if f.current != nil {
		v.messages <- f.encodedSnapshot()
		v.fresh = true
	} // else the first update has it
}

// drop ends a viewer's stream.
func (f *Feed) drop(v *viewer) {
	if _, open := f.viewers[v]; !open {
		return
	}
	delete(f.viewers, v)
	close(v.messages)
	if len(f.viewers) == 0 {
		f.emptySince = time.Now()
	}
}

// run updates the snapshot until the feed has had no viewers for a while.
func (f *Feed) run() {
	for f.begin() {
		f.follow()
	}
}

// begin forgets the old state. It returns false if there are no viewers.
func (f *Feed) begin() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.current, f.recent, f.encoded = nil, nil, nil
	f.ringEvents, f.history = nil, nil
	for v := range f.viewers {
		v.fresh = false
	}
	f.running = len(f.viewers) > 0 && f.life.Err() == nil
	return f.running
}

// follow updates the snapshot until the feed has had no viewers for a while.
func (f *Feed) follow() {
	ctx, cancel := context.WithCancel(f.life)
	var following sync.WaitGroup
	defer following.Wait()
	defer cancel()
	following.Go(func() { f.followRingEvents(ctx) })
	following.Go(func() { f.followHistory(ctx) })
	if f.cfg.Own != nil {
		following.Go(func() { f.collector.owner.follow(ctx, f.cfg.Own) })
	}
	for !f.abandoned() {
		began := time.Now()
		f.update(ctx, began)
		took := time.Since(began) - f.collector.waited
		gap := max(gapMin, min(costShare*took, period/2))
		if sched.Sleep(ctx, gap) != nil || sched.SleepOr(ctx, period-time.Since(began), f.changed) != nil {
			return
		}
	}
}

// abandoned reports whether the feed has had no viewers for a while.
func (f *Feed) abandoned() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.viewers) == 0 && time.Since(f.emptySince) >= lingerTime
}

// update computes the next state and sends it, to viewers that have the previous one only
// what changed.
func (f *Feed) update(ctx context.Context, now time.Time) {
	f.mu.Lock()
	broken := maps.Clone(f.broken)
	f.mu.Unlock()
	revisions := f.collector.revisions
	next, err := f.collector.collect(ctx, now, broken)
	if err != nil {
		if ctx.Err() == nil {
			f.cfg.Logger.Debug("dashboard not updated", "error", err)
		}
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if !maps.Equal(revisions, f.collector.revisions) {
		sched.Notify(f.recorded)
	}
	next.History = f.history
	f.seq++
	next.Seq = f.seq
	if next.Load != nil {
		f.loads.add(*next.Load)
	}
	if f.current != nil {
		delta := message{f.seq, Message(f.id, f.current, next)}
		f.recent = append(f.recent[max(0, len(f.recent)+1-resumable):], delta)
	}
	f.current, f.encoded = next, nil
	for v := range f.viewers {
		switch {
		case len(v.messages) == backlog:
			f.drop(v) // it reads too slowly
		case v.fresh:
			v.messages <- f.recent[len(f.recent)-1].data
		default:
			v.messages <- f.encodedSnapshot()
			v.fresh = true
		}
	}
}

// encodedSnapshot returns the newest state for a new viewer.
func (f *Feed) encodedSnapshot() []byte {
	if f.encoded == nil {
		p := *f.current
		p.LoadHistory = f.loads.all()
		f.encoded = Message(f.id, nil, &p)
	}
	return f.encoded
}

// Message returns the event of the stream that leads from one state of the cluster to the next.
// Without a previous state, the event is a snapshot. stream distinguishes the sequence numbers
// from the numbers of other streams.
func Message(stream string, before, next *Snapshot) []byte {
	event, data := "snapshot", next
	if before != nil {
		event = "delta"
		data = before.deltaTo(next)
	}
	text, err := apitypes.JSONText(data)
	if err != nil {
		panic(fmt.Sprintf("the dashboard's data has no JSON form: %v", err))
	}
	return fmt.Appendf(nil, "id: %s-%d\nevent: %s\ndata: %s\n\n", stream, next.Seq, event, text)
}

// Health returns the current health; nil if the context ends first. The feed keeps running for
// a while, so a stream that follows begins immediately.
func (f *Feed) Health(ctx context.Context) *Health {
	messages, stop := f.Watch("")
	defer stop()
	select {
	case <-messages:
	case <-ctx.Done():
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.current == nil {
		return nil
	}
	return f.current.Health
}

// Report implements [api.Dashboard].
func (f *Feed) Report(ctx context.Context) (*apitypes.NodeReport, error) {
	status, err := f.cfg.Status(ctx)
	if err != nil {
		return nil, err
	}
	return f.cfg.report(ownPart(status)), nil
}

func (cfg *Config) report(status *apitypes.Status) *apitypes.NodeReport {
	r := &apitypes.NodeReport{Status: status, Calls: cfg.Calls(), Revision: cfg.Revision()}
	r.Fsync, r.MemoryBytes = cfg.Usage()
	if cfg.Tasks != nil {
		r.Tasks = cfg.Tasks()
	}
	if cfg.Turns != nil {
		r.Turns = cfg.Turns()
	}
	if cfg.Lists != nil {
		r.Lists, r.ListQuestions = cfg.Lists()
	}
	if cfg.Sockets != nil {
		r.Sockets, r.Memberships = cfg.Sockets()
	}
	return r
}

// ownPart reduces a node's status to what other nodes do not know.
func ownPart(s *apitypes.Status) *apitypes.Status {
	own := *s
	own.Health, own.Cluster, own.Former = nil, nil, nil
	own.Approved, own.OpenStates = nil, nil
	own.Partitions = slices.DeleteFunc(slices.Clone(s.Partitions), func(p apitypes.PartitionStatus) bool {
		return p.Role == apitypes.RoleNone
	})
	own.Members = nil
	for i := range s.Members {
		own.Members = append(own.Members,
			apitypes.MemberStatus{Name: s.Members[i].Name, NodeID: s.Members[i].NodeID, Linked: s.Members[i].Linked})
	}
	return &own
}
