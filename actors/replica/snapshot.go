package replica

// A snapshot brings a slave that lags too far behind the log up to date. Neither side holds
// it in memory.
//
// The master reads the rows of the partition from an unchanging view of its store and sends
// them in pieces: a few at a time, within its node's rate. The slave writes each piece into
// the next generation of rows (see package rows) and acknowledges it once it is written. Most
// pieces of a large snapshot go through a rows.Bulk, so that they do not delay other writes.
// The last piece carries raft's message. If raft accepts it, one synced write makes the new
// generation live and drops the old one together with the log. A crash before that leaves
// the old state complete, and rows in the next generation that the next start removes.
//
// A lost piece is sent again with all pieces after it: they are taken in order. A stream
// survives broken links and restarts of the slave: its progress is written after its rows,
// and a restarted slave reports where its store ends. It does not survive its master's
// term: another master's rows are of another index and cut into different pieces. A stream
// that makes no progress or is refused fails, and raft starts another one.
//
// Pieces travel on a separate lane (see cluster/transport), so that heartbeats never wait
// behind them; their answers, a few bytes each, go with everything else.

// snapshots are those that a replica sends and receives.
type snapshots struct {
	r        *Replica
	incoming *incoming
	// outgoing are the snapshots in progress to slaves, trailing the slaves that catch up
	// after one, by replica id.
	outgoing map[uint64]*outgoing
	trailing map[uint64]*trailing
	// attempts counts the snapshots started here; newest is the newest one that any master
	// started and that arrived here.
	attempts uint64
	newest   attempt
}

// streams counts a node's snapshots in progress, without those whose other end is away, and
// what may still be sent in this tick.
type streams struct {
	sending, receiving int
	// left is how many bytes may still be sent in the tick refilled; negative if it was
	// exceeded.
	left     int
	refilled uint64
}

// attempt orders the snapshots to a replica: a term has one master, which counts. So a late
// piece never passes for a new one.
type attempt struct{ term, number uint64 }

func (a attempt) before(b attempt) bool {
	return a.term < b.term || a.term == b.term && a.number < b.number
}

// ticked sends what exceeded the last tick's budget, repeats what was not answered, and
// ends snapshots without progress.
func (sn *snapshots) ticked() {
	r := sn.r
	limits := r.env.Cfg.Limits
	for _, id := range sortedKeys(sn.outgoing) {
		o := sn.outgoing[id]
		idle := r.env.Tick - o.touched
		switch {
		case o.away && idle > limits.SnapshotAwayTicks, !o.away && idle > limits.SnapshotStallTicks:
			sn.failOutgoing(id)
		case o.next > o.acked && !o.away && r.env.Tick-o.sent >= limits.SnapshotRepeatTicks:
			r.env.Reached("pieces of a snapshot were sent again")
			o.rewind()
			sn.sendPieces(o)
		default:
			sn.sendPieces(o)
		}
	}
	for _, id := range sortedKeys(sn.trailing) {
		sn.trailed(id)
	}
	sn.incomingTicked()
}

// stop ends all snapshots of a replica that stops.
func (sn *snapshots) stop() {
	for _, id := range sortedKeys(sn.outgoing) {
		sn.dropOutgoing(id)
	}
	clear(sn.trailing)
	sn.incoming.discardBulk()
}
