package faults

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// injectSplit splits the cluster: in halves, a minority, or a single node from the others;
// in two groups that are joined by one node; or so that each node sees another majority.
func injectSplit(f *Fault, order []int) (string, func()) {
	n := len(order)
	if n >= 5 && f.Rand.IntN(4) == 0 {
		f.fleet.Journal.Probe("each node saw a majority, and no two the same")
		return "each node sees its neighbors only", f.cutAll(ringOf(order))
	}
	if n >= 3 && f.Rand.IntN(5) == 0 {
		f.fleet.Journal.Probe("two halves met at one node only")
		bridge, left := order[0], order[1:1+(n-1)/2]
		return fmt.Sprintf("nodes %v from the rest, except node %d", left, bridge), f.cutAll(linksBetween(left, order[1+len(left):]))
	}
	side := order[:1+f.Rand.IntN(n-1)]
	if f.Rand.IntN(2) == 0 {
		side = order[:1]
	}
	var links [][2]int
	for a := range n {
		for b := range n {
			if slices.Contains(side, a) != slices.Contains(side, b) {
				links = append(links, [2]int{a, b})
			}
		}
	}
	return fmt.Sprintf("nodes %v from the rest", side), f.cutAll(links)
}

// linksBetween returns the links between two groups of nodes, in both directions.
func linksBetween(left, right []int) [][2]int {
	var links [][2]int
	for _, a := range left {
		for _, b := range right {
			links = append(links, [2]int{a, b}, [2]int{b, a})
		}
	}
	return links
}

// ringOf returns the links between nodes that are more than a few places apart in a circle.
func ringOf(order []int) [][2]int {
	var links [][2]int
	n := len(order)
	reach := max(1, n/4)
	for i := range n {
		for j := range n {
			apart := (i - j + n) % n
			if apart > reach && n-apart > reach {
				links = append(links, [2]int{order[i], order[j]})
			}
		}
	}
	return links
}

func injectOneWay(f *Fault, order []int) (string, func()) {
	a := order[0]
	if f.Rand.IntN(2) == 0 {
		b := order[1]
		return fmt.Sprintf("node %d to node %d", a, b), f.cutAll([][2]int{{a, b}})
	}
	var links [][2]int
	inbound := f.Rand.IntN(2) == 0
	for _, b := range order[1:] {
		if inbound {
			links = append(links, [2]int{b, a})
		} else {
			links = append(links, [2]int{a, b})
		}
	}
	return fmt.Sprintf("node %d and the rest, inbound %v", a, inbound), f.cutAll(links)
}

func injectPair(f *Fault, order []int) (string, func()) {
	a, b := order[0], order[1]
	return fmt.Sprintf("nodes %d and %d", a, b), f.cutAll([][2]int{{a, b}, {b, a}})
}

// injectClog delays all messages on one link.
func injectClog(f *Fault, order []int) (string, func()) {
	a, b := order[0], order[1]
	wait := virtual.Between(f.Rand, 50*time.Millisecond, 5*time.Second)
	f.fleet.Network.Clog(a, b, wait)
	return fmt.Sprintf("node %d to node %d for %v", a, b, wait), nil
}

// injectFlapping disconnects and reconnects a node repeatedly.
func injectFlapping(f *Fault, order []int) (string, func()) {
	node, others := order[:1], order[1:]
	if f.Rand.IntN(2) == 0 {
		others = others[:1]
	}
	every := virtual.Between(f.Rand, 100*time.Millisecond, 2500*time.Millisecond)
	on := true
	open := f.cutAll(linksBetween(node, others))
	cut := true
	f.again(every, &on, func(int) {
		cut = !cut
		if cut {
			open = f.cutAll(linksBetween(node, others))
		} else {
			open()
		}
	})
	return fmt.Sprintf("node %d and nodes %v, every %v", node[0], others, every), func() {
		on = false
		if cut {
			open()
		}
	}
}

// injectReset breaks the connections of a node, which reconnects at once. Messages in
// flight are lost.
func injectReset(f *Fault, h *machine.Host) (string, func()) {
	for other := range f.fleet.Hosts {
		if other != h.Index {
			f.fleet.Network.Reset(h.Index, other)
			f.fleet.Network.Reset(other, h.Index)
		}
	}
	return fmt.Sprintf("node %d", h.Index), nil
}

func injectBadNetwork(f *Fault) (string, func()) {
	r := f.Rand
	bad := machine.GoodNetwork()
	if r.IntN(2) == 0 {
		bad.Loss = r.Float64() * 0.3
	}
	if r.IntN(2) == 0 {
		bad.Duplicate = r.Float64() * 0.3
	}
	if r.IntN(2) == 0 {
		bad.Reorder = r.Float64() * 0.5
	}
	if r.IntN(4) == 0 {
		bad.Replay = 0.01
	}
	if r.IntN(2) == 0 {
		bad.DelayMax = virtual.Between(r, time.Millisecond, 150*time.Millisecond)
	}
	f.fleet.Network.Conditions = bad
	return bad.String(), func() { f.fleet.Network.Conditions = machine.GoodNetwork() }
}

// cutAll cuts links and returns the function that restores them.
func (f *Fault) cutAll(links [][2]int) func() {
	for _, l := range links {
		f.fleet.Network.SetCut(l[0], l[1], 1)
	}
	return func() {
		for _, l := range links {
			f.fleet.Network.SetCut(l[0], l[1], -1)
		}
	}
}
