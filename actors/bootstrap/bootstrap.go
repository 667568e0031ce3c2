package bootstrap

import (
	"cmp"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// yieldRetries is how many retry intervals a proposer waits after withdrawing its plan. That
// gives the competing proposer time to repeat its offers.
const yieldRetries = 5

// stuckTries is the number of unsuccessful attempts between two warnings: about ten seconds, far
// longer than a normal bootstrap.
const stuckTries = 20

// bootstrap is the actor. It has one of four states: it belongs to a cluster (clusterID
// is set), it holds its own plan (plan is set, proposer is self), it holds another node's
// plan, or none.
type bootstrap struct {
	cfg  Config
	ctx  actor.Context
	self string
	// shared survives a restart of the actor.
	shared      *shared
	incarnation uint64
	now         int64

	clusterID string
	plan      *messages.BootstrapPlan
	// writing is set while a change is being written; nothing else starts then.
	writing bool

	// seen holds the nodes that gossip reports alive, including this node.
	seen map[string]*MemberSeen
	// lowest lists the N lowest node IDs, unchanged since lowestSince.
	lowest      []string
	lowestSince int64

	// accepted holds the members known to hold this node's plan.
	accepted map[string]bool
	nextTry  int64
	// tries counts the offers or questions about the current plan.
	tries int
	// yieldUntil is when this node may propose again.
	yieldUntil int64
	// reported is the last logged event per node, to avoid repetitions.
	reported map[string]string
}

// shared is common to all incarnations of the actor.
type shared struct {
	// incarnations counts the actor's starts. The result of an earlier incarnation's write is ignored.
	incarnations uint64
	// pending counts the writes of all incarnations. The content of the disk is known
	// only when no write is pending.
	pending int
}

// Producer creates the actor.
func Producer(cfg Config) actor.Producer {
	cfg = cfg.withDefaults()
	common := &shared{}
	return func() actor.Actor {
		common.incarnations++
		return &bootstrap{
			cfg: cfg, self: cfg.Self.GetNodeId(), shared: common, incarnation: common.incarnations, writing: true,
			seen: map[string]*MemberSeen{}, accepted: map[string]bool{}, reported: map[string]string{},
		}
	}
}

// Receive implements actor.Actor.
func (b *bootstrap) Receive(ctx actor.Context) {
	b.ctx = ctx
	switch m := ctx.Message().(type) {
	case *actor.Started:
		b.load()
	case *call.Tick:
		b.onTick(m.Now)
	case *MemberSeen:
		b.onSeen(m)
	case *stored:
		b.onStored(m)
	case *messages.BootstrapOffer:
		b.onOffer(m.GetPlan())
	case *messages.BootstrapAnswer:
		b.onAnswer(m)
	case *messages.BootstrapAsk:
		b.onAsk(m)
	case *messages.BootstrapDone:
		b.onDone(m.GetPlan())
	case *messages.BootstrapRelease:
		b.onRelease(m)
	}
}

// load reads the stored state when no write is pending.
func (b *bootstrap) load() {
	if b.shared.pending > 0 {
		return
	}
	b.writing = false
	identity := b.cfg.Ports.Identity()
	b.clusterID = identity.GetClusterId()
	b.plan = identity.GetPlan()
	b.see(&MemberSeen{Member: b.cfg.Self, ClusterID: b.clusterID, Expect: b.cfg.Expect})
	if b.holdsOwnPlan() {
		b.accepted[b.self] = true
	}
}

// holdsOwnPlan reports whether the node holds its own plan, which has not been decided yet.
func (b *bootstrap) holdsOwnPlan() bool {
	return b.clusterID == "" && b.plan != nil && b.plan.GetProposer() == b.self
}

func (b *bootstrap) onSeen(m *MemberSeen) {
	if id := m.Member.GetNodeId(); id != "" && id != b.self {
		b.see(m)
	}
}

func (b *bootstrap) see(m *MemberSeen) {
	if m.Gone {
		delete(b.seen, m.Member.GetNodeId())
	} else {
		b.seen[m.Member.GetNodeId()] = m
	}
	lowest := b.lowestNodes()
	if !slices.Equal(lowest, b.lowest) {
		b.lowest, b.lowestSince = lowest, b.now
	}
	if b.clusterID == "" && b.cfg.Expect > 0 {
		b.report("", Event{Kind: Waiting, Count: len(lowest)})
	}
}

// lowestNodes returns the N lowest IDs, or fewer, of the nodes that wait for a cluster.
func (b *bootstrap) lowestNodes() []string {
	var ids []string
	for id, m := range b.seen {
		if m.ClusterID == "" && m.Expect > 0 {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids[:min(len(ids), int(b.cfg.Expect))]
}

// otherClusters returns the clusters that gossip reports.
func (b *bootstrap) otherClusters() []string {
	var clusters []string
	for _, m := range b.seen {
		if m.ClusterID != "" && m.Member.GetNodeId() != b.self {
			clusters = append(clusters, m.ClusterID)
		}
	}
	slices.Sort(clusters)
	return slices.Compact(clusters)
}

// onTick takes the next step in the current state.
func (b *bootstrap) onTick(now int64) {
	b.now = now
	if b.lowestSince == 0 {
		b.lowestSince = now
	}
	if b.clusterID != "" || b.writing {
		return
	}
	switch foreign := b.otherClusters(); {
	case b.holdsOwnPlan():
		b.pursuePlan(foreign)
	case b.plan != nil:
		b.askOutcome()
	case len(foreign) == 1:
		b.join(foreign[0])
	case len(foreign) > 1:
		b.report("", Event{Kind: Refused, Detail: "gossip found the clusters " + strings.Join(foreign, " and ") +
			"; set --join to nodes of only one of them"})
	default:
		b.propose()
	}
}

// propose creates a plan if this node has the lowest ID of N nodes that have been stable.
func (b *bootstrap) propose() {
	n := int(b.cfg.Expect)
	settled := n == 1 || b.now-b.lowestSince >= int64(b.cfg.Settle)
	if n == 0 || len(b.lowest) < n || b.lowest[0] != b.self || !settled || b.now < b.yieldUntil {
		return
	}
	members := make([]*messages.Member, 0, n)
	for _, id := range b.lowest {
		members = append(members, founder(b.seen[id].Member))
	}
	id := b.cfg.Ports.NewClusterID()
	newTable := ring.NewTable
	if b.cfg.SharedLogs && feature.SharedLogs.At(ring.CommonLevel(members)) {
		newTable = ring.NewSharedTable
	}
	plan := &messages.BootstrapPlan{
		ClusterId: id,
		Proposer:  b.self,
		Table:     newTable(id, members, b.cfg.Partitions, b.cfg.Replication),
		Time:      b.now,
	}
	// A new cluster has no data that an older program might have to read.
	if level := ring.CommonLevel(members); level > ring.FirstLevel {
		plan.Table.Upgrade = &messages.Upgrade{Finalized: level, FromStart: true}
	}
	b.report("", Event{Kind: Proposed, ClusterID: id, Count: n})
	b.accept(plan)
}

// founder is the entry of a member in the first table. Its store is not marked yet for
// feature levels above the first.
func founder(m *messages.Member) *messages.Member {
	m = proto.CloneOf(m)
	m.NewestLevel = ring.NewestLevel(m)
	m.Level = min(m.GetLevel(), ring.FirstLevel)
	return m
}

// pursuePlan repeats the offers of this node's plan, or withdraws it.
func (b *bootstrap) pursuePlan(foreign []string) {
	switch {
	case uint32(len(b.plan.GetTable().GetMembers())) != b.cfg.Expect:
		b.release("this node was restarted with --expect " + itoa(b.cfg.Expect))
	case len(foreign) > 0:
		b.release("gossip found cluster " + foreign[0])
	case b.complete():
		b.form(b.plan)
	case b.now >= b.nextTry:
		b.nextTry = b.now + int64(b.cfg.Retry)
		var missing []string
		for _, m := range b.plan.GetTable().GetMembers() {
			if !b.accepted[m.GetNodeId()] {
				missing = append(missing, cmp.Or(m.GetName(), m.GetNodeId()))
				b.send(m.GetNodeId(), &messages.BootstrapOffer{Plan: b.plan})
			}
		}
		b.countTry("replies of " + strings.Join(missing, ", ") + "; start them, and check that their peer addresses are reachable")
	}
}

// countTry counts an attempt, and regularly logs what the node is waiting for.
func (b *bootstrap) countTry(what string) {
	b.tries++
	if b.tries%stuckTries == 0 {
		b.cfg.Logger.Warn("bootstrap is waiting", "cluster", b.plan.GetClusterId(), "for", what)
	}
}

// complete reports whether every member is known to hold this node's plan.
func (b *bootstrap) complete() bool {
	for _, m := range b.plan.GetTable().GetMembers() {
		if !b.accepted[m.GetNodeId()] {
			return false
		}
	}
	return true
}

// askOutcome asks the plan's other members for its outcome. The proposer knows the outcome, and so does
// every member of its cluster.
func (b *bootstrap) askOutcome() {
	if b.now < b.nextTry {
		return
	}
	b.nextTry = b.now + int64(b.cfg.Retry)
	for _, m := range b.plan.GetTable().GetMembers() {
		if m.GetNodeId() != b.self {
			b.send(m.GetNodeId(), &messages.BootstrapAsk{
				NodeId: b.self, Plan: b.plan.GetClusterId(), Proposer: b.plan.GetProposer(),
			})
		}
	}
	b.countTry("the decision of node " + b.plan.GetProposer() +
		"; start that node. If its data is lost for good, delete this node's data directory, which is still empty")
}

func (b *bootstrap) send(node string, m any) {
	b.ctx.Send(actor.NewPID(node, Name), m)
}

// memberOf reports whether a plan has the node as a member.
func memberOf(plan *messages.BootstrapPlan, node string) bool {
	return ring.MemberByID(plan.GetTable(), node) != nil
}
