package memory

import (
	"strings"
	"testing"
)

const mib, gib = 1 << 20, 1 << 30

func TestBudgetAndItsSource(t *testing.T) {
	for _, c := range []struct {
		asked, total, limit, budget int
		source                      string
	}{
		{512 * mib, 16 * gib, gib, 512 * mib, Configured},
		{0, 16 * gib, 5 * gib, 4 * gib, Cgroup},
		{0, 16 * gib, 0, 8 * gib, Machine},
		{0, 16 * gib, 300 * mib, Min, Cgroup},
		{8 * gib, 16 * gib, 5 * gib, 4 * gib, Cgroup},
		{0, 0, 0, 2 * gib, Assumed},
	} {
		if p := (Request{Budget: c.asked}).planFor(c.total, c.limit, 0); p.Budget != c.budget || p.Source != c.source {
			t.Errorf("%+v: got %s from %s", c, Format(p.Budget), p.Source)
		}
	}
}

func TestBudgetNeverExceedsTheLimit(t *testing.T) {
	for _, limit := range []int{4 * mib, 64 * mib, Min - 1, Min, Min + 1, 320 * mib, gib} {
		for _, asked := range []int{0, Min, 512 * mib, 64 * gib} {
			budget := Request{Budget: asked}.planFor(16*gib, limit, 0).Budget
			if err := checkLimit(limit); (err != nil) != (budget > limit) {
				t.Errorf("limit %s, --memory %s: got %s and %v", Format(limit), Format(asked), Format(budget), err)
			}
		}
	}
}

func TestPartsFitTheBudget(t *testing.T) {
	for budget := Min; budget <= 64*gib; budget += budget / 3 {
		p := Request{Budget: budget}.planFor(0, 0, 0)
		if sum := p.GoLimit(0) + p.Outside + p.Margin; sum > budget {
			t.Errorf("%s: the process may take %s", Format(budget), Format(sum))
		}
		sum := p.Activations + p.Unwritten + p.Calls + p.Watches
		if heap := p.heapWithin(p.Budget); sum > heap/2 {
			t.Errorf("%s: the parts take %s of a heap of %s", Format(budget), Format(sum), Format(heap))
		}
	}
}

// Slow clients can fill all these at once, and the Governor cannot shrink them. The factors are those of package api.
func TestSlowClientsFitBesideTheShrunkenParts(t *testing.T) {
	for budget := Min; budget <= 64*gib; budget += budget / 3 {
		p := Request{Budget: budget}.planFor(0, 0, 0)
		const (
			incomplete     = 1
			newConnections = 0.5
			handlers       = 1
			windows        = 0.25
			unreadReplies  = 6
		)
		slow := float64(p.Requests)*(incomplete+newConnections+handlers+windows) + float64(p.Calls)*unreadReplies
		shrunken := shareMin * float64(p.Activations+p.Unwritten+p.Calls+p.Sessions+p.Sends+p.IdleConnections)
		if heap := p.heapWithin(budget); slow+shrunken > float64(heap) {
			t.Errorf("%s: %s and %s exceed the heap of %s", Format(budget), Format(int(slow)), Format(int(shrunken)), Format(heap))
		}
	}
}

func TestDefaultLinksOfEarlierReleasesFitTheRecommendedBudget(t *testing.T) {
	for budget, want := range map[int]int{Min: 1843, 512 * mib: 4096} {
		if got := (Request{Budget: budget}).planFor(0, 0, 0).Links; got != want {
			t.Errorf("%s: %d links, want %d", Format(budget), got, want)
		}
	}
}

// docs/operating/capacity.md has these figures.
func TestDocumentedSizes(t *testing.T) {
	for budget, want := range map[int][5]int{
		256 * mib: {8, 16, 48, 9, 6000}, 512 * mib: {16, 32, 112, 21, 14_000}, gib: {32, 64, 240, 45, 30_000},
		2 * gib: {64, 128, 496, 93, 50_000}, 8 * gib: {64, 512, 2288, 429, 50_000},
	} {
		p := Request{Budget: budget}.planFor(0, 0, 0)
		if got := [5]int{p.MemTable / mib, p.Cache / mib, p.Activations / mib, p.Calls / mib, p.LiveQueries}; got != want {
			t.Errorf("%s: got %v, want %v", Format(budget), got, want)
		}
	}
}

func TestSharedMachineGetsModestParts(t *testing.T) {
	shared := Request{}.planFor(64*gib, 0, 0)
	reserved := Request{Budget: sharedMax}.planFor(64*gib, 0, 0)
	if shared.Activations != reserved.Activations || shared.Cache != reserved.Cache {
		t.Errorf("got %+v, want the parts of %+v", shared, reserved)
	}
}

func TestPartsFitGOMEMLIMIT(t *testing.T) {
	for _, budget := range []int{0, 8 * gib} {
		if p := (Request{Budget: budget}).planFor(64*gib, 0, 600*mib); p.Activations > 200*mib {
			t.Errorf("budget %d: active actors get %s", budget, Format(p.Activations))
		}
	}
}

func TestMemoryOutsideTheHeapShrinksIt(t *testing.T) {
	p := Request{Budget: gib}.planFor(0, 0, 0)
	got := p.GoLimit(p.Outside + 100*mib)
	if want := p.GoLimit(0) - 100*mib; got != want {
		t.Errorf("got %s, want %s", Format(got), Format(want))
	}
	if got := p.GoLimit(2 * gib); got != heapMin {
		t.Errorf("got %s, want the minimum", Format(got))
	}
}

func TestSmallBudgetsAreRefused(t *testing.T) {
	for r, want := range map[Request]string{
		{Budget: 512}: "is 512B; the minimum is 256MiB", {Budget: -1}: "the minimum is 256MiB",
		{Budget: 512 * mib, MemTable: 128 * mib}: "too little for memtables of 128MiB",
	} {
		if err := r.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", r, err, want)
		}
	}
	if err := (Request{Budget: Min}).Check(); err != nil {
		t.Error(err)
	}
}

func TestShareFollowsTheHeap(t *testing.T) {
	var g Governor
	g.step(1, 0.9)
	cut := g.Share()
	if cut >= 1 {
		t.Fatalf("the share is %v with a full heap", cut)
	}
	for range 100 {
		g.step(1, 0.9)
	}
	if g.Share() != cut {
		t.Errorf("the share fell to %v without a new measurement", g.Share())
	}
	for cycle := range uint64(20) {
		g.step(2+cycle, 0.9)
	}
	if !g.Exhausted() || g.Share() != shareMin {
		t.Errorf("the share is %v, want its minimum", g.Share())
	}
	for range 60 * ticksPerStep {
		g.step(30, 0.2)
	}
	if g.Share() != 1 {
		t.Errorf("the share is %v with an empty heap", g.Share())
	}
}
