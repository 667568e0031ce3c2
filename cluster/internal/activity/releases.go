package activity

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// release is the sum of the nodes' records of a release.
type release struct {
	apitypes.ReleaseView

	turns byMethod
}

// releaseSums is indexed by name.
type releaseSums map[string]*release

func (all releaseSums) add(node string, part record) {
	for name, turns := range part.Turns {
		if all[name] == nil {
			all[name] = &release{ReleaseView: apitypes.ReleaseView{Name: name, Nodes: []string{}}}
		}
		all[name].turns = all[name].turns.plus(turns)
	}
	for i, d := range part.Deploys {
		r := all[d.Release]
		if r == nil {
			continue
		}
		if r.Started.IsZero() || d.Time.Before(r.Started) {
			r.Started = d.Time
		}
		period := apitypes.BuildPeriod{Checksum: d.Checksum, Source: d.Source, Platform: d.Platform, Started: d.Time}
		if i == len(part.Deploys)-1 {
			r.Nodes = append(r.Nodes, node)
		} else {
			period.Ended = part.Deploys[i+1].Time
		}
		if period.Ended.After(r.Ended) {
			r.Ended = period.Ended
		}
		r.Builds = append(r.Builds, period)
	}
}

// releases compares two releases. The defaults are the newest one, and its baseline.
func (r *Reader) releases(ctx context.Context, older, newer string) (*apitypes.ReleasesView, error) {
	all := releaseSums{}
	var histories [][]apitypes.Deploy
	missing := r.each(ctx, apitypes.ReleasesPath, r.Own.turnsPart(), func(node string, part record) {
		all.add(node, part)
		histories = append(histories, part.Deploys)
	})
	view := &apitypes.ReleasesView{Missing: missing}
	names := slices.SortedFunc(maps.Keys(all), func(a, b string) int { return all[b].Started.Compare(all[a].Started) })
	for _, name := range []string{older, newer} {
		if name != "" && all[name] == nil {
			text := fmt.Sprintf("the nodes have no record of the release %.80q, only of %s", name, strings.Join(names, ", "))
			if len(missing) > 0 {
				text += "; " + english.Nodes(missing) + " did not answer"
			}
			return nil, &actors.Error{Code: actors.CodeNotFound, Message: text}
		}
	}
	for _, name := range names {
		view.Releases = append(view.Releases, all[name].view())
	}
	view.New = cmp.Or(newer, names[0])
	view.Old = cmp.Or(older, baseline(names[slices.Index(names, view.New)+1:], histories, all[view.New].Started))
	view.Methods = compare(cmp.Or(all[view.Old], &release{}).turns, all[view.New].turns)
	return view, nil
}

// baseline returns the release that most nodes ran just before a time. A tie goes to the older one, because the newer one was a
// canary. Without any such node, it returns the first candidate. The candidates are sorted from the newest.
func baseline(candidates []string, histories [][]apitypes.Deploy, before time.Time) string {
	nodes := map[string]int{}
	for _, deploys := range histories {
		for _, d := range slices.Backward(deploys) {
			if d.Time.Before(before) {
				nodes[d.Release]++
				break
			}
		}
	}
	best := cmp.Or(candidates...)
	for _, name := range candidates {
		if nodes[name] >= max(nodes[best], 1) {
			best = name
		}
	}
	return best
}

func (r *release) view() apitypes.ReleaseView {
	v := r.ReleaseView
	v.TurnFigures = figuresOf(r.turns.sum())
	v.Builds = mergePeriods(v.Builds)
	slices.Sort(v.Nodes)
	if len(v.Nodes) > 0 {
		v.Ended = time.Time{}
	}
	return v
}

// mergePeriods joins the overlapping periods of each executable.
func mergePeriods(periods []apitypes.BuildPeriod) (merged []apitypes.BuildPeriod) {
	slices.SortStableFunc(periods, func(a, b apitypes.BuildPeriod) int { return a.Started.Compare(b.Started) })
	for _, p := range periods {
		i := slices.IndexFunc(merged, func(m apitypes.BuildPeriod) bool {
			return m.Checksum == p.Checksum && (m.Ended.IsZero() || !m.Ended.Before(p.Started))
		})
		switch {
		case i < 0:
			merged = append(merged, p)
		case merged[i].Ended.IsZero():
		case p.Ended.IsZero(), p.Ended.After(merged[i].Ended):
			merged[i].Ended = p.Ended
		}
	}
	return merged
}

func figuresOf(c Counts) apitypes.TurnFigures {
	return apitypes.TurnFigures{
		Turns: c.Total(), Rejected: c.Rejected, Failed: c.Failed, P50Millis: c.millis(0.5), P99Millis: c.millis(0.99),
	}
}

// The changes of a method, the worst first.
const failsMore, rejectsMore, slower = "fails more", "rejects more", "slower"

func compare(older, newer byMethod) []apitypes.MethodComparison {
	list := []apitypes.MethodComparison{}
	for _, name := range slices.Sorted(maps.Keys(older.plus(newer))) {
		m := apitypes.MethodComparison{Old: figuresOf(older[name]), New: figuresOf(newer[name])}
		m.Kind, m.Method, _ = strings.Cut(name, ".")
		if older != nil {
			m.Change = changeOf(m.Old, m.New)
		}
		list = append(list, m)
	}
	order := []string{failsMore, rejectsMore, slower, ""}
	slices.SortStableFunc(list, func(a, b apitypes.MethodComparison) int {
		return cmp.Or(slices.Index(order, a.Change)-slices.Index(order, b.Change), cmp.Compare(b.New.Failed, a.New.Failed))
	})
	return list
}

// changeOf names a change that is too large for chance.
func changeOf(older, newer apitypes.TurnFigures) string {
	const turnsMin, slowerMillis = 20, 0.1
	switch {
	case newer.Failed > 0 && older.Failed == 0, rose(older.Failed, older.Turns, newer.Failed, newer.Turns):
		return failsMore
	case rose(older.Rejected, older.Turns, newer.Rejected, newer.Turns):
		return rejectsMore
	case min(older.Turns, newer.Turns) >= turnsMin && newer.P50Millis > 2*older.P50Millis+slowerMillis:
		return slower
	}
	return ""
}

// rose reports whether a share has grown by half, and by three standard errors.
func rose(oldCount, oldTotal, newCount, newTotal uint64) bool {
	if oldTotal == 0 || newTotal == 0 {
		return false
	}
	before, after := float64(oldCount)/float64(oldTotal), float64(newCount)/float64(newTotal)
	pooled := float64(oldCount+newCount) / float64(oldTotal+newTotal)
	standardError := math.Sqrt(pooled * (1 - pooled) * (1/float64(oldTotal) + 1/float64(newTotal)))
	return after > 1.5*before && after-before > 3*standardError
}
