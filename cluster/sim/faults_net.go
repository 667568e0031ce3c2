package sim

import (
	"fmt"
	"slices"
	"time"
)

// injectSplit splits the cluster: in halves, a minority, or a single node from the others;
// in two groups that are joined by one node; or so that each node sees another majority.
func injectSplit(f *injection) (string, func()) {
	order := f.shuffled()
	n := len(order)
	if n < 2 {
		return "", nil
	}
	if n >= 5 && f.rng.IntN(4) == 0 {
		f.w.probe("each node saw a majority, and no two the same")
		return "each node sees its neighbors only", f.cutAll(ringOf(order))
	}
	if n >= 3 && f.rng.IntN(5) == 0 {
		f.w.probe("two halves met at one node only")
		bridge, left := order[0], order[1:1+(n-1)/2]
		return fmt.Sprintf("nodes %v from the rest, except node %d", left, bridge), f.cutAll(linksBetween(left, order[1+len(left):]))
	}
	side := order[:1+f.rng.IntN(n-1)]
	if f.rng.IntN(2) == 0 {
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

func injectOneWay(f *injection) (string, func()) {
	order := f.shuffled()
	if len(order) < 2 {
		return "", nil
	}
	a := order[0]
	if f.rng.IntN(2) == 0 {
		b := order[1]
		return fmt.Sprintf("node %d to node %d", a, b), f.cutAll([][2]int{{a, b}})
	}
	var links [][2]int
	inbound := f.rng.IntN(2) == 0
	for _, b := range order[1:] {
		if inbound {
			links = append(links, [2]int{b, a})
		} else {
			links = append(links, [2]int{a, b})
		}
	}
	return fmt.Sprintf("node %d and the rest, inbound %v", a, inbound), f.cutAll(links)
}

func injectPair(f *injection) (string, func()) {
	order := f.shuffled()
	if len(order) < 2 {
		return "", nil
	}
	a, b := order[0], order[1]
	return fmt.Sprintf("nodes %d and %d", a, b), f.cutAll([][2]int{{a, b}, {b, a}})
}

// injectClog delays all messages on one link.
func injectClog(f *injection) (string, func()) {
	order := f.shuffled()
	if len(order) < 2 {
		return "", nil
	}
	a, b := order[0], order[1]
	wait := between(f.rng, 50*time.Millisecond, 5*time.Second)
	f.w.net.links[a][b].clogged = f.w.now + int64(wait)
	return fmt.Sprintf("node %d to node %d for %v", a, b, wait), nil
}

// injectFlapping disconnects and reconnects a node repeatedly.
func injectFlapping(f *injection) (string, func()) {
	order := f.shuffled()
	if len(order) < 2 {
		return "", nil
	}
	node, others := order[:1], order[1:]
	if f.rng.IntN(2) == 0 {
		others = others[:1]
	}
	every, on := between(f.rng, 100*time.Millisecond, 2500*time.Millisecond), true
	open := f.cutAll(linksBetween(node, others))
	cut := true
	f.again(every, &on, func(int) {
		if cut = !cut; cut {
			open = f.cutAll(linksBetween(node, others))
		} else {
			open()
		}
	})
	return fmt.Sprintf("node %d and nodes %v, every %v", node[0], others, every), func() {
		if on = false; cut {
			open()
		}
	}
}

// injectReset breaks the connections of a node, which reconnects at once. Messages in
// flight are lost.
func injectReset(f *injection) (string, func()) {
	h := f.anyone()
	if h == nil {
		return "", nil
	}
	for other := range f.w.hosts {
		if other != h.index {
			f.w.net.reset(h.index, other)
			f.w.net.reset(other, h.index)
		}
	}
	return fmt.Sprintf("node %d", h.index), nil
}

func injectBadNetwork(f *injection) (string, func()) {
	r := f.rng
	bad := goodNetwork()
	if r.IntN(2) == 0 {
		bad.loss = r.Float64() * 0.3
	}
	if r.IntN(2) == 0 {
		bad.duplicate = r.Float64() * 0.3
	}
	if r.IntN(2) == 0 {
		bad.reorder = r.Float64() * 0.5
	}
	if r.IntN(4) == 0 {
		bad.replay = 0.01
	}
	if r.IntN(2) == 0 {
		bad.delayMax = between(r, time.Millisecond, 150*time.Millisecond)
	}
	f.w.net.conditions = bad
	return fmt.Sprintf("%+v", bad), func() { f.w.net.conditions = goodNetwork() }
}

// cutAll cuts links and returns the function that restores them.
func (in *injection) cutAll(links [][2]int) func() {
	for _, l := range links {
		in.w.net.setCut(l[0], l[1], 1)
	}
	return func() {
		for _, l := range links {
			in.w.net.setCut(l[0], l[1], -1)
		}
	}
}
