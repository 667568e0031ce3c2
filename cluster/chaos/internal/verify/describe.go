package verify

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
)

// Describe returns at most so many lines about the newest turns of some actors, oldest first. Their times
// count from zero.
func (c *Checker) Describe(ids []actors.ActorID, lines int) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	type described struct {
		at    int64
		lines []string
	}
	var turns []described
	for i, id := range ids {
		if slices.Contains(ids[:i], id) {
			continue
		}
		var before []byte
		path := c.stream.Recent(id)
		for j, t := range path {
			if !t.Restored() && j+lines >= len(path) {
				text, effects := c.stream.Describe(t.Turn, before, t.State.State)
				d := described{t.At, []string{fmt.Sprintf("%7.3f s  %s", time.Duration(t.At).Seconds(), text)}}
				for _, effect := range effects {
					d.lines = append(d.lines, "             "+effect)
				}
				turns = append(turns, d)
			}
			before = t.State.State
		}
	}
	slices.SortStableFunc(turns, func(a, b described) int { return cmp.Compare(a.at, b.at) })
	var text []string
	for _, d := range slices.Backward(turns) {
		if len(text) > 0 && len(text)+len(d.lines) > lines {
			break
		}
		text = append(d.lines, text...)
	}
	return text[:min(len(text), lines)]
}
