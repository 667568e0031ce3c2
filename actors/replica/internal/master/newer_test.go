package master

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// newRolledBackProbe runs version 1. Version 3 has written the actor x, and version 2 some others.
func newRolledBackProbe(t *testing.T, others int) *probe {
	p := newProbe(t)
	p.run(p.script("a").to("old"))
	p.deploy(actors.Version(2))
	for i := range others {
		p.run(p.script("a").to(fmt.Sprint("y", i)))
	}
	p.deploy(actors.Version(3))
	p.run(p.script("a"))
	p.deploy()
	return p
}

func (p *probe) wantNewer(count, version int) {
	p.test.Helper()
	report := p.kinds.newer.report()
	wantExactly(p.test, "kinds with newer actors", len(report), min(count, 1))
	for _, k := range report {
		wantProtoText(p.test, k, `kind:"probe" running:1 written:%d count:%d`, version, count)
	}
}

func TestNewerActorsAreCountedAgainAfterDeletions(t *testing.T) {
	p := newRolledBackProbe(t, 1)
	n := &p.kinds.newer
	p.want("counting at first", n.counting(), true)
	p.ticks(1)
	p.wantNewer(2, 3)
	p.want("unknown methods", p.run(p.script("").method("New"), p.script("").method("New").to("old")), "FAILED NOT_FOUND")
	p.run(p.script("b").to("old"), probeCall{eraseOf("of another kind")})
	p.want("counting after other turns", n.counting(), false)
	p.run(p.deletion())
	p.ticks(rescanTicks - 2)
	p.want("counting after a deletion", n.counting(), true)
	p.wantNewer(2, 3)
	p.ticks(1)
	p.wantNewer(1, 2)
	p.run(p.deletion().to("y0"))
	p.ticks(rescanTicks)
	p.wantNewer(0, 0)
	p.run(p.deletion().to("old"))
	p.want("counting without newer actors", n.counting(), false)
}

func TestScanForNewerActorsReadsAPagePerTick(t *testing.T) {
	p := newRolledBackProbe(t, 0)
	p.flush()
	for i := range query.ListMax {
		key := rows.ActorKey(p.partition().Space, actors.ActorID{Kind: "probe", Key: fmt.Sprint("y", i)})
		p.store.Edit(rows.PutMessage(key, &messages.ActorRow{Version: 1, BehaviorVersion: 2}))
	}
	p.failOver()
	n := &p.kinds.newer
	n.committed(&messages.Turn{Kind: "probe", Method: messages.MethodPut})
	p.env.Tick = rescanTicks - 2
	p.ticks(1)
	p.wantNewer(query.ListMax-1, 3)
	p.ticks(1)
	p.wantNewer(query.ListMax+1, 3)
	p.want("the put needs another scan", n.counting(), true)
	p.ticks(2 * rescanTicks)
	p.want("counting after that one", n.counting(), false)
}

func TestScanForNewerActorsOutlastsDamageButNoOtherError(t *testing.T) {
	p := newRolledBackProbe(t, 0)
	n := &p.kinds.newer
	p.flush()
	p.env.Cfg.Store = probeStore{p.store, nil, &rows.DamageError{}}
	n.ticked()
	p.want("version of a damaged actor", n.versionOf(p.partition(), p.actorID()), 0)
	p.env.Cfg.Store = probeStore{p.store, nil, errors.New("the disk fails")}
	for _, read := range []func(){n.ticked, func() { n.versionOf(p.partition(), p.actorID()) }} {
		func() {
			defer func() { p.want("the replica stops", strings.Contains(fmt.Sprint(recover()), "the disk fails"), true) }()
			read()
		}()
	}
	p.env.Cfg.Store = p.store
	n.ticked()
	p.wantNewer(1, 3)
	p.deploy(actors.Version(3))
	p.want("newer kinds after an upgrade", len(p.kinds.newer.kinds), 0)
}

func TestQuestionDoesNotExpireANewerActor(t *testing.T) {
	p := newProbe(t, actors.Version(2), actors.ExpireAfter(time.Minute))
	p.run(p.script("a"))
	p.deploy(actors.ExpireAfter(time.Minute))
	p.kinds.log = probeLog{p.log, true}
	p.now += int64(time.Hour)
	p.want("inspection", p.run(p.inspection())[0].GetCode(), actors.CodeOK)
}
