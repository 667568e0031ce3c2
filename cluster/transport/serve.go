package transport

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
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

	if l.kind == Fast {
		l.t.linked.Add(1)
		defer l.t.linked.Add(-1)
	}
	ping := &pinger{conn: k.conn, silence: l.t.config.Silence, mayRest: k.hello.GetRests(), rtt: &l.peer.rtt}
	if l.kind == Fast {
		ping.shortest = &l.peer.roundTrip
	}
	failed := make(chan error, 1)
	go func() { failed <- l.readAcks(k.conn, ping) }()
	l.up(k)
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
// checked for silence, because a timer wakes up the process even if it is reset. A link
// that may rest gets far fewer pings; see restInterval.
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
			case <-l.check:
				alone = true
			case err := <-failed:
				failed <- err
				return nil
			}
			continue
		}
		buffers := make(net.Buffers, 0, len(b.chunks)+1)
		next, between := beat, beat
		rest := l.restInterval(ping)
		if rest > 0 {
			next, between = rest, 2*beat
		}
		if len(b.chunks) > 0 {
			// Longer than a heartbeat, but the ping's answer can still arrive before the silence
			// counts as a failure.
			next = l.t.config.Silence * 3 / 5
		}
		if now := time.Now(); alone || now.Sub(pinged) >= between {
			buffers = append(buffers, ping.next(small[:0], now, rest > 0))
			pinged, alone = now, false
			if rest > 0 {
				next = rest // its answer also shows that the envelopes have arrived
			}
		}
		err := l.writeBatch(conn, b, b.appendTo(buffers))
		l.queue.done(b)
		if err != nil {
			return err
		}
		silent.Reset(next)
	}
}

const (
	// watchedLinks is the most links that a node pings at every heartbeat.
	watchedLinks = 6
	// restPerLink makes the resting links of a node send two pings a second together, however many they are.
	restPerLink = 500 * time.Millisecond
	// restMax keeps a link in the tables of firewalls.
	restMax = time.Minute
)

// restInterval returns the time between two pings while the lane has no messages; 0: it does not rest.
//
// In a large cluster, most pairs of nodes share no group, and pings between them would be most of what an idle node
// does. A resting link still breaks at once if the peer's process ends. If its machine fails, the link breaks one
// Config.Silence after the next message, or after [Transport.Check].
func (l *lane) restInterval(ping *pinger) time.Duration {
	switch links := l.t.linked.Load(); {
	case !ping.mayRest:
		return 0
	case l.kind != Fast:
		return restMax
	case links > watchedLinks:
		return min(time.Duration(links)*restPerLink, restMax)
	}
	return 0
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
	r := newRecordReader(ping, 64, 64)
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
