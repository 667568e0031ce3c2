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
	if n, err := (patientReader{&stalledConn{expired: 1}, time.Second}).Read(make([]byte, 8)); n != 3 || err != nil {
		t.Errorf("after one stall: %d bytes, %v; want the acknowledgement", n, err)
	}
	if _, err := (patientReader{&stalledConn{expired: 2}, time.Second}).Read(make([]byte, 8)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a silent peer: %v, want a timeout", err)
	}
}
