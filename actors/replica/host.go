package replica

import (
	"bytes"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/master"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// Names of the actors that this package runs, on every node.
const (
	// InboxName is the actor that takes what the replicas of other nodes send.
	InboxName = "raft"
)

// Host batches what the replicas of a node's loop send out: one write to the store and one
// frame for each peer at the end of each pass. It is used on the loop only.
type Host struct {
	node     *shared.Node
	replicas map[group.ID]*Replica

	peers []*peer
	write *rows.Write
	dones []*appended
	// submitted and acked number the writes. A replica that starts again on this node first
	// waits for the writes of its predecessor.
	submitted, acked uint64
	waiting          []*Replica
	failed           bool
	// present are the replicas whose actors run, loaded or not; ended has the applied
	// rows of those that ended, which the store may not show yet.
	present map[group.ID]*Replica
	ended   map[group.ID]*messages.AppliedRow
	masters *master.Host
	streams streams
	buffers apply.Buffers
	// idle: nothing happens on the node, and its masters send fewer heartbeats. ticked:
	// this pass has a tick.
	idle, ticked bool
	// heardAt is the steady clock's time when the newest frame arrived.
	heardAt int64
	// fullPeers are the nodes whose newest frame reported a full disk.
	fullPeers map[string]bool
}

// peer is the outgoing frame to one node.
type peer struct {
	node  string
	pid   *actor.PID
	frame []byte
	// due: something in the frame cannot wait for the next heartbeat.
	due bool
}

// frameMax closes a frame early. Only a frame with a single message is larger: an entry
// has up to Limits.EntryBytes and one turn more, of at most actors.TurnBytesMax.
const frameMax = 2 << 20

// appended is one replica's part of a write: the messages to deliver when it is
// durable.
type appended struct {
	r         *Replica
	responses []*pb.Message
	// entries is the newest entry in the write; 0 if there is none.
	entries   uint64
	flushedTo uint64
	// staged is the piece of a snapshot in the write; nil if there is none.
	staged *stagedPiece
	// then is called when the write is durable; nil: nothing is. r is nil with it.
	then func()
}

// passDone reports to the inbox that a write is durable.
type passDone struct {
	dones  []*appended
	number uint64 // of the write; 0 if there was none
	err    error
}

// NewHost returns the host of a node's replicas; the node then spawns Inbox under
// InboxName and hooks EndOfPass to the loop.
func NewHost(cfg Config) *Host {
	node := shared.NewNode(cfg)
	h := &Host{node: node, replicas: map[group.ID]*Replica{}, present: map[group.ID]*Replica{}, ended: map[group.ID]*messages.AppliedRow{}}
	h.fullPeers = map[string]bool{}
	h.masters = master.NewHost(node, func() int { return len(h.present) })
	return h
}

// Inbox returns the props of the actor that serves other nodes' replicas and the
// store.
func (h *Host) Inbox() *actor.Props {
	return actor.PropsFromFunc(h.receive, call.OnLoop(h.node.Cfg.Loop))
}

// Costs returns the measured times of the node's handlers.
func (h *Host) Costs() *turns.Costs { return h.masters.Turns.Costs }

func (h *Host) receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		h.node.Inbox = ctx.Self()
		h.masters.Rounds.Receive(m)
	case *messages.RaftBatch:
		if !h.stale(ctx.Sender(), m) {
			h.batch(m, senderOf(ctx))
		}
	case *passDone:
		h.durable(m)
	case *messages.SnapshotChunk:
		if r := h.replicas[group.ID(m.GetPartition())]; r != nil && m.GetToReplica() == r.env.ID {
			r.peers.learn(m.GetFromReplica(), senderOf(ctx))
			ctx.Send(r.env.PID, m)
		}
	case *messages.SnapshotAck:
		h.toReplica(m.GetPartition(), m)
	case *messages.ReplicaCheck:
		h.toReplica(m.GetPartition(), m)
	case *messages.ReplicaGone:
		h.mayRemove(m)
	default:
		h.masters.Rounds.Receive(m)
	}
}

// stale reports that a frame comes from a node whose disk is an older copy of itself, and
// must be dropped.
func (h *Host) stale(from *actor.PID, m *messages.RaftBatch) bool {
	return h.node.Cfg.Heard != nil && from != nil && h.node.Cfg.Heard(from.GetAddress(), m)
}

func (h *Host) toReplica(partition uint64, m any) {
	if r := h.replicas[group.ID(partition)]; r != nil && r.env.PID != nil {
		h.node.Cfg.System.Root.Send(r.env.PID, m)
	}
}

// mayRemove forwards the answer that a replica may be removed. Where its actor does not
// run, the node had asked.
func (h *Host) mayRemove(m *messages.ReplicaGone) {
	if h.present[group.ID(m.GetPartition())] != nil {
		h.toReplica(m.GetPartition(), m)
	} else {
		h.node.ToParent(&Removable{Partition: m.GetPartition(), ReplicaID: m.GetReplicaId()})
	}
}

// sendTo sends a message to the inbox of another node, with this node as sender.
func (h *Host) sendTo(node string, m any) {
	h.node.Cfg.System.Root.RequestWithCustomSender(actor.NewPID(node, InboxName), m, h.node.Inbox)
}

// senderOf is the node that sent a message; empty if unknown.
func senderOf(ctx actor.Context) string {
	if from := ctx.Sender(); from != nil {
		return from.GetAddress()
	}
	return ""
}

// batch hands each message of a frame to its replica. A frame that cannot be read
// to its end is dropped from there on: raft repeats what was lost.
func (h *Host) batch(m *messages.RaftBatch, from string) {
	h.heardAt = h.node.Cfg.Steady()
	h.noteDisk(from, m.GetDiskFull())
	err := decodeMessages(m.GetFrames(), func(partition uint64, rm *pb.Message) {
		r := h.replicas[group.ID(partition)]
		if r == nil || r.env.PID == nil || r.removal.muted {
			return
		}
		// A message for another replica on this node, past or future, still shows where the
		// group is. This replica may have to ask there whether it can be removed.
		if r.peers.learn(rm.GetFrom(), from); rm.GetTo() != r.env.ID || r.peers.node[rm.GetFrom()] == "" {
			return // an unknown sender cannot be answered
		}
		r.inbox.messages = append(r.inbox.messages, rm)
		r.env.Wake()
	})
	if err != nil {
		h.node.Cfg.Logger.Warn("malformed raft frame; dropped the rest", "error", err)
	}
}

// Silence stops this node from making promises: no vote and no acknowledgement leaves it
// from now on. The caller ends the node.
func (h *Host) Silence() { h.failed = true }

func (h *Host) durable(d *passDone) {
	if d.number > 0 {
		h.acked = d.number
	}
	if h.failed {
		return
	}
	if d.err != nil && !h.node.Planted("fsync-retried") {
		h.failed = true
		h.node.Cfg.Fatal(d.err)
		return
	}
	for _, a := range d.dones {
		if a.then != nil {
			a.then()
			continue
		}
		if a.r.env.Stopped {
			continue
		}
		a.r.inbox.written = append(a.r.inbox.written, a)
		a.r.env.Wake()
	}
	for _, r := range h.waiting {
		h.node.Cfg.System.Root.Send(r.env.PID, &mayLoad{})
	}
	h.waiting = nil
}

// mayLoad reports to a waiting replica that a write is done.
type mayLoad struct{}

// newestWrite is the number of the newest write that is or will be submitted.
func (h *Host) newestWrite() uint64 {
	if h.write != nil {
		return h.submitted + 1
	}
	return h.submitted
}

// send adds a message to the frame of the node that has the replica. An idle node answers
// heartbeats together with its own.
func (h *Host) send(partition uint64, node string, m *pb.Message) {
	p := h.peer(node)
	p.due = p.due || !h.idle || m.GetType() != pb.MsgHeartbeatResp || len(m.GetContext()) > 0
	before := len(p.frame)
	p.frame = appendMessage(p.frame, partition, m)
	if len(p.frame) <= frameMax {
		return
	}
	if before > 0 {
		// A large message goes alone: with others it could be too large for the link.
		due, last := p.due, bytes.Clone(p.frame[before:])
		p.frame = p.frame[:before]
		h.sendFrame(p)
		p.due, p.frame = due, append(p.frame, last...)
	}
	if len(p.frame) > frameMax {
		h.sendFrame(p)
	}
}

func (h *Host) peer(node string) *peer {
	i, found := slices.BinarySearchFunc(h.peers, node, func(p *peer, node string) int {
		switch {
		case p.node < node:
			return -1
		case p.node > node:
			return 1
		}
		return 0
	})
	if !found {
		h.peers = slices.Insert(h.peers, i, &peer{node: node, pid: actor.NewPID(node, InboxName)})
	}
	return h.peers[i]
}

// add appends a replica's operations to the write of this pass.
func (h *Host) add(ops []rows.Op, sync bool, done *appended) {
	if h.write == nil {
		h.write = &rows.Write{}
	}
	h.write.Ops = append(h.write.Ops, ops...)
	h.write.Sync = h.write.Sync || sync
	if done != nil {
		h.dones = append(h.dones, done)
	}
}

// EndOfPass submits the pass's write and sends its frames.
func (h *Host) EndOfPass() {
	h.node.At("replica.endOfPass")
	h.submit()
	for _, p := range h.peers {
		if len(p.frame) > 0 && (p.due || h.ticked) {
			h.sendFrame(p)
		}
	}
	h.ticked = false
}

func (h *Host) sendFrame(p *peer) {
	h.node.At("replica.beforeSend")
	p.due = false
	if h.node.Fails("replica.loseFrame") {
		p.frame = p.frame[:0]
		return
	}
	m := &messages.RaftBatch{Frames: p.frame, DiskFull: h.node.DiskFull()}
	if h.node.Cfg.Mark != nil {
		h.node.Cfg.Mark(m)
	}
	h.node.Cfg.System.Root.RequestWithCustomSender(p.pid, m, h.node.Inbox)
	p.frame = make([]byte, 0, 256) // most frames have only acknowledgements
}

func (h *Host) submit() {
	if h.write == nil || h.failed {
		return
	}
	w, d := h.write, &passDone{dones: h.dones}
	h.write, h.dones = nil, nil
	if h.node.Planted("ack-before-fsync") {
		w.Sync = false
		h.node.Cfg.System.Root.Send(h.node.Inbox, &passDone{dones: d.dones})
		d = &passDone{}
	}
	w.Done = h.notify(d)
	h.submitted++
	d.number = h.submitted
	h.node.At("replica.beforeSubmit")
	h.node.Cfg.Store.Submit(w)
	h.node.At("replica.afterSubmit")
}

// notify returns the Done of a write, which sends d to the inbox.
func (h *Host) notify(d *passDone) func(error) {
	system, inbox := h.node.Cfg.System, h.node.Inbox
	return func(err error) {
		d.err = err
		system.Root.Send(inbox, d)
	}
}

// background runs read on another goroutine, and afterwards then on the loop, even if the
// replica that asked has stopped.
func (h *Host) background(read, then func()) {
	done := h.notify(&passDone{dones: []*appended{{then: then}}})
	h.node.Cfg.Background(func() {
		read()
		done(nil)
	})
}

// submitBulk submits a bulk after the writes of this pass so far.
func (h *Host) submitBulk(b rows.Bulk) {
	if h.submit(); h.failed {
		b.Discard()
		return
	}
	b.Submit()
}
