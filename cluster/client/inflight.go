package client

// inflight holds the calls that a node has not answered yet, by the call ID that they
// carry on this link. Its owner guards it with a lock.
type inflight struct {
	slots []slot
	free  []uint32
	count int
	// polls counts the polls of live queries among them.
	polls int
}

type slot struct {
	op *operation
	// due is when the attempt counts as lost.
	due int64
	// uses is part of the call ID, so a late reply does not match the slot's next call.
	uses uint32
}

// full reports whether a link has no room for a call. Polls have their own limit: they wait for
// seconds, and would keep out all other calls.
func (f *inflight) full(op *operation) bool {
	if op.poll {
		return f.polls >= linkPollsMax
	}
	return f.count-f.polls >= linkCallsMax
}

// put adds a call and returns its call ID, which is never 0.
func (f *inflight) put(op *operation, due int64) uint64 {
	var at uint32
	if n := len(f.free); n > 0 {
		at = f.free[n-1]
		f.free = f.free[:n-1]
	} else {
		at = uint32(len(f.slots))
		f.slots = append(f.slots, slot{})
	}
	s := &f.slots[at]
	s.op, s.due = op, due
	s.uses++
	f.count++
	if op.poll {
		f.polls++
	}
	return uint64(s.uses)<<32 | uint64(at)
}

// take removes and returns the call with an ID; nil if there is none.
func (f *inflight) take(id uint64) *operation {
	at := uint32(id)
	if int(at) >= len(f.slots) || f.slots[at].uses != uint32(id>>32) {
		return nil
	}
	op := f.slots[at].op
	if op != nil {
		f.release(at)
	}
	return op
}

func (f *inflight) release(at uint32) {
	if f.slots[at].op.poll {
		f.polls--
	}
	f.slots[at].op = nil
	f.free = append(f.free, at)
	f.count--
}

// takeOverdue removes the calls whose attempt took too long, and those that ended.
func (f *inflight) takeOverdue(now int64) []*operation {
	if f.count == 0 {
		return nil
	}
	var late []*operation
	for at := range f.slots {
		s := &f.slots[at]
		if s.op == nil || (s.due > now && s.op.deadline > now && !s.op.finished.Load()) {
			continue
		}
		late = append(late, s.op)
		f.release(uint32(at))
	}
	return late
}

// takeAll removes all calls.
func (f *inflight) takeAll() []*operation {
	var ops []*operation
	for at := range f.slots {
		if op := f.slots[at].op; op != nil {
			ops = append(ops, op)
			f.release(uint32(at))
		}
	}
	return ops
}
