// Package status combines the state of a node's parts into its status, with alerts for operators.
//
// A status is one node's view. The engine's part is read in one pass of the loop, and the other
// parts just after it, so they may differ by a moment. Reading a status asks no other node.
package status

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/internal/crashfile"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/memory"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Config holds the parts of a node that a status describes.
type Config struct {
	// ActivityAlerts reports failing turns and slow calls.
	ActivityAlerts func() []apitypes.Alert
	// AddressAlerts reports why peers may not reach the node.
	AddressAlerts func() []apitypes.Alert
	// StopAlerts reports that the node with this name waits to stop.
	StopAlerts    func(name string) []apitypes.Alert
	Log, AuditLog Log

	Self    *messages.Member
	Started time.Time
	// Interrupted means that the previous process ended without beginning to stop.
	Interrupted bool
	// Rebalance, ReplaceAfter and AwaitRestore are the node's settings.
	AwaitRestore bool
	Rebalance    string
	ReplaceAfter time.Duration

	Engine        *node.Node
	Stats         *Stats
	Store         *storage.Store
	Gossip        *gossip.Gossip
	OtherClusters *OtherClusters
	Certificates  Certificates
	Workers       func() apitypes.WorkersStatus
	Memory        *memory.Governor
	// Crashes are those of the node's earlier processes. Suspects names the work that may have caused them.
	Crashes  []crashfile.Crash
	Suspects func() []string
	// NodesWith returns the members that serve a kind.
	NodesWith      func(kind string) []string
	DeliveryAlerts func() []apitypes.Alert
	// Backups sums up the scheduled backups, if this node writes them.
	Backups func() (*apitypes.BackupStatus, []apitypes.Alert)
	// RetiredStores returns the paths of data that was set aside, and those with writes that the cluster may lack. It reads the disk.
	RetiredStores func() (all, diverged []string)
	// Get requests JSON from another member.
	Get func(ctx context.Context, address, path string, into any) error
	// Failure returns the error that stopped the node, or nil.
	Failure func() error
}

// Certificates describes a node's certificates and their problems.
type Certificates interface {
	Status(now time.Time) []apitypes.CertificateStatus
	Alerts(now time.Time) []apitypes.Alert
}

// A Reader reads the status of one node. It is safe for concurrent use, except for Tick.
type Reader struct {
	cfg Config
	// ready is closed when the node can serve for the first time.
	ready     chan struct{}
	readyOnce sync.Once
	// nextSample is when Tick samples the loads next.
	nextSample time.Time
	checks     checkPacer
	probe      servingProbe
}

// New returns the reader of a node's status.
func New(cfg Config) *Reader { return &Reader{cfg: cfg, ready: make(chan struct{})} }

// Ready is closed when the node can serve for the first time.
func (r *Reader) Ready() <-chan struct{} { return r.ready }

// Tick samples the loads if that is due, and checks whether the node has become ready.
func (r *Reader) Tick(now time.Time) {
	if !now.Before(r.nextSample) {
		r.nextSample = now.Add(loadWindow)
		r.cfg.Engine.Replicas(func(reports []*messages.ReplicaReport) { r.cfg.Stats.sample(reports, time.Now()) })
	}
	// Each check asks the ring owner. When many nodes start together, checks at every tick would leave it no time to admit them.
	if r.wasReady() || !r.checks.begin(now, protocol.Pause(len(r.cfg.Gossip.Members()))) {
		return
	}
	r.cfg.Engine.Status(func(s *node.Status) {
		began := time.Now()
		if len(r.combine(s).Unready()) == 0 {
			r.readyOnce.Do(func() { close(r.ready) })
		}
		r.checks.end(time.Since(began))
	})
}

func (r *Reader) wasReady() bool {
	select {
	case <-r.ready:
		return true
	default:
		return false
	}
}

// Status returns the node's status. It waits for the engine until the context ends, and briefly for
// transfers of masterships.
func (r *Reader) Status(ctx context.Context) (*apitypes.Status, error) {
	if r.cfg.Failure() != nil { // the engine no longer answers
		return r.combine(&node.Status{}), nil
	}
	return afterTransfers(ctx, r.cfg.Engine.Route, r.now)
}

// now returns the status at this moment.
func (r *Reader) now(ctx context.Context) (*apitypes.Status, error) {
	s, err := r.OfEngine(ctx)
	if err != nil {
		return nil, err
	}
	tasks, err := r.tasksOfEngine(ctx, apitypes.TaskQuery{})
	if err != nil {
		return nil, err
	}
	status := r.combine(s)
	for _, c := range tasks.Counts {
		status.Tasks.Add(statesOf(c))
	}
	status.Alerts = append(status.Alerts, taskAlerts(tasks, status.Name)...)
	status.Alerts = append(status.Alerts, conflictAlerts(status, s.Conflicts)...)
	retired, diverged := r.cfg.RetiredStores()
	status.RetiredStores = retired
	status.Alerts = append(status.Alerts, setAsideAlerts(status.Name, diverged)...)
	status.Reasons = status.Unready()
	status.Serving = r.serving(status)
	status.Cluster = operator.Judge(status)
	return status, nil
}

// OfEngine returns the status of the engine alone.
func (r *Reader) OfEngine(ctx context.Context) (*node.Status, error) {
	return await(ctx, r.cfg.Self, r.cfg.Engine.Status)
}

// await sends a request to the engine of a node, and waits for the answer until the context ends.
func await[T any](ctx context.Context, self *messages.Member, ask func(answer func(*T))) (*T, error) {
	got := make(chan *T, 1)
	ask(func(answer *T) { got <- answer })
	select {
	case answer := <-got:
		return answer, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("node %s: %w", self.GetName(), ctx.Err())
	}
}

// combine adds the other parts of the node to the engine's status.
func (r *Reader) combine(s *node.Status) *apitypes.Status {
	table := r.cfg.Engine.Table()
	status := &apitypes.Status{
		Name: r.cfg.Self.GetName(), NodeID: r.cfg.Self.GetNodeId(), Version: r.cfg.Self.GetVersion(), Started: r.cfg.Started,
		Release: r.cfg.Self.GetRelease(), ClusterID: s.ClusterID, Draining: s.Draining, Waiting: s.Waiting,
		Epoch: table.GetEpoch(), PartitionCount: int(table.GetPartitionCount()), ReplicationFactor: int(table.GetReplicationFactor()),
		Level: table.GetLevel(), Rebalance: r.cfg.Rebalance, ReplaceAfterMillis: r.cfg.ReplaceAfter.Milliseconds(),
		Coordinators: s.Coordinators, Supervised: r.cfg.Stats.Failures(),
		Former: []apitypes.FormerStatus{}, Approved: apitypes.ApprovedOf(table),
		Handlers: r.handlers(), Workers: r.cfg.Workers(), MissingReplicas: s.Missing,
		Lacks: s.Lacks, Health: apitypes.HealthOf(s.Health, table),
	}
	if status.Lacks == "" && r.awaitsLevel(s, table) {
		status.Lacks = "the nodes are preparing their stores"
	}
	for _, f := range table.GetFormer() {
		status.Former = append(status.Former,
			apitypes.FormerStatus{Name: f.GetName(), NodeID: f.GetNodeId(), Since: protocol.TimeOf(f.GetSince()), Reason: f.GetReason()})
	}
	status.Certificates = r.cfg.Certificates.Status(time.Now())
	status.Alerts = append(status.Alerts, r.cfg.Certificates.Alerts(time.Now())...)
	status.Alerts = append(status.Alerts, r.diskAlerts(s.BlockingDisks)...)
	status.Memory = r.Memory()
	status.Damage = apitypes.DamageOf(s.Damage)
	status.Alerts = append(status.Alerts, memoryAlerts(r.cfg.Self.GetName(), status.Memory, r.cfg.Memory.Exhausted())...)
	status.Alerts = append(status.Alerts, engineAlerts(r.cfg.Self.GetName(), status.Supervised)...)
	status.Alerts = append(status.Alerts, crashAlerts(r.cfg.Self.GetName(), r.cfg.Crashes, r.cfg.Suspects, time.Now())...)
	unreached := r.cfg.Gossip.Problems()
	status.JoinProblems = joinProblems(r.cfg.Gossip.Members(), unreached)
	status.Alerts = append(status.Alerts, gossipKeyAlerts(unreached, s.Reachable, table)...)
	if err := r.cfg.Failure(); err != nil {
		status.Failure = err.Error()
	}
	status.Partitions = r.partitions(s, table)
	status.Locked = lockedActors(s)
	status.Contended = contendedActors(s)
	status.Transactions = transactionCounts(s)
	status.OpenStates = apitypes.OpenStates(table, status.Partitions)
	status.Alerts = append(status.Alerts, r.restoreAlerts(table)...)
	status.Alerts = append(status.Alerts, r.cfg.DeliveryAlerts()...)
	status.Alerts = append(status.Alerts, r.cfg.ActivityAlerts()...)
	status.Alerts = append(status.Alerts, r.cfg.AddressAlerts()...)
	status.Alerts = append(status.Alerts, r.cfg.StopAlerts(status.Name)...)
	status.Alerts = append(status.Alerts, logAlerts(status.Name, "log", r.cfg.Log)...)
	status.Alerts = append(status.Alerts, logAlerts(status.Name, "audit log", r.cfg.AuditLog)...)
	backup, backupAlerts := r.cfg.Backups()
	status.Backup = backup
	status.Alerts = append(status.Alerts, backupAlerts...)
	status.Members = r.memberList(s, table, status.Partitions)
	status.Joining = apitypes.JoiningOf(s.Health.GetJoining(), status.Members, table, time.Now())
	status.LostPartitions = ring.Lost(table)
	status.LeftoverKinds = r.leftoverKinds(s)
	status.Alerts = slices.Concat(status.Alerts, lostAlerts(status.LostPartitions), leftoverAlerts(status.LeftoverKinds),
		refusedAlerts(r.cfg.Gossip.Members(), s.Reachable, table, time.Now()), r.cfg.OtherClusters.alerts(s.ClusterID, time.Now()))
	return status
}

// awaitsLevel reports whether a new node waits for the cluster to reach its feature level.
// Until then, calls that use schedules, indexes or replies to sends fail. It does not wait for
// members that are down.
func (r *Reader) awaitsLevel(s *node.Status, table *messages.Table) bool {
	if r.wasReady() {
		return false
	}
	down := func(m *messages.Member) bool {
		return m.GetNodeId() != r.cfg.Self.GetNodeId() && !slices.Contains(s.Reachable, m.GetNodeId())
	}
	return !ring.Allows(table, ring.LevelNeeded(table)) &&
		!slices.ContainsFunc(table.GetMembers(), down) && r.cfg.Store.Identity().GetBoot() == 1
}

// handlers returns the measured times of this node's methods, the slowest first.
func (r *Reader) handlers() []apitypes.HandlerStatus {
	var list []apitypes.HandlerStatus
	r.cfg.Engine.HandlerTimes(func(kind, method string, turns int64, total time.Duration) {
		if !actors.ReservedKind(kind) {
			list = append(list,
				apitypes.HandlerStatus{Kind: kind, Method: method, Turns: turns, MeanMillis: total.Seconds() * 1000 / float64(turns)})
		}
	})
	slices.SortStableFunc(list, func(a, b apitypes.HandlerStatus) int {
		return cmp.Or(cmp.Compare(b.MeanMillis, a.MeanMillis), cmp.Compare(a.Kind+"/"+a.Method, b.Kind+"/"+b.Method))
	})
	return list
}
