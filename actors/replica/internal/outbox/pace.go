package outbox

// Limits.SendsToOne keeps the queue of a slow receiver short. But it also limits a fast one to that many sends for each commit. So a
// receiver may have as many attempts in flight as its stream has recently delivered in one tick. The first send of a stream sets
// its pace, so that is about a tick of work for the slowest receiver.

// paceFactor limits that to half of the default window.
const paceFactor = 8

// pace counts the sends that have left a stream in a tick, and in the tick before.
type pace struct {
	tick          uint64
	count, before int
}

func (p *pace) moveTo(tick uint64) {
	switch tick {
	case p.tick:
	case p.tick + 1:
		*p = pace{tick: tick, before: p.count}
	default:
		*p = pace{tick: tick}
	}
}

func (p *pace) add(tick uint64) {
	p.moveTo(tick)
	p.count++
}

// sendsToOne limits the attempts in flight from a stream to one receiver.
func (o *Outbox) sendsToOne(st *stream) int {
	least := o.env.Cfg.Limits.SendsToOne
	st.pace.moveTo(o.env.Tick)
	return min(max(st.pace.count, st.pace.before, least), paceFactor*least)
}
