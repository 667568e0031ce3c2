package h2

import (
	"os"
	"slices"
	"time"

	"golang.org/x/net/http2"
)

const (
	// defaultWindow is the size of all windows until a peer changes it.
	defaultWindow = 1<<16 - 1
	// maxWindow is the largest window that the protocol allows.
	maxWindow = 1<<31 - 1
	// stallTime is longer than a client that reads usually keeps a response waiting.
	stallTime = 250 * time.Millisecond
)

// need is what a stream must have to proceed. Each includes the earlier ones.
type need uint8

const (
	// needsQueue is room in the queue, for headers.
	needsQueue need = iota
	// needsConnWindow is the client's window for the connection, for the start of a handler.
	needsConnWindow
	// needsWindows is also its window for the stream, for data.
	needsWindows
)

// The methods of conn in this file need its mutex.

// awaitTurn waits until a stream has what it needs. Streams take turns, so a large response cannot starve
// the others.
func (c *conn) awaitTurn(st *stream, needs need) error {
	st.needs = needs
	if st.err != nil || (c.canSend(st) && c.nextSender() == nil) {
		return st.err
	}
	c.blocked = append(c.blocked, st)
	stop := c.limitWait(st)
	uncount := c.countWait(st)
	for st.err == nil && c.nextSender() != st {
		c.wake()
		st.changed.Wait()
	}
	stop()
	uncount()
	c.blocked = slices.DeleteFunc(c.blocked, func(other *stream) bool { return other == st })
	return st.err
}

// limitWait resets a blocked stream after WriteTimeout, unless it only waits for its turn on a connection
// that makes progress.
func (c *conn) limitWait(st *stream) (stop func()) {
	sent, stopped := c.sentData, false
	var timer *time.Timer
	timer = time.AfterFunc(c.cfg.WriteTimeout, func() {
		c.mu.Lock()
		defer c.unlock()
		switch {
		case stopped:
		case c.sentData == sent || (st.needs == needsWindows && c.streamWindow(st) <= 0):
			c.resetBlocked(st)
		default:
			sent = c.sentData
			timer.Reset(c.cfg.WriteTimeout)
		}
	})
	return func() {
		stopped = true
		timer.Stop()
	}
}

// countWait counts the memory of a blocked stream: that of a request at once, and that of a response if it stalls. The
// Counter runs on another goroutine, because it holds its own lock while it drops a stream.
func (c *conn) countWait(st *stream) (stop func()) {
	count, delay := c.cfg.Unread, stallTime
	if st.needs == needsConnWindow {
		count, delay = c.cfg.Unstarted, 0
	}
	if count == nil {
		return func() {}
	}
	bodyBytes := st.body.Cap()
	stopped := make(chan struct{})
	timer := time.AfterFunc(delay, func() {
		defer count(bodyBytes, func() {
			c.mu.Lock()
			defer c.unlock()
			select {
			case <-stopped:
			default:
				c.resetBlocked(st)
			}
		})()
		<-stopped
	})
	return func() {
		timer.Stop()
		close(stopped)
	}
}

func (c *conn) resetBlocked(st *stream) {
	code := http2.ErrCodeInternal
	if st.needs == needsConnWindow {
		code = http2.ErrCodeRefusedStream // its handler has not started
	}
	c.reset(st, code, os.ErrDeadlineExceeded)
}

// streamWindow returns the client's window for a stream. It can be negative.
func (c *conn) streamWindow(st *stream) int64 { return c.initialWindow + st.sendCredit }

// setInitialWindow changes the client's windows for all streams (RFC 9113, section 6.9.2).
func (c *conn) setInitialWindow(size int64) error {
	c.initialWindow = size
	for _, st := range c.streams {
		if c.streamWindow(st) > maxWindow {
			return http2.ConnectionError(http2.ErrCodeFlowControl)
		}
	}
	return nil
}

// congested reports whether responses wait, and no stream can send data.
func (c *conn) congested() bool {
	return len(c.blocked) > 0 && (c.queue.size() >= queueFull || c.sendWindow <= 0)
}

func (c *conn) canSend(st *stream) bool {
	return c.queue.size() < queueFull && (st.needs < needsConnWindow || c.sendWindow > 0) &&
		(st.needs < needsWindows || c.streamWindow(st) > 0)
}

// nextSender returns the first blocked stream that can send now, or nil.
func (c *conn) nextSender() *stream {
	if i := slices.IndexFunc(c.blocked, c.canSend); i >= 0 {
		return c.blocked[i]
	}
	return nil
}

// wake wakes the writer and a blocked stream, if they can proceed.
func (c *conn) wake() {
	if c.queue.size() > 0 || c.ended {
		c.queued.Signal()
	}
	if st := c.nextSender(); st != nil {
		st.changed.Broadcast()
	}
}
