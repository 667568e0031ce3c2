package life

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/member"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// This file has the members that last a whole life, and those that are alone in a room, like the holder of a lock.

const halls, locks = 4, 12

func (l *life) joinActor(join app.Join, key string) (m *member.Member) {
	l.await("a join of "+key, func() (err error) {
		m, err = member.Join(l.ctx, l.memberConfig(), join, key, &pb.Job{})
		return err
	})
	l.t.Cleanup(func() { m.Leave(l.ctx) })
	return m
}

func (l *life) enterHall(hall int) { l.tenants[hall] = l.joinActor(app.MoveIn, strconv.Itoa(hall)) }

// replaceLostTenants waits until the members of reset partitions have learned of their loss, and joins again.
func (l *life) replaceLostTenants(p *plan) {
	for hall, m := range l.tenants {
		if !p.empties(l.partitionOf(actors.ActorID{Kind: app.Halls, Key: strconv.Itoa(hall)})) {
			continue
		}
		l.await("true: the end of a lost membership", func() error {
			if m.Err() == nil {
				return fmt.Errorf("%s takes itself for a member of hall %d", m.ID(), hall)
			}
			return nil
		})
		l.ledger.excuses.count(lostPartition, true)
		l.enterHall(hall)
	}
}

// checkHalls checks that each tenant still has its first membership, and a connection.
func (l *life) checkHalls(c actors.Client) {
	for hall, m := range l.tenants {
		l.await("alive: the tenant of a hall", func() error {
			l.must(law("once: a membership has ended within its grace period", m.Err()))
			ctx, cancel := context.WithTimeout(l.ctx, attemptTimeout)
			defer cancel()
			return m.WhileConnected(ctx, func(context.Context) error {
				return l.requireMembers(c, app.Tenants, strconv.Itoa(hall), m.ID())
			})
		})
	}
}

func lockKey(n int) string { return "lock" + strconv.Itoa(n) }

// takeLocks joins rooms that no other client visits, so that nobody prompts them to check their members.
func (l *life) takeLocks() (release func()) {
	var holders []*member.Member
	for n := range locks {
		holders = append(holders, l.joinActor(app.Arrive, lockKey(n)))
	}
	return func() {
		l.inParallel("release of a lock", locks, func(u *use, n int) error {
			holders[n].Leave(u.ctx) // after an error, the grace period ends the membership
			return nil
		})
	}
}

func (l *life) checkLocks(c actors.Client) {
	l.await("alive: the release of all locks", func() (err error) {
		for n := range locks {
			err = errors.Join(err, l.requireMembers(c, app.Attendance, lockKey(n)))
		}
		return err
	})
}

// requireMembers fails unless an actor has exactly the members with some sorted IDs.
func (l *life) requireMembers(c actors.Client, query actors.Query[*pb.Job, *pb.Job], key string, ids ...string) error {
	attendance, err := query.Call(l.ctx, c, key, &pb.Job{})
	if err != nil {
		return err
	}
	if attendance.Text != "" {
		l.t.Fatalf("once: in %s/%s, %s", query.Kind(), key, attendance.Text)
	}
	if !slices.Equal(ids, attendance.Accounts) {
		return fmt.Errorf("%s/%s has the members %q, want %q", query.Kind(), key, attendance.Accounts, ids)
	}
	return nil
}
