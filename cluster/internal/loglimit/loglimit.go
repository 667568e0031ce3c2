// Package loglimit keeps a repeating problem from flooding the log.
package loglimit

import (
	"sync"
	"time"
)

const (
	// Interval is the shortest time between two messages with the same key.
	Interval = 10 * time.Second
	// keysMax bounds the memory of a Limiter, because keys often come from the network. A full
	// Limiter forgets all keys, which costs one extra message for each.
	keysMax = 256
)

// A Limiter allows one message per key and Interval. The zero value is ready to use, and it is
// safe for concurrent use.
type Limiter[K comparable] struct {
	mu      sync.Mutex
	allowed map[K]time.Time
}

// Allow reports whether to log a message with this key now.
func (l *Limiter[K]) Allow(key K) bool {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	if at, ok := l.allowed[key]; ok && now.Sub(at) < Interval {
		return false
	}
	if l.allowed == nil || len(l.allowed) >= keysMax {
		l.allowed = make(map[K]time.Time)
	}
	l.allowed[key] = now
	return true
}
