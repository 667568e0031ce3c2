// Package fault is part of the engine: it lets simulations and chaos runs inject faults and
// defects at named places in the code. It has no effect in production.
//
//   - A fault point, fault.Here(p, "replica.beforeSend"), marks a place where a node may
//     crash or pause. Use fault.Fails before a step that can fail.
//   - A state, fault.Reached, marks a situation in which guarantees are most easily
//     broken. Long simulations must reach all of them.
//   - A planted defect, fault.Planted(p, "no-dedup"), disables a safety property. Only a
//     simulation can turn it on, and its checkers must detect each one.
//
// The idea is FoundationDB's BUGGIFY and CODE_PROBE. Names are literals in the call, so
// that a text search finds them.
package fault

// Points is implemented by the simulation or the chaos run. It is called on the node's
// loop only.
type Points interface {
	// Here is called when the code passes the named point. It may crash the node: from
	// then on nothing that the node does reaches its disk or the network, although the
	// code runs on for a moment.
	Here(point string)
	// Fails is Here before a step that can fail, and reports whether it has to fail.
	Fails(point string) bool
	// Reached records that a state was reached.
	Reached(state string)
	// Planted reports whether the named defect is turned on.
	Planted(defect string) bool
}

// Here passes the named point. A nil Points injects no faults.
func Here(p Points, point string) {
	if p != nil {
		p.Here(point)
	}
}

// Fails passes the named point and reports whether the next step has to fail. With a nil
// Points it returns false.
func Fails(p Points, point string) bool {
	return p != nil && p.Fails(point)
}

// Reached records that the named state was reached.
func Reached(p Points, state string) {
	if p != nil {
		p.Reached(state)
	}
}

// Planted reports whether the named defect is turned on. With a nil Points it returns
// false.
func Planted(p Points, defect string) bool {
	return p != nil && p.Planted(defect)
}
