package trust

import (
	"context"
	"errors"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// This file keeps a starting node from obeying rules that the cluster has changed meanwhile.
//
// A member that restarts can't wait for the others, because an operator must be able to recover the cluster through its last node.
// The command that has revoked something has named that member. A new node does wait: its rules are as old as its
// cluster secret, and no command has ever heard of it.

const (
	// catchUpTimeout is how long a starting member waits for the files of members that do not answer, before it serves clients.
	// A request waits as long for a new node to join.
	catchUpTimeout = 2 * time.Second
	// informTimeout is how long a new member tries to get the file of another one, before it uses its own. Its links work by then,
	// so the cause is in the cluster's set-up, and the status reports it.
	informTimeout = 10 * time.Second
	// informInterval is how often a waiting request repeats the exchanges.
	informInterval = 100 * time.Millisecond
)

var errNotJoined = errors.New("this node has not joined its cluster yet, so its access rules may be outdated")

// CatchUp fetches the edits that the node missed while it was stopped, as far as members answer.
func (s *Share) CatchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	s.offer(ctx, false)
	s.running.Wait()
}

// Await returns once a new node has the cluster's rules, or an error if it does not join soon. A node that has not joined shows
// its status without delay: it has no data, and an operator needs the reason.
func (s *Share) Await(ctx context.Context, onlyViews bool) error {
	if s.Informed() {
		return nil
	}
	next := time.NewTicker(informInterval)
	defer next.Stop()
	for began := time.Now(); !s.Informed(); {
		switch {
		case s.joined():
		case onlyViews:
			return nil
		case time.Since(began) >= catchUpTimeout:
			return errNotJoined
		}
		sched.Notify(s.wake)
		select {
		case <-s.informed:
			return nil
		case <-next.C:
		case <-ctx.Done():
			return errNotJoined
		}
	}
	return nil
}

func (s *Share) joined() bool { return ring.MemberByID(s.members.Table(), s.self.GetNodeId()) != nil }

// Informed reports whether the node has the cluster's rules, or has no way to get them.
func (s *Share) Informed() bool {
	select {
	case <-s.informed:
		return true
	default:
	}
	if _, revision := s.policy.Shared(); revision > 0 && (!s.joined() || s.mayGetRules()) {
		return false
	}
	s.inform()
	return true
}

// mayGetRules reports whether the node should wait for the file of another member. One file is not enough while another is on its
// way, because it may be that of a node that is just as new.
func (s *Share) mayGetRules() bool {
	others := s.members.Others()
	s.mu.Lock()
	defer s.mu.Unlock()
	var hasOne, awaitsAny, awaitsLinked bool
	for _, m := range others {
		switch p := s.peers[m.GetNodeId()]; {
		case p != nil && p.confirmed:
			hasOne = true
		case p == nil || p.err == nil || (!isLasting(p.err) && time.Since(p.failingSince) < informTimeout):
			awaitsAny = true
			awaitsLinked = awaitsLinked || s.members.Linked(m.GetNodeId())
		}
	}
	return awaitsLinked || (awaitsAny && !hasOne)
}
