package h2

import (
	"time"

	"golang.org/x/net/http2"
)

const (
	// maxOverhead limits the excess of frames that carry no part of a request.
	maxOverhead = 1000
	// drainResets is the excess of canceled, refused and malformed requests at which a connection ends after
	// its open requests. A proxy whose callers all time out can reach this limit, and loses no request when it does.
	drainResets = 4 * maxStreams
	// maxResets ends it immediately. Only a client that ignores GOAWAY reaches it.
	maxResets = 5 * drainResets

	// A client may send freePerSecond frames of each kind, and freePerFrame for each frame of a response.
	// gRPC clients measure the bandwidth with a PING for as little as one such frame.
	freePerSecond = 100
	freePerFrame  = 2
)

var errFlood error = http2.ConnectionError(http2.ErrCodeEnhanceYourCalm)

// floods counts the frames of a connection that cost the server work, and serve no request.
type floods struct{ overhead, resets excess }

// excess counts frames beyond the free ones.
type excess struct {
	count float64
	// at and sent are the time and the connection's frames of responses at the last addition.
	at   time.Time
	sent uint64
}

// add counts a frame, and returns the excess. It needs the connection's mutex.
func (e *excess) add(c *conn) float64 {
	now := time.Now()
	sent := c.sentData + c.sentHeaders
	free := now.Sub(e.at).Seconds()*freePerSecond + float64(sent-e.sent)*freePerFrame
	e.count, e.at, e.sent = max(e.count-free, 0)+1, now, sent
	return e.count
}

// isOverhead reports whether a frame counts toward maxOverhead. Window updates don't: clients differ too
// much in how many they send, and the server neither answers nor stores them.
func isOverhead(frame http2.Frame) bool {
	switch f := frame.(type) {
	case *http2.MetaHeadersFrame, *http2.WindowUpdateFrame, *http2.RSTStreamFrame:
		return false
	case *http2.DataFrame:
		return len(f.Data()) == 0 && !f.StreamEnded()
	}
	return true
}

// countReset counts a stream that either side has reset. It needs the connection's mutex.
func (f *floods) countReset(c *conn) error {
	// Go's client confirms a reset with a PING.
	f.overhead.count = max(f.overhead.count-1, 0)
	switch n := f.resets.add(c); {
	case n > maxResets:
		return errFlood
	case n > drainResets:
		c.announceEnd()
	}
	return nil
}
