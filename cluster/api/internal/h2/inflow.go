package h2

import "bytes"

// FreeBytes is how much of a body a handler can read before the client may send the rest. Until then,
// a handler that pauses keeps little memory.
const FreeBytes = 16 << 10

const (
	// firstWindow limits the unread bytes of a request body until its handler reads beyond FreeBytes.
	firstWindow = 2 * FreeBytes
	// streamWindow limits them afterwards.
	streamWindow = 1 << 20
	// extraWindows is what the streams of a connection may have together, beyond their first windows.
	extraWindows = 4 * streamWindow
	// connWindow limits the unread bytes of a connection. It has room for the windows of all streams, so
	// handlers that stop reading cannot block the others.
	connWindow = maxStreams*firstWindow + extraWindows
)

// inflow is a window that the server grants.
type inflow struct {
	// open is what the client may still send; consumed is what the next update returns to it.
	open, consumed int
}

// consume counts n more bytes as consumed, and reports whether an update is due.
func (f *inflow) consume(n int) bool {
	f.consumed += n
	return f.consumed >= streamWindow/8 || f.consumed >= f.open
}

// update returns the increment that returns the consumed bytes, and changes the window's size by growth.
func (f *inflow) update(growth int) (increment int) {
	increment = f.consumed + growth
	f.open, f.consumed = f.open+increment, 0
	return increment
}

// The methods of conn in this file need its mutex.

// release returns consumed bytes to the connection's window.
func (c *conn) release(n int) {
	if c.inflow.consume(n) && c.inflow.consumed > 0 && !c.ended {
		c.queue.windowUpdate(0, c.inflow.update(0))
	}
}

// releaseStream returns consumed bytes to the windows of a stream and its connection.
func (c *conn) releaseStream(st *stream, n int) {
	c.release(n)
	if st.inflow.consume(n) && st.widened && !st.received {
		c.refill(st)
	}
}

// widen lets the client send the rest of a body whose handler reads beyond FreeBytes.
func (c *conn) widen(st *stream) {
	if !st.widened && st.inflow.consumed >= FreeBytes && !st.received && !st.discards {
		st.widened = true
		c.refill(st)
		c.wake()
	}
}

// refill updates the window of a stream. Each time, the stream takes a quarter of the extra windows that
// no other has, on its connection and on the server. So busy streams approach equal shares.
func (c *conn) refill(st *stream) {
	spare := max(min(c.spareWindow, int(c.serverWindow.Load())), 0)
	share := min((spare+st.extraWindow)/4, streamWindow-firstWindow)
	growth := max(share-st.extraWindow, -st.inflow.consumed) // a window shrinks only by what is not returned
	c.growExtraWindow(st, growth)
	if increment := st.inflow.update(growth); increment > 0 {
		c.queue.windowUpdate(st.id, increment)
	}
}

// narrow frees the extra window of a stream that will buffer nothing more.
func (c *conn) narrow(st *stream) { c.growExtraWindow(st, -st.extraWindow) }

func (c *conn) growExtraWindow(st *stream, growth int) {
	if growth != 0 { // small requests share no memory with other connections
		st.extraWindow += growth
		c.spareWindow -= growth
		c.serverWindow.Add(int64(-growth))
	}
}

// discardBody drops the unread part of a request, and all that follows.
func (c *conn) discardBody(st *stream) {
	c.release(st.body.Len())
	c.narrow(st)
	st.body, st.discards = bytes.Buffer{}, true
	st.changed.Broadcast()
}
