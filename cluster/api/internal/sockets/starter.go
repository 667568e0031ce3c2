package sockets

import (
	"sync"
	"time"
)

// starter runs the writers of many sockets in order, each on its own goroutine. It is safe for concurrent use.
//
// Starting thousands of goroutines at once would put them all ahead of the engine's loop. A pool would stall behind clients that
// don't read. So each goroutine starts the next one: a writer may block, and yet only one waits for a processor.
type starter struct {
	run func(*writer)
	// A writer waits for pause times the number of those ahead of it, at most for waitMax.
	pause, waitMax time.Duration

	mu      sync.Mutex
	queue   []waitingWriter
	running bool
}

type waitingWriter struct {
	*writer
	due time.Time
}

func (s *starter) add(w *writer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := waitingWriter{writer: w}
	if s.pause > 0 {
		next.due = time.Now().Add(min(time.Duration(len(s.queue))*s.pause, s.waitMax))
	}
	s.queue = append(s.queue, next)
	if !s.running {
		s.running = true
		go s.next()
	}
}

func (s *starter) next() {
	s.mu.Lock()
	first := s.queue[0]
	if s.pause > 0 {
		s.mu.Unlock()
		time.Sleep(time.Until(first.due))
		s.mu.Lock()
	}
	s.queue[0] = waitingWriter{}
	s.queue = s.queue[1:]
	s.running = len(s.queue) > 0
	if s.running {
		go s.next()
	}
	s.mu.Unlock()
	s.run(first.writer)
}
