package overview

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/cluster/internal/activity"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// The sources of lists. Their methodName has the index in place of a method.
const (
	sourceList     = "list"
	sourceQuestion = "list question"
)

func (n methodName) isList() bool { return n.source == sourceList || n.source == sourceQuestion }

// slowestLists returns the figures of each kind and index, the slowest first.
func (t *traffic) slowestLists() []apitypes.ListFigures {
	counts := map[methodName]*apitypes.ListFigures{}
	seconds := map[methodName]apitypes.Histogram{}
	for _, n := range t.nodes {
		for name, c := range statsOf(n.report) {
			all := activity.CountsOf(c)
			// A mistyped filter says nothing about the cluster: no list has run.
			ran := all.Total() - c.Results["invalid"]
			if !name.isList() || ran == 0 {
				continue
			}
			if counts[name] == nil {
				counts[name] = &apitypes.ListFigures{Kind: name.kind, Index: name.method, Questions: name.source == sourceQuestion}
			}
			l := counts[name]
			l.Count += ran
			l.Failed += ran - all.OK
			if n.seconds > 0 {
				l.PerSec += float64(n.calls[name].Total()) / n.seconds
			}
			seconds[name] = activity.Plus(seconds[name], c.Seconds)
		}
	}
	lists := []apitypes.ListFigures{}
	for name, l := range counts {
		l.PerSec = activity.ThreeDigits(l.PerSec)
		l.P50Millis = activity.ThreeDigits(1000 * activity.Quantile(seconds[name], 0.5))
		l.P99Millis = activity.ThreeDigits(1000 * activity.Quantile(seconds[name], 0.99))
		lists = append(lists, *l)
	}
	slices.SortFunc(lists, func(a, b apitypes.ListFigures) int {
		order := cmp.Or(cmp.Compare(b.P99Millis, a.P99Millis), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Index, b.Index))
		switch {
		case order != 0 || a.Questions == b.Questions:
			return order
		case a.Questions:
			return 1
		}
		return -1
	})
	return lists[:min(len(lists), methodsMax)]
}
