package master

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// Counters stay exact in any order of turns, passivations and writes of rows.
func TestActorsReturnWithTheirNewestState(t *testing.T) {
	for seed := range uint64(100) {
		f := newFixture(t, shared.Limits{Activations: 2})
		rng := rand.New(rand.NewPCG(seed, 1))
		want := map[string]int64{}
		for range 1 + rng.IntN(40) {
			if rng.IntN(5) == 0 {
				f.flush()
				continue
			}
			key := fmt.Sprint("k", rng.IntN(4))
			want[key]++
			if f.call(command(key, "Add", 1, 0)).value() != want[key] {
				t.Fatalf("seed %d: %s is not %d", seed, key, want[key])
			}
		}
		f.flush()
		if unwritten := &f.active.unwritten; len(unwritten.byActor)+len(unwritten.changed) > 0 {
			t.Fatalf("seed %d: %d rows and %d activations remain after the write", seed, len(unwritten.byActor), len(unwritten.changed))
		}
		for key, value := range want {
			if got := f.call(getOf(key)); got.value() != value {
				t.Fatalf("seed %d: %s is %v, want %d", seed, key, got, value)
			}
		}
	}
}

func (p *probe) activeKeys() (keys []string) {
	for _, a := range p.active.pool.Sorted() {
		keys = append(keys, a.ID.Key)
	}
	return keys
}

func TestLeastRecentIdleActorMakesRoom(t *testing.T) {
	p := newProbe(t)
	p.env.Cfg.Limits.Activations = 1 // for each of two partitions
	for _, key := range []string{"a", "b", "a", "c"} {
		p.run(p.script(key).to(key))
	}
	p.want("active", p.activeKeys(), "[a c]")
	p.want("by partition", p.active.counts, "[0 2]")
	p.want("busy actors", p.run(p.query().to("a"), p.query().to("c"), p.query().to("b")), "aa c b")
	p.want("groups with activations", len(p.host.active), 1)
	p.wantSettled()
	p.want("memory", p.env.Active.Load(), 0)
}

func TestIdleActorsArePassivatedInPortions(t *testing.T) {
	p := newProbe(t)
	for i := range expiredPerGroup + 1 {
		p.submit(p.query().to(strconv.Itoa(i)))
	}
	p.passes()
	p.now += int64(p.env.Cfg.Limits.IdleAfter)
	p.ticks(passivationTicks - 1)
	for _, want := range []int{expiredPerGroup + 1, 1, 0} {
		p.want("active", p.active.pool.Len(), want)
		p.ticks(1)
	}
	p.want("the next tick checks again", p.active.moreExpired, false)
}

func TestOnlyUnlockedActorsGiveWayToALowerLimit(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"), p.script("atomic").to("locked"))
	p.env.Cfg.Limits.ActivationBytes = 1
	p.ticks(1)
	p.want("after a tick", p.activeKeys(), "[locked]")
	p.want("reply", p.run(p.script("b")), "ab")
	p.want("after a turn", p.activeKeys(), "[locked]")
}

func TestPassivatedTimersCountUntilTheyAreStored(t *testing.T) {
	for _, stage := range []string{"open", "committed", "stored"} {
		p := newProbe(t)
		p.submit(p.script("timer"))
		p.mode.Set(shared.BlockResetting, stage == "open")
		p.passes()
		want := p.activation().timerBytes
		if stage == "stored" {
			p.flush()
			want = 0
		}
		p.active.passivate(p.activation())
		p.want(stage, p.active.releasedTimers, want)
	}
}

func TestWriteOfRowsLeavesNothingInMemory(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a put:b timer"), p.script("a").to("plain"))
	p.want("actors with unwritten buckets", len(p.active.buckets), 1)
	p.wantSettled()
	p.active.needsWrite()
	p.flush()
	u := &p.active.unwritten
	p.want("states", []int{len(u.byActor), len(u.changed), u.bytes}, "[0 0 0]")
	p.want("buckets, timers and total", []int{len(p.active.buckets), p.active.releasedTimers, p.env.Released.Load()}, "[0 0 0]")
	p.env.Cfg.Store = probeStore{p.store, nil, errors.New("from the store")}
	_, err := p.sets.Of(p.partition(), p.actorID(), true)
	p.want("timers come from the store", err != nil, true)
}

func TestNewMasterRecallsUnwrittenStatesAndBuckets(t *testing.T) {
	p := newProbe(t)
	long := strings.Repeat(".", 10_000)
	p.run(p.script("--"+long+" put:old"), p.script("old put:old").to("deleted"), p.script("a put:old").to("kept"))
	p.flush()
	p.run(p.script("overwrite:ab put:new"), p.script("overwrite:c"), p.script(""), p.deletion().to("deleted"), p.script("b").to("kept"))
	p.failOver()
	p.want("actors with unwritten buckets", len(p.active.buckets), 2)
	got := p.run(p.query(), p.query().to("deleted"), p.query().to("kept"))
	p.want("states", strings.Replace(got.String(), long, "-", 1), "cb-new OK abold")
}

func TestDeltaOfADamagedRowAffectsOnlyItsActor(t *testing.T) {
	p := newProbe(t)
	p.run(p.script(strings.Repeat(".", 10_000)))
	p.flush()
	p.run(p.script("overwrite:a"))
	delta := p.lastTurn()
	p.damage(rows.ActorKey(p.partition().Space, p.actorID()))
	damaged := p.env.Cfg.Store
	p.env.Cfg.Store = probeStore{p.store, nil, errors.New("the disk fails")}
	p.want("another error stops the load", p.active.replay(p.partition(), delta, p.state.Applied) != nil, true)
	p.env.Cfg.Store = damaged
	p.want("error of the load", p.active.replay(p.partition(), delta, p.state.Applied), nil)
	p.want("replies", p.run(p.query(), p.query().to("other")), "UNAVAILABLE OK")
}

func TestActorThatANewerVersionDeletedStartsAfresh(t *testing.T) {
	p := newProbe(t, actors.Version(2))
	p.run(p.script("a"), p.deletion())
	p.deploy()
	p.want("reply", p.run(p.script("b")), "b")
}

func TestDeletionsOfAMissingKind(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"), p.script("a").to("intact"))
	delete(p.env.Cfg.Behaviors, "probe")
	key := rows.ActorKey(p.partition().Space, p.actorID())
	p.damage(key).Lost = true
	never := p.erasure()
	never.Kind = "never"
	p.want("without an actor", p.run(p.deletion().to("absent"), p.erasure().to("absent"), never), "NOT_FOUND OK NOT_FOUND")
	p.want("intact and damaged", p.run(p.deletion().to("intact"), p.deletion()), "OK OK")
	p.env.Cfg.Store = probeStore{p.store, nil, errors.New("the disk fails")}
	p.want("unreadable", p.run(p.deletion().to("unread")), "UNAVAILABLE")
}

func TestEndOfTermLeavesOtherGroupsListed(t *testing.T) {
	p := newProbe(t)
	other := &activations{}
	p.host.active = append(p.host.active, other)
	p.run(p.script("a"))
	p.End()
	p.want("groups", p.host.active, []*activations{other})
}

func TestReturnedBatchEndsAfterItsCurrentTurn(t *testing.T) {
	p := newProbe(t)
	p.hook = p.ReturnTurns
	p.want("replies", p.run(p.script("a"), p.script("hook"), p.script("b"), p.query()), "a NOT_MASTER NOT_MASTER NOT_MASTER")
	p.want("runs", p.ran, "[a hook]")
	p.wantSettled()
}

func TestPassivationCallsTheHookOfItsActor(t *testing.T) {
	var states []string
	p := newProbe(t, actors.OnPassivate(func(v actors.View[probeText]) { states = append(states, v.State.GetValue()) }))
	p.run(p.script("a"))
	p.active.passivate(p.activation())
	p.passes()
	p.want("states", states, "[a]")
}

func TestActorStaysActiveWhileItsTurnWaitsAtAGate(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	method, _ := p.activation().Behavior.Method("Do")
	p.activation().crowd = &crowd{method: method, until: p.env.Tick}
	p.want("reply", p.run(p.script("b")), "-")
	_, idle := p.active.pool.LeastRecent()
	p.want("idle", idle, false)
}
