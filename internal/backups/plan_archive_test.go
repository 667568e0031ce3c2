package backups

import (
	"slices"
	"testing"
	"time"
)

func TestRecoveryPointFollowsBackupsAndGaps(t *testing.T) {
	at := func(minute int) time.Time { return time.Date(2026, 12, 1, 9, minute, 0, 0, time.UTC) }
	s := &ScheduleState{}
	s.Set(Schedule{Location: "/b", EveryMillis: 1e9, Keep: 2, LogEveryMillis: 5000}, at(0))
	chain := ChainState{Base: Base{Epoch: 7}}
	backUp := func(minute int) {
		t.Helper()
		chain.Base.Needs = at(minute - 1)
		s.Begin("c1", "n1", at(minute))
		check(t, s.Succeed(s.SetBase(chain.Base), Result{Time: at(minute)}))
	}
	want := func(now int, point time.Time, behind, needsBase bool, gaps ...Gap) {
		t.Helper()
		v := s.ArchiveView(chain, at(now))
		open := len(gaps) > 0 && gaps[len(gaps)-1].To.IsZero()
		if !v.RecoveryPoint.Equal(point) || v.Behind != behind || v.Gap != open || !slices.Equal(v.Gaps, gaps) ||
			s.NeedsBase(chain.Base) != needsBase {
			t.Errorf("at minute %d: %+v; needs a base backup: %v", now, v, s.NeedsBase(chain.Base))
		}
	}
	want(0, time.Time{}, false, false)
	want(2, time.Time{}, true, false)
	backUp(2) // before the chain had started
	chain.Base.Running = true
	chain.Complete = at(5)
	want(5, at(2), true, true)
	backUp(6)
	want(6, at(6), false, false)
	chain.Complete = at(10)
	want(10, at(10), false, false)
	want(12, at(10), true, false)

	chain.Base.Gaps, chain.Base.Running = 1, false
	chain.Gaps = []Gap{{Number: 1, From: at(10)}}
	want(12, at(10), true, false, Gap{Number: 1, From: at(10)})
	chain.Base.Running = true
	chain.Complete = at(20)
	chain.Gaps[0].To = at(19)
	want(20, at(10), true, true, Gap{Number: 1, From: at(10)})
	backUp(21)
	chain.Complete = at(22)
	want(22, at(22), false, false, Gap{Number: 1, From: at(10), To: at(21)})

	s.retain()
	if from, needed := s.Needs(7); !needed || !from.Equal(at(5)) {
		t.Errorf("the backups need the segments from %v, want %v", from, at(5))
	}
	backUp(23)
	s.retain()
	want(23, at(23), false, false)

	chain = ChainState{Base: Base{Epoch: 8, Running: true}, Complete: at(30)}
	want(30, at(23), true, true)
	if _, needed := s.Needs(8); needed {
		t.Error("a backup needs a chain that began after it")
	}
}

// The new location may be the old directory under another name.
func TestBackupsOfAFormerLocationKeepTheirChain(t *testing.T) {
	now := time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)
	s := &ScheduleState{}
	backUp := func(location string, base Base) {
		t.Helper()
		s.Set(Schedule{Location: location, EveryMillis: 1e9, Keep: 1, LogEveryMillis: 5000}, now)
		s.Begin("c1", "n1", now)
		check(t, s.Succeed(s.SetBase(base), Result{Time: now}))
		s.retain()
	}
	backUp("/a", Base{Epoch: 7, Running: true, Needs: now})
	backUp("/b", Base{Epoch: 8}) // the chain does not continue this backup, so it must stay free to expire
	backUp("/c", Base{Epoch: 8, Running: true, Needs: now.Add(time.Hour)})
	for epoch, want := range map[uint64]time.Time{7: now, 8: now.Add(time.Hour)} {
		if from, needed := s.Needs(epoch); !needed || !from.Equal(want) {
			t.Errorf("chain %d is needed: %t, from %v; want from %v", epoch, needed, from, want)
		}
	}
}
