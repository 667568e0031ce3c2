package trust

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// This file tells commands, the status and the log which nodes lack the current rules.

const (
	// behindAfter is how long the first exchange with a linked node may fail without an alert. It fails until both nodes have the
	// table with each other.
	behindAfter = 10 * time.Second
	// syncPause is the time between the attempts of Sync at one node.
	syncPause = 200 * time.Millisecond
)

// Sync reads the access file, gives the rules to all other nodes, and says which of them obey.
func (s *Share) Sync(ctx context.Context) *apitypes.AccessSync {
	_, _ = s.policy.Reload() // after an error, the result has the rules that stay in force
	view := &apitypes.AccessSync{
		Node: s.self.GetName(), Removed: ring.IsFormer(s.members.Table(), s.self.GetNodeId()), Others: []apitypes.NodeAccess{},
	}
	view.File, _ = filepath.Abs(s.tls.AccessFile)
	if !view.Removed {
		ctx, cancel := context.WithTimeout(ctx, shareTimeout)
		defer cancel()
		others := otherNodes(s.members)
		view.Others = make([]apitypes.NodeAccess, len(others))
		var asking sync.WaitGroup
		for i, n := range others {
			asking.Go(func() { view.Others[i] = s.syncWith(ctx, n) })
		}
		asking.Wait()
	}
	text, _ := s.policy.Shared()
	view.Rules = string(text)
	return view
}

// Refresh exchanges the rules with all members, and reports whether a majority took part. 'access revoke' succeeds only if at least
// half of the members obey, so this node then has every revocation that has succeeded.
func (s *Share) Refresh(ctx context.Context) bool {
	view := s.Sync(ctx)
	members, reached := 1, 1
	for _, n := range view.Others {
		if n.Removed {
			continue
		}
		members++
		if n.State == apitypes.AccessObeys {
			reached++
		}
	}
	return !view.Removed && 2*reached > members
}

func (s *Share) syncWith(ctx context.Context, n otherNode) apitypes.NodeAccess {
	result := apitypes.NodeAccess{Name: n.GetName(), Removed: n.removed, State: apitypes.AccessUnreachable, Reason: "it is down or cut off"}
	if _, revision := s.policy.Shared(); revision == 0 {
		return apitypes.NodeAccess{Name: n.GetName(), Removed: n.removed, State: apitypes.AccessNotShared}
	}
	if n.isDown(s.members) {
		return result
	}
	for {
		err := s.exchange(ctx, n)
		switch {
		case err == nil:
			return apitypes.NodeAccess{Name: n.GetName(), Removed: n.removed, State: apitypes.AccessObeys}
		case !isLasting(err) && !s.members.Linked(n.GetNodeId()):
			result.Reason = err.Error()
			return result
		case isLasting(err) || sched.Sleep(ctx, syncPause) != nil:
			result.State = apitypes.AccessBehind
			result.Reason = err.Error()
			return result
		}
	}
}

// eachBehind calls f, under the lock, for each node that has missed an edit, or has a link but has never taken the rules.
func (s *Share) eachBehind(f func(n otherNode, p *peerRules, linked bool)) {
	if ring.IsFormer(s.members.Table(), s.self.GetNodeId()) {
		return // its edits no longer count
	}
	text, _ := s.policy.Shared()
	current := sha256.Sum256(text)
	others := otherNodes(s.members)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range others {
		p := s.peers[n.GetNodeId()]
		if p == nil || p.err == nil {
			continue
		}
		linked := s.members.Linked(n.GetNodeId())
		neverTook := !p.confirmed && linked && time.Since(p.failingSince) >= behindAfter
		if p.has != current || neverTook || errors.Is(p.err, errRejected) {
			f(n, p, linked)
		}
	}
}

func (s *Share) logBehind() {
	s.eachBehind(func(n otherNode, p *peerRules, _ bool) {
		if !p.reported {
			p.reported = true
			s.logger.Warn("a node lacks the current access rules, and may accept revoked clients", "member", n.GetName(), "error", p.err)
		}
	})
}

// Alerts returns an alert for each node that is behind. A nil Share has none.
func (s *Share) Alerts() (alerts []apitypes.Alert) {
	if s == nil {
		return nil
	}
	isolated := sync.OnceValue(s.isolated) // every status asks for alerts, and usually no node is behind
	s.eachBehind(func(n otherNode, p *peerRules, linked bool) {
		name := n.GetName()
		a := apitypes.Alert{
			Name:    alertBehind,
			Message: fmt.Sprintf("%s lacks the access rules of %s, so it may accept revoked clients: ", name, s.self.GetName()),
		}
		switch {
		case errors.Is(p.err, errRejected):
			a.Name = alertOutdated
			a.Message = name + " cannot read the access file of " + s.self.GetName() + ", so it misses all edits, including revocations"
			a.Fix = "upgrade " + name + ", or remove the entries for end users from the access file"
		case isLasting(p.err):
			a.Message += p.err.Error()
			a.Fix = "start " + name + " with a copy of this access file; nodes without certificates must use the same file"
		case linked:
			a.Message += p.err.Error()
			a.Fix = "check the log of " + name + "; if it runs 0.6.0 or older, upgrade it, or let the nodes reach each other's client port"
		case isolated():
			// The others may well be the working cluster, so the operator must not be sent away from them.
			a.Message = s.self.GetName() + " does not reach most members, so its access rules may differ from theirs"
			a.Fix = "restore its links; until then, run 'ringmaster access revoke' on both sides"
		default:
			a.Message += "it is down or cut off"
			a.Fix = "keep clients away from " + name + " until it has a link again; it then gets the rules within a second"
		}
		if !slices.ContainsFunc(alerts, func(known apitypes.Alert) bool { return known.Message == a.Message }) {
			alerts = append(alerts, a)
		}
	})
	return alerts
}

// isolated reports whether the members without a link to this node are a majority.
func (s *Share) isolated() bool {
	others := s.members.Others()
	members := len(others) + 1
	missing := slices.DeleteFunc(others, func(m *messages.Member) bool { return s.members.Linked(m.GetNodeId()) })
	return 2*len(missing) > members
}
