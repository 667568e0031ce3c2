package actors

import (
	"iter"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/actorpb"
)

const (
	// departuresMax limits the departures that one turn sends.
	departuresMax = 200
	// leaseCheck is how often an actor registers at its leases again. Disks that go back without a recovery can lose an expiry.
	leaseCheck = time.Hour
	// checkPauseMin lets the members with nearly equal deadlines share a turn.
	checkPauseMin = 200 * time.Millisecond
	// indexPrefixBytes is the size of the lease or deadline that precedes the client in a key of an index.
	indexPrefixBytes = 8
)

var (
	members   = Bucket[*messages.PresenceMember]{protocol.MembersBucket}
	summaries = Bucket[*messages.PresenceSummary]{protocol.CountsBucket}
	// The values of the indexes are empty.
	attachedMembers = Bucket[*messages.Attachment]{protocol.AttachedBucket}
	lostMembers     = Bucket[*messages.Attachment]{protocol.LostBucket}
)

// roster keeps the summary, the indexes and the timer of an actor in step with its members.
type roster struct {
	*messages.PresenceSummary
	t   *turn
	now int64
	// departures are those that it has sent.
	departures []*messages.Attachment
}

// changeMembers runs a change, and stores its result.
func (t *turn) changeMembers(change func(*roster)) {
	before, _ := summaries.Get(t, protocol.SummaryKey)
	r := &roster{PresenceSummary: &messages.PresenceSummary{}, t: t, now: t.now.UnixNano()}
	proto.Merge(r.PresenceSummary, before)
	if p := t.activation.behavior.presence; p.join != "" { // a later program without presence uses the stored values
		r.Leave = p.leave
		r.Grace = int64(p.grace)
	}
	r.noteOutage()
	change(r)
	if len(r.departures) > 0 { // a rejected departure has no effects, so it can't remove its member
		r.sendToSelf(protocol.AfterDeparturesMethod, &messages.PresenceDepartures{Attachments: r.departures}, "")
	}
	r.releaseLeases()
	r.store(before)
}

// noteOutage stops the grace periods for as long as the timer is late: clients could not return either.
func (r *roster) noteOutage() {
	tolerated := min(int64(protocol.OutageAfter), r.GetGrace()) // a short outage can cover all of a short grace period
	if late := r.now - r.GetDue(); r.GetDue() != 0 && late > tolerated {
		libraryTurn{r.t}.Reached("an outage extended a grace period")
		r.Outages += late
		r.QuietUntil = r.now + int64(protocol.ReturnTime)
		r.Due = 0
	}
}

// clock returns the time of deadlines.
func (r *roster) clock() int64 { return r.now - r.GetOutages() }

func (r *roster) store(before *messages.PresenceSummary) {
	if r.GetMembers() == 0 {
		if before != nil { // a write could bring a deleted actor back
			r.t.setEntry(entry{summaries.name, protocol.SummaryKey}, write{deleted: true})
			r.setTimer(nil)
		}
		return
	}
	if r.GetDue() == 0 { // checks are at most a grace period apart, so a new deadline needs no earlier one
		r.Due = r.nextCheck()
	}
	if proto.Equal(before, r.PresenceSummary) {
		return
	}
	r.t.putOwn(summaries.name, protocol.SummaryKey, r.PresenceSummary)
	switch {
	case before != nil && before.GetDue() == r.GetDue():
	case r.GetDue() != 0:
		r.setTimer(&messages.Timer{Method: protocol.CheckMembersMethod, Due: r.GetDue()})
	default:
		r.setTimer(&messages.Timer{Method: protocol.CheckMembersMethod, Due: r.now + int64(leaseCheck), Every: int64(leaseCheck)})
	}
}

// setTimer sets or removes the timer, which does not count toward MaxTimers.
func (r *roster) setTimer(timer *messages.Timer) {
	counted := r.t.pending().moreTimers
	r.t.putTimer(protocol.PresenceTimer, timer)
	r.t.effects.moreTimers = counted
}

// nextCheck returns when the timer is due; 0 if there are no deadlines. It fires several times in a grace period, to notice outages.
func (r *roster) nextCheck() int64 {
	var deadlines []int64
	for _, l := range r.GetLeases() {
		if l.GetDeadline() != 0 {
			deadlines = append(deadlines, l.GetDeadline())
		}
	}
	if r.GetLost() > 0 {
		for key := range lostMembers.All(r.t) {
			deadlines = append(deadlines, int64(KeyNumber(key[:indexPrefixBytes])))
			break
		}
	}
	if len(deadlines) == 0 {
		return 0
	}
	wait := max(slices.Min(deadlines)-r.clock(), r.GetQuietUntil()-r.now, int64(checkPauseMin))
	return r.now + min(wait, max(r.GetGrace()/10, int64(time.Second)))
}

// check handles the timer.
func (r *roster) check() {
	if protocol.Repeats(r.t.activation.timers[protocol.PresenceTimer]) { // only the timer of leaseCheck repeats
		r.holdLeases()
	}
	r.Due = 0
	r.sendOverdue()
}

// sendOverdue sends a page of departures for the members whose grace period has ended.
func (r *roster) sendOverdue() {
	if r.now < r.GetQuietUntil() {
		return
	}
	if r.GetLost() > 0 {
		r.timeOut(lostMembers.Range(r.t, "", OrderedKey(uint64(r.clock()+1))))
	}
	for _, l := range r.GetLeases() {
		if l.GetDeadline() != 0 && l.GetDeadline() <= r.clock() {
			r.timeOut(attachedMembers.Prefix(r.t, OrderedKey(l.GetId())))
		}
	}
}

func (r *roster) timeOut(index iter.Seq2[string, *messages.Attachment]) {
	for key := range index {
		if len(r.departures) == departuresMax {
			return
		}
		m, _ := members.Get(r.t, key[indexPrefixBytes:])
		r.sendDeparture(m, TimedOut)
	}
}

// lease returns a lease that has members, or nil.
func (r *roster) lease(id uint64) *messages.PresenceSummary_Lease {
	for _, l := range r.GetLeases() {
		if l.GetId() == id {
			return l
		}
	}
	return nil
}

// holdLeases registers the actor at its leases.
func (r *roster) holdLeases() {
	for _, l := range r.GetLeases() {
		if l.GetDeadline() == 0 && l.GetMembers() > 0 {
			r.t.sendToLease(l.GetId(), protocol.LeaseHold, nil)
		}
	}
}

func (r *roster) releaseLeases() {
	r.Leases = slices.DeleteFunc(r.GetLeases(), func(l *messages.PresenceSummary_Lease) bool {
		if l.GetMembers() == 0 && l.GetDeadline() == 0 { // an expired lease has dropped its holders
			r.t.sendToLease(l.GetId(), protocol.LeaseRelease, nil)
		}
		return l.GetMembers() == 0
	})
}

// leaseExpired starts the grace period of all members of the lease that has sent the turn's command.
func (r *roster) leaseExpired() {
	for _, l := range r.GetLeases() {
		if protocol.LeaseKey(l.GetId()) == r.t.from.Key && l.GetDeadline() == 0 && !r.t.planted("lease-expiry-ignored") {
			libraryTurn{r.t}.Reached("a lease with members expired")
			l.Deadline = r.clock() + max(r.GetGrace(), int64(protocol.ReturnTime)) // a short outage looks like the death of a node
		}
	}
}

// attach stores a member, which is in no index, with a new attachment.
func (r *roster) attach(m *messages.PresenceMember, a *messages.Attachment) {
	switch l := r.lease(a.GetLease()); {
	case l == nil:
		r.Leases = append(r.Leases, &messages.PresenceSummary_Lease{Id: a.GetLease(), Members: 1})
		r.holdLeases() // all of them, because new leases follow each recovery
	case l.GetDeadline() != 0: // the member would time out with the lease's others
		r.t.refuse(&Error{Code: CodeOverloaded, RetryAfter: 100 * time.Millisecond, Message: "the node's lease has expired; retry"})
	default:
		l.Members++
	}
	m.Attachment, m.Deadline = a, 0
	r.t.putMember(m)
	r.t.setEntry(indexEntry(m), write{})
}

func (r *roster) startGrace(m *messages.PresenceMember) {
	r.unindex(m)
	r.Lost++
	m.Deadline = r.clock() + r.GetGrace()
	r.t.putMember(m)
	r.t.setEntry(indexEntry(m), write{})
}

func (r *roster) sendDeparture(m *messages.PresenceMember, reason actorpb.Departure_Reason) {
	r.unindex(m)
	m.Leaving = true
	r.t.putMember(m)
	r.sendToSelf(r.GetLeave(), &Departure{Reason: reason}, departureID(m.GetAttachment()))
	r.departures = append(r.departures, m.GetAttachment())
}

// remove forgets a member that is leaving.
func (r *roster) remove(m *messages.PresenceMember) {
	r.Members--
	r.t.setEntry(entry{members.name, m.GetAttachment().GetClient()}, write{deleted: true})
}

func (r *roster) unindex(m *messages.PresenceMember) {
	if m.GetDeadline() != 0 {
		r.Lost--
	} else {
		r.lease(m.GetAttachment().GetLease()).Members--
	}
	r.t.setEntry(indexEntry(m), write{deleted: true})
}

// indexEntry returns the entry of a member that is not leaving.
func indexEntry(m *messages.PresenceMember) entry {
	a := m.GetAttachment()
	if m.GetDeadline() != 0 {
		return entry{lostMembers.name, OrderedKey(uint64(m.GetDeadline())) + a.GetClient()}
	}
	return entry{attachedMembers.name, OrderedKey(a.GetLease()) + a.GetClient()}
}

func (r *roster) sendToSelf(method string, request proto.Message, correlation string) {
	id := r.t.actor
	r.t.addSend(&messages.Send{Kind: id.Kind, Key: id.Key, Method: method, Payload: r.t.encodeOwn(request), CorrelationId: correlation})
}

// deleteIfEmpty deletes an actor that was stored only for its members, once all have left.
func (t *turn) deleteIfEmpty() {
	a := t.activation
	mayHaveState := len(a.last) > 0 || a.withheld || a.dirty // in the last two cases, the stored state is not a.last
	if !a.exists || mayHaveState {
		return
	}
	for name := range a.timers {
		if name != protocol.ExpiryTimer && name != protocol.PresenceTimer {
			return
		}
	}
	if summaries.Has(t, protocol.SummaryKey) || relationCounts.Has(t, protocol.CountsKey) {
		return
	}
	read := t.bucketReader()
	names, err := read.names()
	empty := err == nil
	for _, name := range names {
		read.scan(name, "", "", false, func(string, []byte) bool {
			empty = false
			return false
		})
	}
	t.pending().deleted = empty
}
