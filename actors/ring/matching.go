package ring

import (
	"cmp"
	"math"
	"slices"
)

// matching distributes items over bins: every item is in as many different bins as it has slots,
// every bin holds between low and high items, and as few items as possible move. The bins are
// zones in Plan's first step and the nodes of one zone in its second.
//
// This is a flow problem. Greedy steps solve nearly all of it, by putting items where they have
// to go anyway. Shortest augmenting paths solve the rest, and find a solution if there is one.
type matching struct {
	walker *walker
	want   []share
	// position and slots of each item.
	position []uint64
	slots    []int
	// on lists the bins that hold each item.
	on [][]int
	// was lists the bins of each item at the start; going back is not a move.
	was [][]int
	// choices, if set, lists the bins allowed for each item, best first. Otherwise all
	// bins are allowed, in the walker's order.
	choices [][]int
	// shed, if set, reports whether an item should leave a bin before others do: first
	// from bins with a large surplus, spare 1, then with a small one, spare 0.
	shed func(item, bin, spare int) bool
	// fillNeediest sends a new replica to the bin that lacks most, instead of the first bin on the circle that
	// lacks any. With few bins, this always leaves every item enough different bins, and the path search is
	// rarely needed.
	fillNeediest bool
	// moved, if set, is called for every item that leaves a bin.
	moved func(item, bin int)

	// trimmed is set if items lost bins to which they can return at no cost.
	trimmed bool
	// bins is all bins.
	bins []int
	load []int
	// items lists what each bin holds, and some of what it held before.
	items [][]int
}

// anyCost does not limit the cost of an augmenting path.
const anyCost = math.MaxInt

// run changes m.on to a matching. A bin exceeds its share only if an item cannot get its
// slots otherwise.
func (m *matching) run() {
	for bin := range m.want {
		m.bins = append(m.bins, bin)
	}
	m.load = make([]int, len(m.want))
	m.items = make([][]int, len(m.want))
	m.was = make([][]int, len(m.on))
	for item, bins := range m.on {
		m.was[item] = slices.Clone(bins)
		for _, bin := range bins {
			m.load[bin]++
			m.items[bin] = append(m.items[bin], item)
		}
	}
	m.trim()
	m.fill()
	m.relieve()
	m.supply()
	m.force()
}

// trim removes each item that has more bins than slots from its fullest bins.
func (m *matching) trim() {
	for item := range m.on {
		for len(m.on[item]) > m.slots[item] {
			m.take(item, slices.MaxFunc(m.on[item], m.compareExcess))
			m.trimmed = true
		}
	}
}

// excess is how far a bin is above its share.
func (m *matching) excess(bin int) int { return m.load[bin] - m.want[bin].high }

func (m *matching) compareExcess(a, b int) int { return cmp.Compare(m.excess(a), m.excess(b)) }

// needs and fits report whether a bin is below its share, or can take one more item.
func (m *matching) needs(bin int) bool { return m.load[bin] < m.want[bin].low }
func (m *matching) fits(bin int) bool  { return m.load[bin] < m.want[bin].high }

// spare reports whether a bin can give an item away.
func (m *matching) spare(bin int) bool { return m.load[bin] > m.want[bin].low }

// fill gives items without enough bins the next suitable bin on the circle.
func (m *matching) fill() {
	for item := range m.on {
		for len(m.on[item]) < m.slots[item] {
			bin, ok := m.next(item)
			if !ok {
				break
			}
			m.put(item, bin)
		}
	}
	for item := range m.on {
		for len(m.on[item]) < m.slots[item] && m.augment(m.others(item), m.fits, item, anyCost) {
		}
	}
}

// next returns the bin for one more replica of an item: the first on the circle that is below its
// share (or, with fillNeediest, the one furthest below), else the first that has room.
func (m *matching) next(item int) (bin int, ok bool) {
	best, most := -1, 0
	m.visit(item, func(bin int) bool {
		if m.holds(item, bin) || !m.fits(bin) {
			return true
		}
		lack := m.want[bin].low - m.load[bin]
		if best < 0 || lack > most {
			best, most = bin, max(lack, 0)
		}
		return lack <= 0 || m.fillNeediest
	})
	return best, best >= 0
}

// visit calls visit for the bins allowed for an item, best first, until it returns false.
func (m *matching) visit(item int, visit func(bin int) bool) {
	if m.choices == nil {
		m.walker.from(m.position[item], visit)
		return
	}
	for _, bin := range m.choices[item] {
		if !visit(bin) {
			return
		}
	}
}

// allowed lists the bins that an item may be in.
func (m *matching) allowed(item int) []int {
	if m.choices == nil {
		return m.bins
	}
	return m.choices[item]
}

// relieve moves items out of bins that are above their share, into bins below their share while there are any.
// Items to be shed go first, then the items that have not moved yet, so that one item does not lose several of
// its bins.
func (m *matching) relieve() {
	for bin := range m.want {
		for m.trimmed && m.excess(bin) > 0 && m.augment([]int{bin}, m.fits, -1, 0) {
		}
		for _, room := range []func(int) bool{m.needs, m.fits} {
			for _, spare := range []int{1, 0} {
				m.relieveBin(bin, room, func(item int) bool { return m.sheds(item, bin, spare) })
			}
			m.relieveBin(bin, room, m.settled)
			m.relieveBin(bin, room, func(int) bool { return true })
		}
		for m.excess(bin) > 0 && m.augment([]int{bin}, m.fits, -1, anyCost) {
		}
	}
}

// relieveBin moves some items directly from one bin to suitable bins.
func (m *matching) relieveBin(bin int, room func(bin int) bool, some func(item int) bool) {
	if m.excess(bin) <= 0 || !slices.ContainsFunc(m.bins, room) {
		return
	}
	for _, item := range m.items[bin] {
		if m.excess(bin) <= 0 {
			return
		}
		if !m.holds(item, bin) || !some(item) {
			continue
		}
		if to, ok := m.next(item); ok && room(to) {
			m.take(item, bin)
			m.put(item, to)
		}
	}
}

// sheds reports whether an item that has not moved yet should leave a bin before others.
func (m *matching) sheds(item, bin, spare int) bool {
	return m.shed != nil && m.shed(item, bin, spare) && m.settled(item)
}

// settled reports whether no replica of an item has moved so far.
func (m *matching) settled(item int) bool {
	for _, bin := range m.on[item] {
		if !slices.Contains(m.was[item], bin) {
			return false
		}
	}
	return true
}

// supply moves items into bins that are below their share.
func (m *matching) supply() {
	for bin := range m.want {
		for m.trimmed && m.needs(bin) && m.augment(m.givers(), func(b int) bool { return b == bin }, -1, 0) {
		}
		m.supplyBin(bin, func(item, giver int) bool { return m.price(item, giver, bin) == 0 })
		for _, spare := range []int{1, 0} {
			m.supplyBin(bin, func(item, giver int) bool { return m.sheds(item, giver, spare) })
		}
		m.supplyBin(bin, func(item, _ int) bool { return m.settled(item) })
		m.supplyBin(bin, func(int, int) bool { return true })
		for m.needs(bin) && m.augment(m.givers(), func(b int) bool { return b == bin }, -1, anyCost) {
		}
	}
}

// givers lists the bins that can give an item away.
func (m *matching) givers() []int {
	var bins []int
	for bin := range m.want {
		if m.spare(bin) {
			bins = append(bins, bin)
		}
	}
	return bins
}

// supplyBin moves some items directly into one bin.
func (m *matching) supplyBin(bin int, some func(item, giver int) bool) {
	for giver := range m.want {
		for _, item := range m.items[giver] {
			if !m.needs(bin) {
				return
			}
			if !m.spare(giver) {
				break
			}
			if m.holds(item, giver) && m.takes(item, bin) && some(item, giver) {
				m.take(item, giver)
				m.put(item, bin)
			}
		}
	}
}

// price is the cost of moving an item: 1 if it leaves one of its original bins for a new
// one, 0 if it has moved already or returns.
func (m *matching) price(item, from, to int) int {
	if slices.Contains(m.was[item], from) && !slices.Contains(m.was[item], to) {
		return 1
	}
	return 0
}

// force gives items the least loaded bins if the shares do not allow their slots.
func (m *matching) force() {
	for item := range m.on {
		for len(m.on[item]) < m.slots[item] {
			others := m.others(item)
			if len(others) == 0 {
				break
			}
			m.put(item, slices.MinFunc(others, m.compareExcess))
		}
	}
}

// others lists the allowed bins that do not hold an item.
func (m *matching) others(item int) []int {
	var bins []int
	for _, bin := range m.allowed(item) {
		if !m.holds(item, bin) {
			bins = append(bins, bin)
		}
	}
	return bins
}

func (m *matching) holds(item, bin int) bool { return slices.Contains(m.on[item], bin) }

// takes reports whether a bin is allowed for an item and does not hold it.
func (m *matching) takes(item, bin int) bool {
	return !m.holds(item, bin) && (m.choices == nil || slices.Contains(m.choices[item], bin))
}

func (m *matching) put(item, bin int) {
	m.on[item] = append(m.on[item], bin)
	m.items[bin] = append(m.items[bin], item)
	m.load[bin]++
}

func (m *matching) take(item, bin int) {
	m.on[item] = slices.DeleteFunc(m.on[item], func(b int) bool { return b == bin })
	m.load[bin]--
	if m.moved != nil {
		m.moved(item, bin)
	}
}
