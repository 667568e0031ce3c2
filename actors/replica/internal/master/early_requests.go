package master

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// earlyRequests wait for a new master to load. Slaves know their master a round trip before it can serve, and a refusal would make
// their coordinators back off.
//
// The master redirects a request that can't wait here, so the coordinator queues it, and knows that it did not run. The
// requests are not pending, and delay no transfer.
type earlyRequests struct {
	queue []*call.Request
	// until is the steady time at which they stop waiting.
	until int64
}

const (
	// earlyTicks is how long after its election a master lets requests wait. It ends before a coordinator gives up a probe, whose
	// outcome would then be unknown.
	earlyTicks = 8
	// refusalTicks is how long before its deadline a request stops waiting, so that the refusal arrives in time.
	refusalTicks = 2
)

// queueEarly reports whether a request now waits for the master to load.
func (m *Master) queueEarly(req *call.Request) bool {
	if !m.servesSoon() {
		m.admitEarly() // the request must not overtake them
		return false
	}
	if req.Call.GetMaxLagMs() > 0 { // a stale read needs no master
		return false
	}
	bytes := largeBytes(req)
	noMemory := bytes > 0 && m.env.LargeRequests.Load()+bytes > requestBytesMax(m.env)
	if noMemory || len(m.early.queue) >= m.state.ForAll(m.env.Cfg.Limits.QueuedRequests) {
		return false
	}
	m.noteBlocked()
	if req.Deadline == 0 {
		req.Deadline = m.env.DeadlineOf(req) // the wait counts toward the timeout
	}
	m.ledger.addLarge(bytes)
	m.early.queue = append(m.early.queue, req)
	return true
}

// servesSoon reports whether the master is new, and only has to load.
func (m *Master) servesSoon() bool {
	if !m.mode.Is(shared.BlockLoading) || m.env.Cfg.Steady() >= m.early.until {
		return false
	}
	return !m.mode.Is(shared.BlockIsolated) && !m.mode.Is(shared.BlockTransferring)
}

// admitEarly handles the requests in the order of their arrival, once their wait is over. A master that still can't serve
// refuses them like any other request.
func (m *Master) admitEarly() {
	if len(m.early.queue) == 0 || m.servesSoon() {
		return
	}
	for _, req := range m.takeEarly() {
		if !m.Postpone(req) {
			m.Request(req)
		}
	}
}

// expireEarly redirects the requests whose deadline is near.
func (m *Master) expireEarly() {
	m.early.queue = slices.DeleteFunc(m.early.queue, func(req *call.Request) bool {
		if req.Deadline == 0 || req.Deadline-m.env.Cfg.Steady() > refusalTicks*int64(m.env.Cfg.Limits.Tick) {
			return false
		}
		m.ledger.addLarge(-largeBytes(req))
		m.ledger.redirectUncounted(req)
		return true
	})
}

// redirectEarly ends the wait for the rest of the term.
func (m *Master) redirectEarly() {
	m.early.until = 0
	for _, req := range m.takeEarly() {
		m.ledger.redirectUncounted(req)
	}
}

func (m *Master) takeEarly() []*call.Request {
	queue := m.early.queue
	m.early.queue = nil
	for _, req := range queue {
		m.ledger.addLarge(-largeBytes(req))
	}
	return queue
}
