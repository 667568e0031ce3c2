package master

import (
	"testing"
)

func TestRowIsUnwrittenUntilAWriteIncludesItsEntry(t *testing.T) {
	p := newProbe(t)
	var u unwrittenRows
	for _, key := range []string{"replayed", "replayed", "proposed", "open"} {
		row := &unwrittenRow{state: []byte("ab"), index: 5}
		row.batch = map[string]*batch{"proposed": {index: 6}, "open": {}}[key]
		u.put(counterNamed(key), row)
	}
	p.want("bytes", u.bytes, 6)
	for i, want := range []int{3, 2, 1, 1} {
		u.written(uint64(4 + i))
		p.want("rows and bytes", []int{len(u.byActor), u.bytes}, []int{want, 2 * want})
	}
}

func TestUncommittedStateOutlastsAWriteAndItsActivation(t *testing.T) {
	p := newProbe(t)
	u := &p.active.unwritten
	p.run(p.script("a"))
	p.log.holdEntries = true
	p.run(p.script("b"))
	p.flush()
	p.want("changed and published", []int{len(u.changed), len(u.byActor)}, "[1 0]")
	p.want("version", u.all()[p.actorID()].version, 2)
	p.active.passivate(p.activation())
	got := p.run(p.script("c"))
	p.release()
	p.want("reply", got, "abc")
}

func TestRowOfAnEarlierActivationDoesNotReturn(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	p.wantSettled()
	_, finish := p.occupy(p.script("b"))
	p.activation().running.Detached = true // so the actor is released before its turn is recorded
	finish()
	p.want("state", p.run(p.query()), "ab")
	p.wantSettled()
	p.want("version", p.active.unwritten.all()[p.actorID()].version, 2)
}
