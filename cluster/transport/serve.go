package transport

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"time"
)

// serve writes the lane's queue to a connection until it breaks. This goroutine writes envelopes
// and pings, another one reads acknowledgements. The peer acknowledges several times per
// Config.Silence that bytes arrive, however busy it is. That distinguishes a slow peer from a
// dead one.
func (l *lane) serve(k *link) error {
	l.setLink(k)
	defer k.conn.Close()
	release := context.AfterFunc(l.ctx, func() { k.conn.Close() })
	defer release()

	ping := &pinger{rtt: &l.peer.rtt}
	failed := make(chan error, 1)
	go func() { failed <- l.readAcks(k.conn, ping) }()
	l.up()
	err := l.write(k.conn, ping, failed)
	k.conn.Close()
	if err != nil {
		// The reader's error is more specific: the writer's is often its consequence.
		if cause := <-failed; errors.Is(cause, errSilent) {
			return cause
		}
		return err
	}
	return <-failed
}

// write returns nil if the reader failed first; its error is then in failed.
//
// On a busy link, a ping goes with the next envelopes, so that it causes no wake-up of
// its own. A silent link gets a separate ping per heartbeat. A busy link is rarely
// checked for silence, because a timer wakes up the process even if it is reset.
func (l *lane) write(conn net.Conn, ping *pinger, failed chan error) error {
	beat := l.t.config.Heartbeat
	silent := time.NewTimer(beat)
	defer silent.Stop()
	var small [16]byte
	var pinged time.Time
	for alone := true; ; {
		b := l.queue.take()
		if len(b.chunks) == 0 && !alone {
			select {
			case <-l.queue.wake:
			case <-silent.C:
				alone = true
			case err := <-failed:
				failed <- err
				return nil
			}
			continue
		}
		buffers := make(net.Buffers, 0, len(b.chunks)+1)
		next := beat
		if len(b.chunks) > 0 {
			// Longer than a heartbeat, but the ping's answer can still arrive before the silence
			// counts as a failure.
			next = l.t.config.Silence * 3 / 5
		}
		if now := time.Now(); alone || now.Sub(pinged) >= beat {
			buffers = append(buffers, ping.next(small[:0], now))
			pinged, alone = now, false
		}
		err := l.writeBatch(conn, b, b.appendTo(buffers))
		l.queue.done(b)
		if err != nil {
			return err
		}
		silent.Reset(next)
	}
}

func (l *lane) writeBatch(conn net.Conn, b batch, buffers net.Buffers) error {
	if l.t.config.Intercept != nil {
		drop, delay := l.intercept(b.bytes + len(buffers[0]))
		pause(l.ctx, delay, nil)
		if drop {
			if b.count > 0 {
				l.peer.drop(Drop{Lane: l.kind, Reason: DropIntercepted, Count: b.count})
			}
			return nil
		}
	}
	if _, err := buffers.WriteTo(conn); err != nil {
		if b.count > 0 {
			l.peer.drop(Drop{Lane: l.kind, Reason: DropBroken, Count: b.count})
		}
		return fmt.Errorf("write to node %s: %w", l.peer.id, err)
	}
	l.peer.sent[l.kind].Add(uint64(b.count))
	l.peer.sentBytes[l.kind].Add(uint64(b.bytes))
	return nil
}

// readAcks returns when the connection breaks or is silent for too long. It then closes
// the connection.
func (l *lane) readAcks(conn net.Conn, ping *pinger) error {
	defer conn.Close()
	// An acknowledgement has at most 12 bytes.
	r := newRecordReader(patientReader{conn, l.t.config.Silence}, 64, 64)
	for {
		kind, body, err := r.next()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return fmt.Errorf("node %s: %w (%s)", l.peer.id, errSilent, l.t.config.Silence)
		}
		if err != nil {
			return fmt.Errorf("read from node %s: %w", l.peer.id, err)
		}
		if kind == kindAck {
			if number, n := binary.Uvarint(body); n > 0 {
				ping.answered(number)
			}
		}
	}
}

// patientReader fails once a connection has been silent for some time in which this process ran. A process that
// was stopped or starved finds its deadline expired, although it has sent no ping and read no answer. So the last
// part of the time starts only when the process has noticed the end of the first.
type patientReader struct {
	conn    net.Conn
	silence time.Duration
}

// Read implements io.Reader.
func (r patientReader) Read(b []byte) (int, error) {
	last := r.silence / 3 // on a healthy link, an acknowledgement arrives before that part
	r.conn.SetReadDeadline(time.Now().Add(r.silence - last))
	n, err := r.conn.Read(b)
	if n > 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		return n, err
	}
	r.conn.SetReadDeadline(time.Now().Add(last))
	return r.conn.Read(b)
}

// pinger numbers pings and measures the round trip time.
type pinger struct {
	number atomic.Uint64
	sentAt atomic.Int64
	rtt    *atomic.Int64
}

func (p *pinger) next(b []byte, now time.Time) []byte {
	p.sentAt.Store(now.UnixNano())
	return appendRecord(b, kindPing, p.number.Add(1))
}

func (p *pinger) answered(number uint64) {
	sentAt := p.sentAt.Load()
	if number != 0 && number == p.number.Load() {
		p.rtt.Store(time.Now().UnixNano() - sentAt)
	}
}
