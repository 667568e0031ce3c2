package transport

import (
	"context"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// A busy link sends its pings with the messages. A silent one sends them separately, and
// none is late.
func TestPingsGoWithMessages(t *testing.T) {
	for _, test := range []struct {
		every        time.Duration // between two messages; 0: there are none
		until        time.Duration // when they end; 0: never
		writes, most int           // in ten heartbeats
		late         time.Duration // maximum time between two pings
	}{
		{every: 0, writes: 10, most: 11, late: 251 * time.Millisecond},
		{every: 100 * time.Millisecond, writes: 25, most: 26, late: 500 * time.Millisecond},
		{every: 240 * time.Millisecond, writes: 10, most: 12, late: 500 * time.Millisecond},
		{every: 300 * time.Millisecond, writes: 9, most: 9, late: 500 * time.Millisecond},
		{every: 249 * time.Millisecond, until: 900 * time.Millisecond, writes: 8, most: 10, late: 900 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			const heartbeat = 250 * time.Millisecond
			ours, theirs := net.Pipe()
			tr := &Transport{config: Config{Heartbeat: heartbeat, Silence: 4 * heartbeat}}
			l := &lane{
				t: tr, peer: &peer{t: tr}, ctx: t.Context(),
				queue: queue{types: mustTypes(t), pool: &chunkPool{}, bytesMax: 1 << 20, frameMax: 1 << 20, wake: make(chan struct{}, 1)},
			}
			ended := make(chan error, 1)
			go func() { ended <- l.write(ours, &pinger{rtt: &l.peer.rtt}, make(chan error, 1)) }()

			ctx, cancel := context.WithTimeout(t.Context(), 10*heartbeat)
			defer cancel()
			var sending sync.WaitGroup
			defer sending.Wait()
			if test.every > 0 {
				sending.Go(func() {
					for began := time.Now(); ctx.Err() == nil && (test.until == 0 || time.Since(began) < test.until); {
						l.queue.push("inbox", "", &messages.Reply{Id: 1}, nil)
						time.Sleep(test.every)
					}
				})
			}
			// A pipe passes on each buffer of a write separately, all at the same
			// instant.
			instants, pings := 0, 0
			last := time.Now()
			longest := time.Duration(0)
			var at time.Time
			records := newRecordReader(theirs, 1<<20, 1<<10)
			context.AfterFunc(ctx, func() { theirs.Close() })
			for {
				kind, _, err := records.next()
				if err != nil {
					break
				}
				if now := time.Now(); !now.Equal(at) {
					instants, at = instants+1, now
				}
				if kind == kindPing {
					pings++
					longest = max(longest, time.Since(last))
					last = time.Now()
				}
			}
			if instants < test.writes || instants > test.most {
				t.Errorf("a message every %v: %d writes in ten heartbeats, want %d to %d", test.every, instants, test.writes, test.most)
			}
			if longest >= test.late || pings < 5 {
				t.Errorf("a message every %v: %d pings, up to %v apart", test.every, pings, longest)
			}
			if err := <-ended; err == nil {
				t.Error("the writer ended without an error")
			}
		})
	}
}
