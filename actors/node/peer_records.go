package node

import (
	"fmt"
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// peerRecord is this node's record of one member.
type peerRecord struct {
	// boot and life are those of its newest frame.
	boot, processID uint64
	// synced is its newest number, before the newest one of its earlier processes.
	synced, before uint64
	// warned is the tick of the last warning to the member that its data is outdated.
	warned uint64
}

// peerRecordsKey is the row with the records of the other members.
func peerRecordsKey() []byte { return []byte{0x01, 'm'} }

// loadPeerRecords reads the records from disk.
func (t *root) loadPeerRecords() error {
	value, found, err := t.cfg.Store.Get(peerRecordsKey())
	if err != nil || !found {
		return err
	}
	row := &messages.Acquaintances{}
	if err := proto.Unmarshal(value, row); err != nil {
		return fmt.Errorf("cannot decode the peer records: %w; the store is corrupt: delete this node's data directory and start it as a new node", err)
	}
	for _, a := range row.GetMembers() {
		t.peerRecords[a.GetNodeId()] = &peerRecord{boot: a.GetBoot(), processID: a.GetLife(), synced: a.GetSynced(), before: a.GetBefore()}
	}
	return nil
}

// savePeerRecords writes the records if they have changed: once a second, and when the node
// stops. It does not wait for a sync and causes none. The numbers count synced writes
// only, so idle nodes do not cause writes on each other.
func (t *root) savePeerRecords() {
	if !t.recordsChanged || t.identityRejected {
		return
	}
	t.recordsChanged = false
	row := &messages.Acquaintances{}
	for _, node := range slices.Sorted(maps.Keys(t.peerRecords)) {
		m := t.peerRecords[node]
		row.Members = append(row.Members, &messages.Acquaintance{NodeId: node, Boot: m.boot, Life: m.processID, Synced: m.synced, Before: m.before})
	}
	value, err := encode(row)
	if err != nil {
		t.cfg.Logger.Error("cannot store the peer records", "error", err)
		return
	}
	t.cfg.Store.Submit(&rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: peerRecordsKey(), Value: value}}})
}

// onRecordRequest sends a node the record of it.
func (t *root) onRecordRequest(ctx actor.Context, m *messages.MemoryAsk) {
	from := ctx.Sender()
	if from == nil {
		return
	}
	node := from.GetAddress()
	if t.ending[node] {
		// It has restarted so fast that its link never counted as broken.
		t.onPeer(ctx, &call.PeerChanged{Node: node, Up: true})
	}
	entry := ring.MemberByID(t.table, node)
	a := &messages.MemoryAnswer{
		StoreId: m.GetStoreId(), Epoch: t.table.GetEpoch(), RegisteredBoot: entry.GetBoot(), RegisteredLife: entry.GetLife(),
	}
	if known := t.peerRecords[node]; known != nil {
		a.Boot, a.Synced, a.Life = known.boot, known.synced, known.processID
		if known.processID == m.GetLife() {
			a.Synced, a.Life = known.before, 0
		}
	}
	a.Boot = max(a.GetBoot(), entry.GetBoot())
	if g := t.gossip[node]; g != nil && g.ClusterID == t.clusterID {
		a.Boot = max(a.GetBoot(), g.Member.GetBoot())
	}
	a.Former = formerReason(t.table, node)
	ctx.Request(from, a)
}

// onFrame updates the record of a node from one of its frames. It returns true if the frame
// is outdated and must be dropped.
func (t *root) onFrame(node string, frame *messages.RaftBatch) (drop bool) {
	boot, life, synced := frame.GetBoot(), frame.GetLife(), frame.GetSynced()
	if boot == 0 {
		return false // its program does not number its writes
	}
	m := t.peerRecords[node]
	if m == nil {
		if ring.MemberByID(t.table, node) != nil {
			t.peerRecords[node] = &peerRecord{boot: boot, processID: life, synced: synced}
			t.recordsChanged = true
		}
		return false
	}
	switch {
	case life == m.processID:
		t.recordsChanged = t.recordsChanged || synced > m.synced
		m.synced = max(m.synced, synced)
	case (boot <= m.boot || synced < m.synced) && !t.unchecked():
		fault.Reached(t.cfg.Faults, "a frame of an earlier process was dropped")
		t.warnOutdated(node, m)
		return true
	default:
		m.before = max(m.before, m.synced)
		m.boot, m.processID, m.synced = boot, life, max(m.synced, synced)
		t.recordsChanged = true
	}
	return false
}

// warnOutdated informs a node that its frames are outdated, at most once a second.
func (t *root) warnOutdated(node string, m *peerRecord) {
	if m.warned != 0 && t.number < m.warned+t.ticksPerSecond() {
		return
	}
	m.warned = max(t.number, 1)
	t.cfg.Logger.Warn("dropping frames of a node with outdated data", "peer", t.nameOf(node), "known_boot", m.boot, "known_write", m.synced)
	self := actor.NewPID(t.self(), ringowner.NodeName)
	t.cfg.System.Root.RequestWithCustomSender(actor.NewPID(node, ringowner.NodeName), &messages.MemoryAnswer{
		StoreId: ring.MemberByID(t.table, node).GetStoreId(), Boot: m.boot, Synced: m.synced, Life: m.processID, Epoch: t.table.GetEpoch(),
	}, self)
}

// dropFormerPeers removes the records of former members.
func (t *root) dropFormerPeers() {
	var gone []string
	for node := range t.peerRecords {
		if ring.MemberByID(t.table, node) == nil {
			gone = append(gone, node)
		}
	}
	slices.Sort(gone)
	for _, node := range gone {
		delete(t.peerRecords, node)
		t.recordsChanged = true
	}
}
