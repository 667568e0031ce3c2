package ring

// hop is one step of an augmenting path: item leaves the bin from.
type hop struct {
	from, item int
}

// augment finds a cheapest path from one of the sources to a goal bin, and moves one item along
// each hop. The source loses an item, the goal gains one, and the bins in between keep their
// loads. With start >= 0, that item first enters the source, which then keeps its load too. It
// reports whether there was such a path.
//
// A hop costs what price returns, and a path at most limit. The search is breadth first
// over costs 0 and 1, so the path has the fewest moves.
func (m *matching) augment(sources []int, goal func(bin int) bool, start, limit int) bool {
	s := &search{m: m, via: make([]hop, len(m.want)), cost: make([]int, len(m.want)), done: make([]bool, len(m.want))}
	for bin := range s.cost {
		s.cost[bin] = -1
	}
	level := []int{}
	for _, bin := range sources {
		s.cost[bin] = 0
		s.via[bin] = hop{-1, start}
		level = append(level, bin)
	}
	for cost := 0; len(level) > 0 && cost <= limit; cost++ {
		var next []int
		for i := 0; i < len(level); i++ {
			bin := level[i]
			if s.done[bin] || s.cost[bin] != cost {
				continue
			}
			s.done[bin] = true
			if goal(bin) && (start >= 0 || s.via[bin].from >= 0) {
				m.follow(s.via, bin)
				return true
			}
			same, later := s.expand(bin)
			level = append(level, same...)
			next = append(next, later...)
		}
		level = next
	}
	return false
}

// search is the state of one search for a path.
type search struct {
	m *matching
	// via maps each bin to the hop that reached it, and cost to the cost of that path, or -1 if no path has.
	via  []hop
	cost []int
	done []bool
}

// expand returns the bins that one more hop reaches: same at no additional cost, later at a higher cost.
func (s *search) expand(from int) (same, later []int) {
	m := s.m
	for _, item := range m.items[from] {
		if !m.holds(item, from) {
			continue
		}
		for _, to := range m.allowed(item) {
			if s.done[to] || (s.cost[to] >= 0 && s.cost[to] <= s.cost[from]) || m.holds(item, to) {
				continue
			}
			cost := s.cost[from] + m.price(item, from, to)
			if s.cost[to] >= 0 && s.cost[to] <= cost {
				continue
			}
			s.cost[to] = cost
			s.via[to] = hop{from, item}
			if cost == s.cost[from] {
				same = append(same, to)
			} else {
				later = append(later, to)
			}
		}
	}
	return same, later
}

// follow makes the moves of the path that ends in a bin.
func (m *matching) follow(via []hop, bin int) {
	for {
		step := via[bin]
		if step.from < 0 {
			if step.item >= 0 {
				m.put(step.item, bin)
			}
			return
		}
		m.take(step.item, step.from)
		m.put(step.item, bin)
		bin = step.from
	}
}
