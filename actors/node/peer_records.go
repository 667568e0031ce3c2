package node

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// peerRecords remembers the newest boot and synced write of each other member, to detect one that
// returns with an outdated disk.
type peerRecords struct {
	// mu guards byNode and changed: frames arrive on any goroutine.
	mu     sync.Mutex
	byNode map[string]*peerRecord
	// changed is set while the records are newer than their row on disk.
	changed bool

	// view is for the root, and shared and gateway are for frames.
	view    *view
	shared  *sharedView
	gateway *gateway
	store   rows.Store
	sender  *actor.RootContext
	logger  *slog.Logger
	faults  fault.Points
}

// peerRecord is this node's record of one member.
type peerRecord struct {
	// boot and processID are the values in the member's newest frame.
	boot, processID uint64
	// synced is the number of its newest synced write. before is the newest number that its
	// earlier processes reported.
	synced, before uint64
	// beforeBoot is the boot that reported before.
	beforeBoot uint64
	// conflict is set once the member has reported that it has another history.
	conflict bool
	// warned is the tick of the last warning to the member that its data is outdated.
	warned uint64
}

// peerRecordsKey is the row with the records of the other members.
func peerRecordsKey() []byte { return []byte{0x01, 'm'} }

// load reads the records from disk.
func (p *peerRecords) load() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	value, found, err := p.store.Get(peerRecordsKey())
	if err != nil || !found {
		return err
	}
	row := &messages.Acquaintances{}
	if err := proto.Unmarshal(value, row); err != nil {
		return fmt.Errorf("cannot decode the peer records: %w; %s", err, rows.DamageAdvice)
	}
	for _, a := range row.GetMembers() {
		p.byNode[a.GetNodeId()] = &peerRecord{
			boot: a.GetBoot(), processID: a.GetLife(), synced: a.GetSynced(),
			before: a.GetBefore(), beforeBoot: a.GetBeforeBoot(), conflict: a.GetConflict(),
		}
	}
	return nil
}

// save writes the records if they have changed: once a second, and when the node
// stops. It does not wait for a sync and causes none. The numbers count synced writes
// only, so idle nodes do not cause writes on each other.
func (p *peerRecords) save() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.changed {
		return
	}
	p.changed = false
	row := &messages.Acquaintances{}
	for _, node := range slices.Sorted(maps.Keys(p.byNode)) {
		m := p.byNode[node]
		row.Members = append(row.Members, &messages.Acquaintance{
			NodeId: node, Boot: m.boot, Life: m.processID, Synced: m.synced,
			Before: m.before, BeforeBoot: m.beforeBoot, Conflict: m.conflict,
		})
	}
	value, err := encode(row)
	if err != nil {
		p.logger.Error("cannot store the peer records", "error", err)
		return
	}
	p.store.Submit(&rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: peerRecordsKey(), Value: value}}})
}

// answer returns the record of a node that asks whether its disk is current.
func (p *peerRecords) answer(node string, m *messages.MemoryAsk) *messages.MemoryAnswer {
	p.mu.Lock()
	defer p.mu.Unlock()
	entry := ring.MemberByID(p.view.table, node)
	a := &messages.MemoryAnswer{
		StoreId: m.GetStoreId(), Epoch: p.view.table.GetEpoch(), RegisteredBoot: entry.GetBoot(), RegisteredLife: entry.GetLife(),
	}
	if known := p.byNode[node]; known != nil {
		a.Boot, a.Synced, a.Life = known.boot, known.synced, known.processID
		a.SyncedBoot, a.Conflict = known.boot, known.conflict
		if known.processID == m.GetLife() {
			a.Synced, a.SyncedBoot, a.Life = known.before, known.beforeBoot, 0
		}
	}
	a.Boot = max(a.GetBoot(), entry.GetBoot())
	if g := p.view.gossip[node]; g != nil && g.ClusterID == p.view.clusterID {
		a.Boot = max(a.GetBoot(), g.Member.GetBoot())
	}
	a.Former = formerReason(p.view.table, node)
	a.FormerSince = formerMember(p.view.table, node).GetSince()
	return a
}

// noteConflict records that a member has another history. All its later frames are dropped.
func (p *peerRecords) noteConflict(node string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byNode[node] == nil {
		p.byNode[node] = &peerRecord{}
	}
	p.byNode[node].conflict = true
	p.changed = true
}

// conflicts returns the IDs of the members with another history, sorted.
func (p *peerRecords) conflicts() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.byNode)), func(node string) bool { return !p.byNode[node].conflict })
}

// onFrame updates the record of a node from one of its frames. It returns true if the frame
// is outdated and must be dropped.
func (p *peerRecords) onFrame(node string, frame *messages.RaftBatch) (drop bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	boot := frame.GetBoot()
	processID := frame.GetLife()
	synced := frame.GetSynced()
	if boot == 0 {
		return false // its program does not number its writes
	}
	m := p.byNode[node]
	if m == nil {
		if ring.MemberByID(p.gateway.table.Load(), node) != nil {
			p.byNode[node] = &peerRecord{boot: boot, processID: processID, synced: synced}
			p.changed = true
		}
		return false
	}
	switch {
	case m.conflict:
		p.warnOutdated(node, m)
		return true
	case processID == m.processID:
		p.changed = p.changed || synced > m.synced
		m.synced = max(m.synced, synced)
	case (boot <= m.boot || synced < m.synced) && !checkDisabled(p.faults):
		fault.Reached(p.faults, "a frame of an earlier process was dropped")
		p.warnOutdated(node, m)
		return true
	default:
		m.before = max(m.before, m.synced)
		m.beforeBoot = m.boot
		m.boot, m.processID, m.synced = boot, processID, max(m.synced, synced)
		p.changed = true
	}
	return false
}

// warnOutdated informs a node that its frames are outdated, at most once a second.
func (p *peerRecords) warnOutdated(node string, m *peerRecord) {
	tick := p.shared.tick().Number
	table := p.gateway.table.Load()
	if m.warned != 0 && tick < m.warned+p.shared.clock.perSecond {
		return
	}
	m.warned = max(tick, 1)
	p.logger.Warn("dropping frames of a node with outdated data",
		"peer", p.shared.nameOf(node), "known_boot", m.boot, "known_write", m.synced)
	self := actor.NewPID(p.view.nodeID, ringowner.NodeName)
	p.sender.RequestWithCustomSender(actor.NewPID(node, ringowner.NodeName), &messages.MemoryAnswer{
		StoreId: ring.MemberByID(table, node).GetStoreId(), Boot: m.boot,
		Synced: m.synced, Life: m.processID, Epoch: table.GetEpoch(), SyncedBoot: m.boot, Conflict: m.conflict,
	}, self)
}

// dropFormer removes the records of former members.
func (p *peerRecords) dropFormer() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for node := range p.byNode {
		if ring.MemberByID(p.view.table, node) == nil {
			delete(p.byNode, node)
			p.changed = true
		}
	}
}
