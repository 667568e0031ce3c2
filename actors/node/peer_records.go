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
	// boot and processID are those of its newest frame.
	boot, processID uint64
	// synced is the number of its newest synced write. before is the newest number that its
	// earlier processes reported.
	synced, before uint64
	// warned is the tick of the last warning to the member that its data is outdated.
	warned uint64
}

// peerRecordsKey is the row with the records of the other members.
func peerRecordsKey() []byte { return []byte{0x01, 'm'} }

// loadPeerRecords reads the records from disk.
func (r *root) loadPeerRecords() error {
	value, found, err := r.cfg.Store.Get(peerRecordsKey())
	if err != nil || !found {
		return err
	}
	row := &messages.Acquaintances{}
	if err := proto.Unmarshal(value, row); err != nil {
		return fmt.Errorf("cannot decode the peer records: %w; the store is corrupt: delete this node's data directory and start it as a new node", err)
	}
	for _, a := range row.GetMembers() {
		r.peerRecords[a.GetNodeId()] = &peerRecord{boot: a.GetBoot(), processID: a.GetLife(), synced: a.GetSynced(), before: a.GetBefore()}
	}
	return nil
}

// savePeerRecords writes the records if they have changed: once a second, and when the node
// stops. It does not wait for a sync and causes none. The numbers count synced writes
// only, so idle nodes do not cause writes on each other.
func (r *root) savePeerRecords() {
	if !r.recordsChanged || r.identityRejected {
		return
	}
	r.recordsChanged = false
	row := &messages.Acquaintances{}
	for _, node := range slices.Sorted(maps.Keys(r.peerRecords)) {
		m := r.peerRecords[node]
		row.Members = append(row.Members, &messages.Acquaintance{NodeId: node, Boot: m.boot, Life: m.processID, Synced: m.synced, Before: m.before})
	}
	value, err := encode(row)
	if err != nil {
		r.cfg.Logger.Error("cannot store the peer records", "error", err)
		return
	}
	r.cfg.Store.Submit(&rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: peerRecordsKey(), Value: value}}})
}

// onRecordRequest sends a node the record of it.
func (r *root) onRecordRequest(ctx actor.Context, m *messages.MemoryAsk) {
	from := ctx.Sender()
	if from == nil {
		return
	}
	node := from.GetAddress()
	if r.ending[node] {
		// It has restarted so fast that its link never counted as broken.
		r.onPeer(ctx, &call.PeerChanged{Node: node, Up: true})
	}
	entry := ring.MemberByID(r.table, node)
	a := &messages.MemoryAnswer{
		StoreId: m.GetStoreId(), Epoch: r.table.GetEpoch(), RegisteredBoot: entry.GetBoot(), RegisteredLife: entry.GetLife(),
	}
	if known := r.peerRecords[node]; known != nil {
		a.Boot, a.Synced, a.Life = known.boot, known.synced, known.processID
		if known.processID == m.GetLife() {
			a.Synced, a.Life = known.before, 0
		}
	}
	a.Boot = max(a.GetBoot(), entry.GetBoot())
	if g := r.gossip[node]; g != nil && g.ClusterID == r.clusterID {
		a.Boot = max(a.GetBoot(), g.Member.GetBoot())
	}
	a.Former = formerReason(r.table, node)
	ctx.Request(from, a)
}

// onFrame updates the record of a node from one of its frames. It returns true if the frame
// is outdated and must be dropped.
func (r *root) onFrame(node string, frame *messages.RaftBatch) (drop bool) {
	boot, processID, synced := frame.GetBoot(), frame.GetLife(), frame.GetSynced()
	if boot == 0 {
		return false // its program does not number its writes
	}
	m := r.peerRecords[node]
	if m == nil {
		if ring.MemberByID(r.table, node) != nil {
			r.peerRecords[node] = &peerRecord{boot: boot, processID: processID, synced: synced}
			r.recordsChanged = true
		}
		return false
	}
	switch {
	case processID == m.processID:
		r.recordsChanged = r.recordsChanged || synced > m.synced
		m.synced = max(m.synced, synced)
	case (boot <= m.boot || synced < m.synced) && !r.unchecked():
		fault.Reached(r.cfg.Faults, "a frame of an earlier process was dropped")
		r.warnOutdated(node, m)
		return true
	default:
		m.before = max(m.before, m.synced)
		m.boot, m.processID, m.synced = boot, processID, max(m.synced, synced)
		r.recordsChanged = true
	}
	return false
}

// warnOutdated informs a node that its frames are outdated, at most once a second.
func (r *root) warnOutdated(node string, m *peerRecord) {
	if m.warned != 0 && r.number < m.warned+r.ticksPerSecond() {
		return
	}
	m.warned = max(r.number, 1)
	r.cfg.Logger.Warn("dropping frames of a node with outdated data", "peer", r.nameOf(node), "known_boot", m.boot, "known_write", m.synced)
	self := actor.NewPID(r.self(), ringowner.NodeName)
	r.cfg.System.Root.RequestWithCustomSender(actor.NewPID(node, ringowner.NodeName), &messages.MemoryAnswer{
		StoreId: ring.MemberByID(r.table, node).GetStoreId(), Boot: m.boot, Synced: m.synced, Life: m.processID, Epoch: r.table.GetEpoch(),
	}, self)
}

// dropFormerPeers removes the records of former members.
func (r *root) dropFormerPeers() {
	var gone []string
	for node := range r.peerRecords {
		if ring.MemberByID(r.table, node) == nil {
			gone = append(gone, node)
		}
	}
	slices.Sort(gone)
	for _, node := range gone {
		delete(r.peerRecords, node)
		r.recordsChanged = true
	}
}
