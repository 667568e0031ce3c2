package backups

import (
	"errors"
	"math"
	"slices"
	"time"
)

// Role is what a cluster may do in the location of its schedule.
type Role string

const (
	// Candidate waits whether a copy of the cluster uses the location. It starts no backup and deletes nothing.
	Candidate Role = "candidate"
	// Owner writes and deletes.
	Owner Role = "owner"
	// Displaced has found a running copy. It stays away until an operator sets the schedule again: if it took over by
	// itself, a clone would replace the original's recovery point just when the original has failed.
	Displaced Role = "displaced"
)

// ErrDisplaced is why a Displaced cluster makes no backup.
var ErrDisplaced = errors.New("another copy of this cluster, such as a cloned machine or what a recovery has left of it, " +
	"uses the backup location, so this one writes no backups and no archive")

// DisplacedFix is the advice for ErrDisplaced.
const DisplacedFix = "stop the copy, because it also runs the subscriptions and tasks, or pause those and change its schedule; " +
	"if this is the original, then repeat 'ringmaster backup schedule set LOCATION' here, with its flags"

// tokensKept is how many numbers back the state remembers tokens. It ignores older ones, which a store has failed to delete.
const tokensKept = 32

// movedHold is how long a cluster that starts at another address, or on copied data, keeps its earlier backups. It may
// be the clone of a stopped original.
const movedHold = 7 * 24 * time.Hour

// Ownership lets only one history of a cluster use a location. It is stored from feature level 5 on.
//
// A clone, or a cluster whose disks went back, has the same ID, schedule and list of backups as the original. So the evidence
// must be in the location. A cluster commits a random [Token], and then writes it there. A token that its state does not know
// is from another history:
//
//   - Each new ring owner starts as a Candidate, writes a token that says so, and waits.
//   - The Owner answers an unknown candidate with a new token. It also writes one for each backup.
//   - An unknown owner's token that appears later shows a running copy. The cluster is Displaced.
//   - An unknown owner's token that was there before shows that the cluster went back. It abandons its backups and
//     chains, which stay in the location. If nobody answers, it starts afresh.
//   - A token of a later recovery shows that the other nodes have continued without these. The cluster is Displaced, even
//     if nobody answers.
type Ownership struct {
	Location string `json:"location"`
	Role     Role   `json:"role"`
	// Token is the cluster's newest one. Known has it too, with the earlier ones and those of others that were handled.
	Token Token   `json:"token"`
	Known []Token `json:"known"`
	// Attempts and Recovered are ScheduleState.Attempts and messages.Table.recovered when Token was made.
	Attempts  uint64 `json:"attempts"`
	Recovered uint64 `json:"recovered,omitempty"`
	// Addresses are those of the members at that time.
	Addresses []string `json:"addresses"`
	// Contested makes a candidate wait longer, so that a copy with a better right comes first.
	Contested bool `json:"contested,omitempty"`
	// WentBack is when the cluster last abandoned a history in the location. Abandoning is set until it is the Owner again.
	WentBack   time.Time `json:"went_back,omitzero"`
	Abandoning bool      `json:"abandoning,omitempty"`
	// KeptChains are the epochs of abandoned chains, which the cluster neither continues nor deletes.
	KeptChains []uint64 `json:"kept_chains,omitempty"`
}

// Sighting is what a ring owner has seen in a location, before it read the state.
type Sighting struct {
	Location string
	Tokens   []Token
	// Chains are the epochs of the cluster's chains. Only a cluster that is Abandoning needs them.
	Chains []uint64
	// Addresses are the peer addresses of the members, and Self is that of the ring owner.
	Addresses []string
	Self      string
	// Copied is when the ring owner's data directory was made as a copy, or zero.
	Copied time.Time
	// First is set until the ring owner has committed a sighting.
	First bool
	// Unanswered is a candidate's token that has been in the location for long enough.
	Unanswered Token
	// Recovered is messages.Table.recovered. Diverged is the epoch of a chain with entries of another history, or 0.
	Recovered, Diverged uint64
	// Nonce makes a new token unique.
	Nonce uint64
	Time  time.Time
}

// Role returns the cluster's role in the schedule's location, as the last ring owner has left it.
func (s *ScheduleState) Role() Role {
	if s.Schedule == nil || s.Schedule.Location != s.Ownership.Location || s.Ownership.Role == "" {
		return Candidate
	}
	return s.Ownership.Role
}

// Observe takes the next step of [Ownership], and reports whether there was one. It changes no slice in place.
func (s *ScheduleState) Observe(seen *Sighting) (changed bool) {
	if s.Schedule == nil || s.Schedule.Location != seen.Location || s.Role() == Displaced {
		return false
	}
	o := &s.Ownership
	if o.Location != seen.Location {
		*o = Ownership{Location: seen.Location, Token: o.Token, Known: o.Known, Recovered: seen.Recovered, KeptChains: o.KeptChains}
	}
	unknown := slices.DeleteFunc(slices.Clone(seen.Tokens), o.knows)
	otherOwner := slices.ContainsFunc(unknown, func(t Token) bool { return t.Role == Owner })
	removed := slices.ContainsFunc(unknown, func(t Token) bool { return t.Recovered > seen.Recovered })
	starting := seen.First || o.Role == ""
	s.holdInherited(seen, len(unknown) > 0)
	switch {
	case otherOwner && !starting, removed && o.Role != "":
		s.forgetBackups()
		o.Role, o.Abandoning = Displaced, true
		return true
	case otherOwner, seen.Recovered > o.Recovered, seen.Diverged != 0 && !o.Keeps(seen.Diverged):
		s.forgetBackups()
		o.keep(seen.Diverged)
		o.Role, o.Abandoning, o.Contested = Candidate, true, true
	case o.Role == "" && len(seen.Tokens) == 0 && s.lastGood() == nil && !o.Abandoning:
		o.Role = Owner // the location is new
	case starting:
		o.Role, o.Contested = Candidate, o.Abandoning || len(unknown) > 0
	case o.Role == Candidate && seen.Unanswered == o.Token:
		s.becomeOwner(seen)
	case o.Role == Candidate, len(unknown) == 0 && o.Attempts == s.Attempts && slices.Equal(o.Addresses, seen.Addresses):
		return false
	}
	o.Attempts, o.Addresses, o.Recovered = s.Attempts, seen.Addresses, max(o.Recovered, seen.Recovered)
	o.nextToken(unknown, seen.Nonce)
	return true
}

// holdInherited exempts the backups from before a change of address or a copy of the data from retention: for a while
// or, if another copy appears meanwhile, for good.
func (s *ScheduleState) holdInherited(seen *Sighting, otherCopy bool) {
	if !seen.First && !otherCopy {
		return
	}
	moved := len(s.Ownership.Addresses) > 0 && !slices.Contains(s.Ownership.Addresses, seen.Self)
	s.Backups = slices.Clone(s.Backups)
	for i := range s.Backups {
		b := &s.Backups[i]
		inherited := moved || b.Started.Time.Before(seen.Copied)
		if seen.First && inherited && b.HeldUntil == 0 {
			b.HeldUntil = s.Elapsed + movedHold
		}
		if otherCopy && b.HeldUntil > s.Elapsed {
			b.HeldUntil = math.MaxInt64
		}
	}
}

// forgetBackups leaves all files in the location to the history that the cluster has left.
func (s *ScheduleState) forgetBackups() {
	s.Backups, s.Garbage, s.Running = nil, nil, nil
}

func (s *ScheduleState) becomeOwner(seen *Sighting) {
	o := &s.Ownership
	if o.Abandoning {
		o.keep(seen.Chains...)
		o.WentBack = seen.Time
		s.Wanted, s.Since = s.Attempts+1, seen.Time
	}
	o.Role, o.Abandoning, o.Contested = Owner, false, false
	s.Retry = Stamp{}
}

func (o *Ownership) outdated(t Token) bool { return t.Number+tokensKept <= o.Token.Number }

func (o *Ownership) knows(t Token) bool { return o.outdated(t) || slices.Contains(o.Known, t) }

// nextToken makes a token for the current role, which supersedes the given ones.
func (o *Ownership) nextToken(others []Token, nonce uint64) {
	number := o.Token.Number
	for _, t := range others {
		number = max(number, t.Number)
	}
	o.Token = Token{Role: o.Role, Number: number + 1, Nonce: nonce, Recovered: o.Recovered}
	o.Known = slices.DeleteFunc(slices.Concat(o.Known, others, []Token{o.Token}), o.outdated)
}

// Keeps reports whether a chain belongs to an abandoned history.
func (o *Ownership) Keeps(epoch uint64) bool { return slices.Contains(o.KeptChains, epoch) }

func (o *Ownership) keep(epochs ...uint64) {
	for _, epoch := range epochs {
		if epoch != 0 && !o.Keeps(epoch) {
			o.KeptChains = append(slices.Clip(o.KeptChains), epoch)
		}
	}
}
