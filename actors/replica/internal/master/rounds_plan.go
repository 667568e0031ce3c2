package master

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// plan computes when the next round starts.
//
// Callers send their next request soon after they get a reply. So the number of turns that were recently
// pending at a time predicts how many the next round can have, and a round waits for them. A round waits for
// no more than half of those turns if nothing else is in flight: two rounds that alternate keep disk and
// processor busy at the same time.
//
// Alternating doubles the number of entries, and each group adds its own entry to a round. So a round with
// many small entries waits for all callers, and for longer.
type plan struct {
	limits *shared.Limits
	// latency is the recent mean time to commit, in nanoseconds.
	latency int64
	// concurrency is how many turns were recently collected or in flight at a time.
	concurrency int
	// collected counts the turns that wait for the next round, inFlight the proposed ones.
	collected, inFlight int
	// batches counts the groups with collected turns.
	batches int
	// asking estimates the turns that will soon have the answers to their asks. It decays, because some answers never arrive.
	// heldAnswers counts the answers that wait for the next round.
	asking, heldAnswers int
	// since is when the first turn was collected, and urgentSince when the first urgent turn was.
	since, urgentSince int64
	urgent             bool
}

// These factors trade the latency of single turns for fewer rounds. They are orders of magnitude,
// not derived values; compare BenchmarkHandlers before and after a change.
const (
	// backlogFactor times Limits.GatherMax is the longest that turns of slow handlers wait, up to
	// backlogMax. That is just below a tick, at which their batches end anyway.
	backlogFactor = 12
	backlogMax    = int64(48 * time.Millisecond)
	// returnFactor times the latency is how long callers take to return to the workers: one commit
	// for their last round, and about two for the reply and the next request.
	returnFactor = 3
	// drainFactor times the number of actors that wait for a worker is enough turns to start a round. Their
	// callers are then back before the workers become idle.
	drainFactor = 8
	// memory is about how many rounds the averages remember. One slow fsync barely moves them, and
	// a burst of a thousand callers is forgotten within fifty rounds.
	memory = 8
	// latencyMax limits one sample, so that a group without a majority does not dominate the mean.
	latencyMax = int64(time.Second)
)

// These constants define a scattered round, which has many small entries; compare BenchmarkShrunken before and
// after a change.
const (
	// scatteredCallers is the least concurrency. Fewer callers leave the processor idle anyway.
	scatteredCallers = 32
	// scatteredBatches is the least number of entries, and scatteredTurns limits their mean size.
	scatteredBatches = 4
	scatteredTurns   = 24
	// scatteredFactor times the usual wait is the longest that such a round waits.
	scatteredFactor = 2
)

// These constants decide when a round waits for turns that ask; compare writebench's row ask before and after a change.
const (
	// askersMin is the least number of collected and asking turns. Fewer leave the processor idle anyway.
	askersMin = 32
	// One asking turn is worth the wait of askerWeight collected ones.
	askerWeight = 4
)

// collect adds turns to the next round.
func (p *plan) collect(turns int, urgent bool, now int64) {
	if p.collected == 0 {
		p.since = now
	}
	if urgent && !p.urgent {
		p.urgent, p.urgentSince = true, now
	}
	p.collected += turns
}

// startsAt returns when the next round starts unless more turns arrive. backlog is the number
// of actors that wait for a worker.
func (p *plan) startsAt(backlog int) int64 {
	since, most := p.since, int64(p.limits.GatherMax)
	slowMost := max(min(backlogFactor*most, backlogMax), most)
	halfAreBack := 2*p.collected >= p.concurrency
	switch {
	case backlog == 0 && !p.urgent && !halfAreBack:
		// The callers of the last round will soon keep the workers busy again.
		return since + min(returnFactor*p.latency, slowMost)
	case backlog == 0:
	case p.collected >= drainFactor*backlog && halfAreBack:
		return since // the workers will soon need the next requests of these callers
	case p.urgent:
		since = p.urgentSince
	default:
		// The callers' next requests would only wait for a worker, and each round takes processor time from
		// the handlers.
		return since + slowMost
	}
	switch {
	case p.awaitsAskers():
		return since + returnFactor*min(p.latency, most)
	case p.latency < int64(p.limits.GatherAbove) || p.collected >= p.concurrency:
		return since // commits are fast, or all recent callers are back
	case backlog == 0 && p.urgent && p.scattered():
		return since + scatteredFactor*min(p.latency, most)
	case p.inFlight == 0 && halfAreBack:
		return since
	}
	return since + min(p.latency, most)
}

// awaitsAskers reports whether enough asking turns are about to join the round, unless their answers may need that round.
func (p *plan) awaitsAskers() bool {
	return p.collected+p.asking >= askersMin && askerWeight*p.asking > p.collected && 2*p.heldAnswers < p.asking
}

// scattered reports whether many callers are spread over so many groups that the fixed cost of the entries
// outweighs the cost of their turns.
func (p *plan) scattered() bool {
	return p.concurrency >= scatteredCallers && p.batches >= scatteredBatches && p.collected < scatteredTurns*p.batches
}

// start starts a round with the collected turns.
func (p *plan) start() {
	p.concurrency = max(p.collected+p.inFlight, p.concurrency-p.concurrency/memory-1)
	p.collected, p.batches, p.urgent = 0, 0, false
	p.asking = p.asking * (memory - 1) / memory
	p.heldAnswers = 0
}

// committed records an entry and its time to commit, in nanoseconds.
func (p *plan) committed(turns int, took int64) {
	p.inFlight -= turns
	p.latency += (min(max(took, 0), latencyMax) - p.latency) / memory
}
