package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/consistency"
)

// Excerpt is a part of an actor's history for display, in the order in which the operations
// began.
type Excerpt struct {
	Actor string  `json:"actor"`
	Why   string  `json:"why"`
	Ops   []Shown `json:"operations"`
}

// Shown is one operation of an excerpt.
type Shown struct {
	Text string `json:"text"`
	// Class is "acked", "refused", "unknown" or, where no order explains the answer,
	// "stuck".
	Class string `json:"class"`
	// From and To are where the operation began and ended, in percent of the excerpt.
	// Operations that overlap may have run in either order.
	From float64 `json:"from"`
	To   float64 `json:"to"`
	// Took is how long the caller waited, in milliseconds.
	Took float64 `json:"took_ms"`
}

// excerptOps is how many operations an excerpt shows before and after the selected one.
const excerptOps = 10

// excerpt returns the history of an actor around one operation.
func excerpt(ops []*consistency.Op, about *consistency.Op, stuck []*consistency.Op, why string) Excerpt {
	ops = slices.Clone(ops)
	slices.SortFunc(ops, func(a, b *consistency.Op) int { return cmp.Compare(a.Call, b.Call) })
	at := slices.Index(ops, about)
	ops = ops[max(0, at-excerptOps):min(len(ops), at+excerptOps+1)]
	e := Excerpt{Actor: about.Actor.String(), Why: why}
	// Starts and ends are drawn at equal distances, because most of the time nothing
	// happens.
	var moments []int64
	for _, op := range ops {
		moments = append(moments, op.Call, op.Return)
	}
	slices.Sort(moments)
	moments = slices.Compact(moments)
	place := func(moment int64) float64 {
		i, _ := slices.BinarySearch(moments, moment)
		return 100 * float64(i) / float64(max(len(moments)-1, 1))
	}
	for _, op := range ops {
		class := op.Outcome.String()
		if slices.Contains(stuck, op) {
			class = "stuck"
		}
		took := max(float64(op.ReturnTime-op.CallTime)/1e6, 0)
		e.Ops = append(e.Ops, Shown{Text: brief(op), Class: class, From: place(op.Call), To: place(op.Return), Took: took})
	}
	return e
}

// briefMax limits the text of an operation.
const briefMax = 160

// brief describes an operation.
func brief(op *consistency.Op) string {
	text := []rune(strings.Replace(op.String(), op.Actor.String()+" ", "", 1))
	if len(text) <= briefMax {
		return string(text)
	}
	return fmt.Sprintf("%s ... %s", string(text[:briefMax/2]), string(text[len(text)-briefMax/2:]))
}
