package nodeapi

import (
	"context"
	"errors"
	"math"
	"net/http"
	"net/url"
	"strconv"
)

// stepPagesMax limits the pages that NewestSteps reads. A page has about 512 KiB, or one larger step.
const stepPagesMax = 8

// NewestSteps returns a run with up to limit steps: the newest of its first before steps, or of all if before is 0. It
// returns fewer steps if they are large.
func (r RunReader) NewestSteps(ctx context.Context, run RunRef, before uint32, limit int) (*RunTimeline, error) {
	type page struct {
		RunTimeline
		NextOffset int
	}
	if before == 0 {
		before = math.MaxUint32
	}
	var all *RunTimeline
	for pages := 1; ; pages++ {
		query := url.Values{"before": {strconv.FormatUint(uint64(before), 10)}, "limit": {strconv.Itoa(limit)}}
		if all != nil {
			query = url.Values{"before": {strconv.Itoa(all.Offset)}, "limit": {strconv.Itoa(limit - len(all.Steps))}, "input": {"false"}}
		}
		p, err := get[page](ctx, r, run.Path()+"/timeline", query)
		problem, _ := errors.AsType[*ProblemError](err)
		switch {
		case problem != nil && problem.Status == http.StatusBadRequest, p.NextOffset > 0:
			return r.Timeline(ctx, run) // an earlier release pages only forward, and has only short journals
		case err != nil:
			return nil, err
		case all == nil:
			all = &p.RunTimeline
		case p.Info.Round != all.Info.Round || !p.Info.StartTime.Equal(all.Info.StartTime): // the journal is gone
			all, pages = nil, 0
			continue
		default:
			all.Steps = append(p.Steps, all.Steps...)
			all.Offset = p.Offset
		}
		if all.Offset == 0 || len(all.Steps) >= limit || pages == stepPagesMax {
			return all, nil
		}
	}
}
