package transport

import (
	"errors"
	"net"
	"os"
	"testing"
	"time"
)

// stalledConn is a connection whose first reads find their deadline expired.
type stalledConn struct {
	net.Conn
	expired int
}

func (*stalledConn) SetReadDeadline(time.Time) error { return nil }

func (c *stalledConn) Read(b []byte) (int, error) {
	c.expired--
	if c.expired >= 0 {
		return 0, os.ErrDeadlineExceeded
	}
	return copy(b, "ack"), nil
}

func TestOwnStallIsNoSilence(t *testing.T) {
	if n, err := (&pinger{conn: &stalledConn{expired: 1}, silence: time.Second}).Read(make([]byte, 8)); n != 3 || err != nil {
		t.Errorf("after one stall: %d bytes, %v; want the acknowledgement", n, err)
	}
	silent := &pinger{conn: &stalledConn{expired: 2}, silence: time.Second}
	if _, err := silent.Read(make([]byte, 8)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a silent peer: %v, want a timeout", err)
	}
}
