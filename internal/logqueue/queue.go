// Package logqueue keeps a slow, stalled or broken log from stopping its writers.
//
// Another goroutine writes each line. Its author waits for that, so a healthy log is complete when the process crashes. But
// all authors together have only a small allowance of time. Beyond it, lines wait in memory, and then are dropped and counted.
// The exception is a line with a value that can't be copied: its author waits for as long as the log's handler has that value.
package logqueue

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// bytesMax limits the waiting lines, each of which counts for its text and lineBytes.
	bytesMax, lineBytes = 4 << 20, 192
	// Authors wait for at most waitMax in a row, which is less than a tick, and for one part in waitShare of all time.
	waitMax, waitShare = 50 * time.Millisecond, 20
	// behindAfter is the age of the oldest line from which a log gets no values that can't be copied.
	behindAfter = time.Second
	// flushMax limits a flush.
	flushMax = 2 * time.Second
	// reportInterval is the time between the reports of a log that never catches up.
	reportInterval = 10 * time.Second
)

// A Queue writes lines in order. It is safe for concurrent use, and has a goroutine only while it has lines.
type Queue struct {
	// report writes a line about dropped lines, past the queue. It may be nil.
	report func(dropped uint64) error
	// reportedAt belongs to the goroutine that writes.
	reportedAt time.Time
	// catchesPipes means that SIGPIPE is caught while lines are written, and only then, because the process is another program's.
	catchesPipes bool

	mu sync.Mutex
	// The first of lines is being written, since progress.
	lines    []line
	bytes    int
	progress time.Time
	// rested is when the allowance for waiting is whole again.
	rested            time.Time
	dropped, reported uint64
}

type line struct {
	write func() error
	bytes int
	added time.Time
	done  chan struct{}
}

// New returns a queue. Once its log works again after a loss, it calls report, unless that is nil.
func New(report func(dropped uint64) error) *Queue { return &Queue{report: report} }

// Add queues the function that writes a line of some size. If that fails, the line counts as dropped.
func (q *Queue) Add(size int, write func() error) {
	began := time.Now()
	l := line{write: write, bytes: size + lineBytes, added: began, done: make(chan struct{})}
	allowance, _ := q.push(l)
	if allowance <= 0 {
		return
	}
	l.await(allowance)
	q.mu.Lock()
	defer q.mu.Unlock()
	debt := max(q.rested.Sub(began), 0) + waitShare*time.Since(began)
	q.rested = began.Add(min(debt, 2*waitShare*waitMax))
}

// lend is Add for a function that reads its author's memory, and so must not run after lend has returned. If the log is behind, the
// queue calls later instead.
func (q *Queue) lend(size int, write, later func() error) {
	var lent atomic.Pointer[func() error]
	lent.Store(&write)
	l := line{bytes: size + lineBytes, added: time.Now(), done: make(chan struct{}), write: func() error {
		if write := lent.Swap(nil); write != nil {
			return (*write)()
		}
		return later()
	}}
	if _, behind := q.push(l); behind < behindAfter {
		l.await(behindAfter - behind)
	}
	if lent.Swap(nil) == nil {
		<-l.done
	}
}

// push returns how long the line's author may wait, and how far the log is behind.
func (q *Queue) push(l line) (allowance, behind time.Duration) {
	now := l.added
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case len(q.lines) == 0:
		q.progress = now
		go q.run(l)
	case q.bytes+l.bytes > bytesMax:
		q.dropped++
		return 0, behindAfter
	}
	q.lines = append(q.lines, l)
	q.bytes += l.bytes
	return waitMax - max(q.rested.Sub(now)/waitShare, now.Sub(q.progress)), now.Sub(q.lines[0].added)
}

func (l line) await(limit time.Duration) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-l.done:
	case <-timer.C:
	}
}

func (q *Queue) run(l line) {
	if q.catchesPipes {
		defer CatchBrokenPipes()()
	}
	for more := true; more; {
		err := l.write()
		if err == nil {
			q.reportDrops()
		}
		l, more = q.pop(err)
	}
}

// pop ends the first line, and returns the next.
func (q *Queue) pop(err error) (next line, more bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if err != nil {
		q.dropped++
	}
	close(q.lines[0].done)
	q.bytes -= q.lines[0].bytes
	q.lines[0] = line{}
	q.lines = q.lines[1:]
	q.progress = time.Now()
	if len(q.lines) == 0 {
		q.lines = nil
		return line{}, false
	}
	return q.lines[0], true
}

func (q *Queue) reportDrops() {
	q.mu.Lock()
	count, behind := q.dropped-q.reported, len(q.lines) > 1
	q.mu.Unlock()
	if count == 0 || q.report == nil || (behind && time.Since(q.reportedAt) < reportInterval) {
		return
	}
	if q.report(count) != nil {
		return
	}
	q.reportedAt = time.Now()
	q.mu.Lock()
	defer q.mu.Unlock()
	q.reported += count
}

// Flush waits up to two seconds for the lines so far. The time for which the log has been stalled counts toward that.
func (q *Queue) Flush() {
	q.mu.Lock()
	if len(q.lines) == 0 {
		q.mu.Unlock()
		return
	}
	last, progress := q.lines[len(q.lines)-1], q.progress
	q.mu.Unlock()
	last.await(flushMax - time.Since(progress))
}

// Dropped counts all dropped lines, and those that the log itself does not mention yet.
func (q *Queue) Dropped() (total, unreported uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped, q.dropped - q.reported
}
