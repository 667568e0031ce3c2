package replica

import "time"

// rounds decides when the masters of a node propose their open batches.
//
// Most of what a round of replication costs (an fsync on each node, a frame to each peer and
// back) depends neither on the number of its turns nor on the number of partitions that take
// part. So on a loaded node all masters propose together, and the turns of the next round
// collect meanwhile. A node that is not loaded never waits, and neither does a lone caller.
type rounds struct {
	limits *Limits
	// latency is the recent mean time to commit, in nanoseconds.
	latency int64
	// concurrency is how many turns were recently collected or in flight at a time.
	concurrency int
	// collected counts the turns that wait for the next round, inFlight the proposed ones.
	collected, inFlight int
	// since is when the first turn was collected, urgentSince the first urgent one; see
	// batch.urgent.
	since, urgentSince int64
	urgent             bool
}

// backlogFactor times Limits.GatherMax is how long turns of slow handlers wait at most.
const backlogFactor = 12

// collect adds turns to the next round.
func (g *rounds) collect(turns int, urgent bool, now int64) {
	if g.collected == 0 {
		g.since = now
	}
	if urgent && !g.urgent {
		g.urgent, g.urgentSince = true, now
	}
	g.collected += turns
}

// startsAt returns when the next round starts unless more turns arrive. backlog is the number
// of actors that wait for a worker.
func (g *rounds) startsAt(backlog int) int64 {
	since, most := g.since, int64(g.limits.GatherMax)
	switch {
	case !g.urgent && 2*g.collected < g.concurrency && backlog == 0:
		// The callers of the last round will soon keep the workers busy again.
		return since + min(3*g.latency, backlogFactor*most)
	case backlog == 0:
	case g.collected >= 8*backlog && 2*g.collected >= g.concurrency:
		return since // the workers will soon need the next requests of these callers
	case g.urgent:
		since = g.urgentSince
	default:
		// Their next requests would only wait for a worker, and each round takes processor
		// time from the handlers.
		return since + backlogFactor*most
	}
	if g.latency < int64(g.limits.GatherAbove) || g.collected >= g.concurrency || g.inFlight == 0 && 2*g.collected >= g.concurrency {
		return since // commits are fast, or most recent callers are back
	}
	return since + min(g.latency, most)
}

// start starts a round with the collected turns.
func (g *rounds) start() {
	g.concurrency = max(g.collected+g.inFlight, g.concurrency-g.concurrency/8-1)
	g.collected, g.urgent = 0, false
}

// committed records an entry whose commit took d nanoseconds.
func (g *rounds) committed(turns int, d int64) {
	g.inFlight -= turns
	g.latency += (min(max(d, 0), int64(time.Second)) - g.latency) / 8
}
