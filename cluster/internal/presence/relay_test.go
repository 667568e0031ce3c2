package presence

import (
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// listener collects the names of the broadcasts that reach a relay.
type listener struct {
	mu    sync.Mutex
	names []string
}

func (l *listener) hear(b *messages.Broadcast) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.names = append(l.names, b.GetName())
}

func (l *listener) want(t *testing.T, names []string) {
	t.Helper()
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Equal(l.names, names) {
		t.Fatalf("heard %v, want %v", l.names, names)
	}
}

// connectRelays returns a relay that reaches a node without a listener, and one with a listener.
func connectRelays(beforeBatch func(*Relay)) (*Relay, *listener) {
	systems := map[string]*actor.ActorSystem{}
	relays := map[string]*Relay{}
	quiet := actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) })
	for _, node := range []string{"A", "B", "C"} {
		systems[node] = actor.NewActorSystem(quiet)
		relays[node] = NewRelay(systems[node], func() []*messages.Member {
			beforeBatch(relays[node])
			return []*messages.Member{{NodeId: "B"}, {NodeId: "C"}}
		})
	}
	systems["A"].ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		return systems[pid.GetAddress()].ProcessRegistry.GetLocal(pid.GetId())
	})
	remote := &listener{}
	relays["C"].Listen(remote.hear)
	return relays["A"], remote
}

// publishHalfBatches returns the names of the broadcasts. The relay runs after each.
func publishHalfBatches(r *Relay, count int) (names []string) {
	text := make([]byte, relayBatchBytes/2-protocol.BroadcastBytes(nil))
	for i := range count {
		names = append(names, strconv.Itoa(i))
		r.Publish(&messages.Broadcast{Name: names[i], Json: text})
		synctest.Wait()
	}
	return names
}

func TestRelayLimitsItsRateAndItsQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, remote := connectRelays(func(*Relay) {})
		local := &listener{}
		r.Listen(local.hear)
		// The first leaves at once, and the queue may exceed its limit by one.
		const kept = 2*relayQueueBytes/relayBatchBytes + 2
		names := publishHalfBatches(r, kept+3)
		local.want(t, names)
		for sent := 1; sent < kept; sent += 2 {
			remote.want(t, names[:sent])
			time.Sleep(relayPause)
		}
		time.Sleep(time.Second)
		remote.want(t, names[:kept])
		if r.Dropped() != 3 {
			t.Errorf("%d broadcasts count as dropped, want 3", r.Dropped())
		}
		remote.want(t, append(names[:kept], publishHalfBatches(r, 1)...))
		time.Sleep(time.Second)
	})
}

func TestLateRelayMakesUpForLimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const burst = int(relayLagMax/relayPause) + 2
		batches := 0
		r, remote := connectRelays(func(r *Relay) {
			batches++
			if batches == 1 {
				time.Sleep(time.Minute)
			}
			if batches < 2*burst {
				r.Publish(&messages.Broadcast{})
			}
		})
		r.Publish(&messages.Broadcast{})
		time.Sleep(time.Minute)
		remote.want(t, make([]string, burst))
		time.Sleep(time.Second)
	})
}
