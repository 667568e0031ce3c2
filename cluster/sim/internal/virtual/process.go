package virtual

import (
	"iter"
	"time"
)

// Process runs a body of code that blocks in virtual time: a client, or the test itself.
// Processes are coroutines. Each runs until it waits for virtual time or an answer, so the
// Go scheduler decides nothing.
type Process struct {
	scheduler *Scheduler
	yield     func(struct{}) bool
	next      func() (struct{}, bool)
	stop      func()
	// wait numbers the waits, so that only the newest timer resumes the process.
	wait   uint64
	parked bool
	done   bool
}

// ended unwinds the body of a process that still waits when the run ends.
type ended struct{}

// Spawn adds a process, which starts when virtual time continues.
func (s *Scheduler) Spawn(body func(p *Process)) *Process {
	p := s.NewProcess(body)
	s.Schedule(Event{At: s.now, Kind: KindWake, Node: -1, Run: p.Resume})
	return p
}

// Current returns the process that runs, or nil.
func (s *Scheduler) Current() *Process { return s.current }

// NewProcess adds a process, which starts with the first call of Resume.
func (s *Scheduler) NewProcess(body func(p *Process)) *Process {
	p := &Process{scheduler: s}
	p.next, p.stop = iter.Pull(func(yield func(struct{}) bool) {
		p.yield = yield
		defer func() {
			p.done = true
			if r := recover(); r != nil {
				if _, over := r.(ended); !over {
					panic(r)
				}
			}
		}()
		body(p)
	})
	s.procs = append(s.procs, p)
	return p
}

// Resume runs the process until it waits again. It must not be called from a process.
func (p *Process) Resume() {
	p.wait++
	p.parked = false
	p.scheduler.current = p
	p.next()
	p.scheduler.current = nil
}

// Await waits until Wake is called, or for the given time if it is not negative. It reports
// whether Wake was called in time.
func (p *Process) Await(limit time.Duration) (woken bool) {
	p.wait++
	wait := p.wait
	expired := false
	if limit >= 0 {
		p.scheduler.Schedule(Event{At: p.scheduler.now + int64(limit), Kind: KindWake, Node: -1, Run: func() {
			if p.parked && p.wait == wait {
				expired = true
				p.Resume()
			}
		}})
	}
	p.parked = true
	if !p.yield(struct{}{}) {
		panic(ended{})
	}
	return !expired
}

// Wake resumes a waiting process, as a separate event.
func (p *Process) Wake() {
	if !p.parked {
		return
	}
	wait := p.wait
	p.scheduler.Schedule(Event{At: p.scheduler.now, Kind: KindWake, Node: -1, Run: func() {
		if p.parked && p.wait == wait {
			p.Resume()
		}
	}})
}

// Sleep waits for virtual time to pass.
func (p *Process) Sleep(d time.Duration) { p.Await(max(d, 0)) }

// Done reports whether the body has returned.
func (p *Process) Done() bool { return p.done }
