package repartition

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// rewind rewinds a backup with one partition.
func (m *memory) rewind(t *testing.T) (*memory, *Survey, *Rewind) {
	survey := NewSurvey(m)
	verify(t, survey)
	rewind := survey.Rewind()
	out := newMemory(1)
	convert := rewind.Converter()
	err := m.Chunks(1, func(c *messages.BackupChunk) error {
		c, err := convert(c)
		out.rows[1] = append(out.rows[1], c.GetRows()...)
		out.applied[1] = c.GetApplied()
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	verify(t, out)
	return out, survey, rewind
}

func TestRewind(t *testing.T) {
	const minute, day = int64(time.Minute), int64(24 * time.Hour)
	date := time.Date(2030, 1, 10, 12, 0, 0, 0, time.UTC).UnixNano()
	was := date + 2*day
	timers := map[string]struct {
		timer *messages.Timer
		want  int64
	}{
		"once":        {&messages.Timer{Due: was + minute}, was + minute},
		"running":     {&messages.Timer{Due: was + minute, Every: 5 * minute}, date + minute},
		"not started": {&messages.Timer{Due: was + day, Every: 5 * minute}, was + day},
		"nightly":     {&messages.Timer{Due: was + day/2, Cron: "0 0 * * *", Zone: "UTC"}, date + day/2},
		"monthly":     {&messages.Timer{Due: date + 21*day + day/2, Cron: "0 0 1 * *", Zone: "UTC"}, date + 21*day + day/2},
	}
	in := newMemory(1)
	id := actor(1)
	in.date, in.applied[1].Time = date, was
	for name, test := range timers {
		in.put(1, rows.TimerKey(0, id, name), &messages.TimerChange{Name: name, Timer: test.timer})
		in.put(1, rows.DueKey(0, test.timer.GetDue(), id, name), nil)
	}
	in.put(1, rows.WorkKey(0, 1), &messages.Work{Id: 1, Kind: id.Kind, Key: id.Key, State: &messages.TaskState{RetryAt: was + minute}})
	in.applied[1].LastWork = 1
	out, survey, rewind := in.rewind(t)
	if restarted, kept := rewind.Timers(); survey.Lead() != 48*time.Hour ||
		out.applied[1].GetTime() != date || restarted != 2 || kept != 3 {
		t.Errorf("lead %v, time %d, %d timers restarted, %d kept", survey.Lead(), out.applied[1].GetTime(), restarted, kept)
	}
	for _, sort := range []string{"timer", "due"} {
		count := 0
		out.each(sort, func(_ uint64, _ *messages.Row, p *rows.Parsed) {
			count++
			if p.Due != timers[p.Name].want {
				t.Errorf("the %s row of %q is due %v after the backup", sort, p.Name, time.Duration(p.Due-date))
			}
		})
		if count != len(timers) {
			t.Errorf("%d %s rows, want %d", count, sort, len(timers))
		}
	}
	out.each("work", func(_ uint64, _ *messages.Row, p *rows.Parsed) {
		if w, _ := p.Value.(*messages.Work); w.GetState().GetRetryAt() != date {
			t.Errorf("the task still waits: %v", w)
		}
	})
}
