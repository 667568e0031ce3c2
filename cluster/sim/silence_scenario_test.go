package sim

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// A connection breaks with a master's answer to another node on it, and is restored at
// once. The waiting node has no other sign of the loss, and must send the request again
// long before the call times out.
func TestLostAnswerIsRequestedAgain(t *testing.T) {
	const most = 2 * time.Second
	for _, seed := range seeds(t, 3) {
		scripted(t, seed, func(w *World) {
			master, home := 0, 1
			if len(w.Masters(master)) == 0 {
				master, home = home, master
			}
			p := w.Masters(master)[0]
			if p == 0 {
				p = w.Masters(master)[1]
			}
			id := actors.ActorID{Kind: "counter", Key: w.KeyIn("counter", p)}
			c := w.Client()
			lose := func() {
				w.SlowLink(master, home, 50*time.Millisecond)
				w.scheduler.After(25*time.Millisecond, func() {
					w.SlowLink(master, home, 0)
					w.fleet.Network.Reset(master, home)
				})
			}
			lose()
			a := c.Once(home, id, counter.Get.Name(), &counterpb.GetRequest{}, 10*time.Second)
			if a.Code != messages.Code_CODE_OK || a.Took > most || a.Took < 50*time.Millisecond {
				t.Errorf("seed %d: a query whose answer was lost took %v: %v %s", seed, a.Took, a.Code, a.Message)
			}
			w.Sleep(time.Second)
			lose()
			c.home = home
			began := w.Now()
			count, err := counter.Add.Call(c.Context(), c, id.Key, &counterpb.AddRequest{Delta: 1})
			if took := w.Now() - began; err != nil || count.GetValue() != 1 || took > most || took < 50*time.Millisecond {
				t.Errorf("seed %d: a command whose answer was lost took %v: %v, %v", seed, took, count, err)
			}
		})
	}
}
