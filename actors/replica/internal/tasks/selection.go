package tasks

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Selection finds the oldest tasks of a node that match a query. It reads only the rows of the tasks that it lists.
type Selection struct {
	Query call.TaskQuery
	// Counts counts all tasks that match.
	Counts call.TaskCounts

	// keys caches the result of selectedKeys.
	keys  []string
	found []candidate
	// full is set once Limit candidates began to wait no later than newest.
	full   bool
	newest int64
}

// candidate is a task that may be listed. If task is nil, the candidate is a queued entry of a table.
type candidate struct {
	since   int64
	task    *call.Task
	waiting *waitingTasks
	entry   entry
}

// Add offers a task that is in memory.
func (s *Selection) Add(t call.Task) {
	if s.Query.Selects(t.Class()) && s.selectsKey(t.Actor.Key) {
		s.Counts[t.Class()]++
		s.offer(candidate{since: t.Since.UnixNano(), task: &t})
	}
}

func (s *Selection) selectedKeys() []string {
	if s.keys == nil {
		s.keys = protocol.SelectedKeys(s.Query.Key)
	}
	return s.keys
}

func (s *Selection) selectsKey(key string) bool {
	return s.Query.Key == "" || slices.Contains(s.selectedKeys(), key)
}

func (s *Selection) offer(c candidate) {
	if s.Query.Limit <= 0 || (s.full && c.since >= s.newest) {
		return
	}
	s.found = append(s.found, c)
	if len(s.found)/2 >= s.Query.Limit {
		s.cut()
		s.full, s.newest = true, s.found[len(s.found)-1].since
	}
}

func (s *Selection) cut() {
	slices.SortStableFunc(s.found, func(a, b candidate) int { return cmp.Compare(a.since, b.since) })
	s.found = s.found[:min(len(s.found), max(s.Query.Limit, 0))]
}

// List returns the oldest tasks, oldest first. It ends early once it has read the given number of bytes of rows.
func (s *Selection) List(bytes int) []call.Task {
	s.cut()
	var list []call.Task
	for _, c := range s.found {
		if c.task != nil {
			list = append(list, *c.task)
			continue
		}
		if bytes <= 0 {
			break
		}
		bytes -= int(c.entry.kib) << 10
		switch t, readable := c.waiting.describe(c.entry); {
		case !readable:
		case s.selectsKey(t.Actor.Key):
			list = append(list, t)
		default: // another key has the same hash
			s.Counts[t.Class()]--
		}
	}
	slices.SortFunc(list, func(a, b call.Task) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.ID, b.ID)) })
	return list
}

// Select offers the tasks without an attempt. The pools offer the tasks with an attempt.
func (tb *Table) Select(s *Selection) {
	for _, t := range tb.open.inMemory {
		if t.counted {
			s.Add(Describe(t.pt.Number, t.row, t.uid, call.TaskWaiting, t.since))
		}
	}
	if s.Query.Key == "" {
		s.addQueued(tb.waiting, 0, math.MaxUint64)
		return
	}
	for _, key := range s.selectedKeys() {
		first := hashOf(key, "") &^ labelBits
		s.addQueued(tb.waiting, first, first|labelBits)
	}
}

// addQueued offers the queued tasks in a range of hashes.
func (s *Selection) addQueued(wt *waitingTasks, first, last uint64) {
	for _, l := range wt.lines {
		wt.hasReady(l)
		s.addEntries(wt, l, l.waitingClass(), first, last)
		s.addEntries(wt, l, l.class(call.TaskRetrying), first, last)
	}
}

func (s *Selection) addEntries(wt *waitingTasks, l *line, class call.TaskClass, first, last uint64) {
	ready, count := class.State == call.TaskWaiting, 0
	if !s.Query.Selects(class) || (ready && l.waitingLen() == 0) || (!ready && l.waitingLen() == l.len) {
		return
	}
	for e := range l.between(first, last) {
		if ready == e.waits() {
			count++
			s.offer(candidate{since: int64(e.since) * int64(time.Second), waiting: wt, entry: e})
		}
	}
	if count > 0 {
		s.Counts[class] += count
	}
}

// describe returns a queued task for a list, unless its row is damaged.
func (wt *waitingTasks) describe(e entry) (info call.Task, readable bool) {
	pt := wt.open.partitions[e.offset]
	var row *taskRow
	if t := wt.open.inMemory[taskID{pt.Number, e.id}]; t != nil {
		row = t.row
	} else {
		row = wt.open.readQueued(e)
	}
	if row == nil {
		return info, false
	}
	id := protocol.TaskIDOf(wt.Env.Table().GetClusterId(), pt.Number, row)
	info = Describe(pt.Number, row, id, call.TaskWaiting, int64(e.since)*int64(time.Second))
	if e.waits() {
		info.Limited = wt.byName[nameOf(row)].waitingClass().Limited
	} else {
		info.State = call.TaskRetrying
		info.RetryAt = time.Unix(0, e.due)
	}
	return info, true
}
