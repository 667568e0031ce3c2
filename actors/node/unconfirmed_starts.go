package node

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// unconfirmedStarts remembers the starts at which a node ran its replicas before all members had confirmed its disk. A missing
// member may know that the disk was an outdated copy. It may return after further restarts, when the node's own numbers have
// long passed its record.
//
// Any subset of the starts is true evidence, so a program that ignores their row does no harm.
type unconfirmedStarts struct {
	store rows.Store
	list  []*nodeStart
}

type nodeStart = messages.UnconfirmedStarts_Start

// unconfirmedStartsMax limits the row while a member stays away.
const unconfirmedStartsMax = 16

func unconfirmedStartsKey() []byte { return []byte{0x01, 'u'} }

func (u *unconfirmedStarts) load() error {
	value, _, err := u.store.Get(unconfirmedStartsKey())
	if err != nil {
		return err
	}
	row := &messages.UnconfirmedStarts{}
	if err := proto.Unmarshal(value, row); err != nil {
		return fmt.Errorf("cannot decode the unconfirmed starts: %w; %s", err, rows.DamageAdvice)
	}
	u.list = row.GetStarts()
	return nil
}

// add records a start before its replicas run. The store keeps the order of writes, so the row is durable with their first entry.
func (u *unconfirmedStarts) add(s *nodeStart, replicas *localReplicas) {
	s.Terms = map[uint64]uint64{}
	for _, g := range replicas.groups {
		// Without a term, all entries count as new. The replica reports the error.
		if term, err := replica.TermInStore(u.store, g.First()); err == nil {
			s.Terms[g.First()] = term
		}
	}
	if len(u.list) >= unconfirmedStartsMax {
		// The oldest starts are closest to a missing member's record, and the newest ones to those of the other members.
		u.list = slices.Delete(u.list, unconfirmedStartsMax/2, unconfirmedStartsMax/2+1)
	}
	u.list = append(u.list, s)
	u.save()
}

func (u *unconfirmedStarts) save() {
	u.store.Submit(&rows.Write{Ops: []rows.Op{rows.PutMessage(unconfirmedStartsKey(), &messages.UnconfirmedStarts{Starts: u.list})}})
}

// confirm records that only some members have yet to answer.
func (u *unconfirmedStarts) confirm(unanswered []string) {
	if len(u.list) == 0 {
		return
	}
	for _, s := range u.list {
		s.Missing = slices.DeleteFunc(s.GetMissing(), func(node string) bool { return !slices.Contains(unanswered, node) })
	}
	u.list = slices.DeleteFunc(u.list, func(s *nodeStart) bool { return len(s.GetMissing()) == 0 })
	u.save()
}

// firstWithout returns the oldest start that a member has not confirmed; nil if there is none. An empty ID stands for any member.
func (u *unconfirmedStarts) firstWithout(node string) *nodeStart {
	for _, s := range u.list {
		if node == "" || slices.Contains(s.GetMissing(), node) {
			return s
		}
	}
	return nil
}

// refutedBy returns the first start that a member's record shows to have used an outdated copy; nil if there is none.
func (u *unconfirmedStarts) refutedBy(m *messages.MemoryAnswer) *nodeStart {
	for _, s := range u.list {
		otherProcess := func(boot, life uint64) bool { return boot == s.GetBoot() && life != 0 && life != s.GetLife() }
		lacksWrites := m.GetSyncedBoot() != 0 && m.GetSyncedBoot() < s.GetBoot() && m.GetSynced() > s.GetSynced()
		if lacksWrites || otherProcess(m.GetSyncedBoot(), m.GetLife()) || otherProcess(m.GetRegisteredBoot(), m.GetRegisteredLife()) {
			return s
		}
	}
	return nil
}
