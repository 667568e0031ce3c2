package life

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// This file has the subscriptions and watches that last a whole life, and their checks.

// A follower is a peer that subscribes to one topic, and supervises children.
type follower int

const (
	// The followers are so many that a recovery sets back only one end of some relations.
	followers, followersPerTopic = 24, 2
	topics                       = followers / followersPerTopic
	// The workload publishes to the first topics. Repairs use the followers of the others.
	busyTopics = topics - 2

	// These two share their topics with followers that keep up.
	slowFollower, failingFollower follower = 0, followersPerTopic
	slowTurn, failingPeriod                = 150 * time.Millisecond, time.Second
)

// The children of each follower.
const (
	// lastingChild is deleted at the end of the life, and renewedChild after each action.
	lastingChild = "lasting"
	renewedChild = "renewed"
	// lateChild starts in an action, and is deleted after it.
	lateChild = "late"
)

func peerID(key string) actors.ActorID { return actors.ActorID{Kind: app.Peers, Key: key} }

func (f follower) key() string { return "f" + strconv.Itoa(int(f)) }

func (f follower) child(role string) string { return f.key() + "-" + role }

func (f follower) topic() int { return int(f) / followersPerTopic }

func topicID(topic actors.Topic[*pb.Job]) actors.ActorID {
	return actors.ActorID{Kind: protocol.TopicKind, Key: topic.String()}
}

func (l *life) eachFollower(what string, run func(*use, follower) error) {
	l.inParallel(what, followers, func(u *use, i int) error { return run(u, follower(i)) })
}

// setUp starts a follower with its children. For one that exists, it replaces the commands of its relations.
func setUp(u *use, f follower) error {
	job := &pb.Job{Id: u.id, Text: strconv.Itoa(f.topic())}
	if f == slowFollower {
		job.Amount = slowTurn.Milliseconds()
	}
	if _, err := u.call(app.Follow, f.key(), job); err != nil {
		return err
	}
	return supervise(u, f, lastingChild, renewedChild)
}

// supervise returns when the children know their watcher.
func supervise(u *use, f follower, roles ...string) error {
	job := u.job()
	for _, role := range roles {
		job.Accounts = append(job.Accounts, f.child(role))
	}
	_, err := u.call(app.Supervise, f.key(), job)
	for _, child := range job.Accounts {
		err = errors.Join(err, u.awaitWatcher(child))
	}
	return err
}

func (u *use) awaitWatcher(key string) error {
	hasOne := func(b *messages.BucketSize) bool {
		return b.GetBucket() == protocol.WatchersBucket && b.GetEntries() == 1
	}
	return u.retry(func(ctx context.Context) error {
		state, err := u.workload.client.ReadActor(ctx, peerID(key))
		if err != nil || !slices.ContainsFunc(state.GetBuckets(), hasOne) {
			return errors.Join(fmt.Errorf("%s has one watcher: %w", key, errNotYet), err)
		}
		return nil
	})
}

// publish returns before the followers have the message.
func publish(u *use, topic int) error {
	ledger := u.workload.life.ledger
	for f := range follower(followers) {
		if f.topic() == topic {
			ledger.expect(u.operation, &effect{place: place{peerID(f.key()), u.id}})
		}
	}
	publisher := "publisher" + strconv.Itoa(topic)
	u.passes(peerID(publisher), topicID(app.Bulletins.For(strconv.Itoa(topic))))
	if _, err := u.call(app.Publish, publisher, &pb.Job{Id: u.id, Text: strconv.Itoa(topic)}); err != nil {
		return err
	}
	u.acknowledge()
	return nil
}

// deliver publishes a message, and waits until the followers have it.
func deliver(u *use, topic int) error {
	if err := publish(u, topic); err != nil {
		return err
	}
	for _, e := range u.effects {
		if err := u.awaitEntry(e); err != nil {
			return fmt.Errorf("alive: the message %s is missing: %w", e.place, err)
		}
	}
	return nil
}

func deliverToAny(u *use) error { return deliver(u, u.random.IntN(busyTopics)) }

// deliverBurst publishes faster than the slow follower can follow.
func deliverBurst(u *use) error {
	const burst = 6
	one := feature{name: u.feature, run: func(u *use) error { return deliver(u, slowFollower.topic()) }}
	errs := make([]error, burst)
	var callers sync.WaitGroup
	for i := range burst {
		random := rand.New(rand.NewPCG(u.random.Uint64(), 0))
		callers.Go(func() { errs[i] = u.workload.use(u.ctx, one, random) })
	}
	callers.Wait()
	return errors.Join(errs...)
}

func deliverAfterFailures(u *use) error {
	if err := breakFor(failingPeriod)(u, failingFollower); err != nil {
		return err
	}
	return deliver(u, failingFollower.topic())
}

func breakFor(period time.Duration) func(*use, follower) error {
	return func(u *use, f follower) error {
		_, err := u.call(app.Break, f.key(), &pb.Job{Amount: period.Milliseconds()})
		return err
	}
}

// fixFollowers ends the failures of all followers.
func (l *life) fixFollowers() {
	l.eachFollower("the end of failures", breakFor(0))
	l.try("failing", "retry", "--all")
}

// watches returns how many of a follower's watches of a child have had no Gone.
func (u *use) watches(f follower, role string) (open int64, err error) {
	err = u.retry(func(ctx context.Context) error {
		counts, err := app.Watches.Call(ctx, u.workload.client, f.key(), &pb.Job{Id: f.child(role)})
		open = counts.GetAmount() - counts.GetTimes()
		return err
	})
	if open < 0 {
		return open, fmt.Errorf("once: %s has a notice about %s without a watch", f.key(), f.child(role))
	}
	return open, err
}

// awaitGone waits until a follower has had one notice for each watch of a child.
func (u *use) awaitGone(f follower, role string) error {
	return u.retry(func(context.Context) error {
		open, err := u.watches(f, role)
		if open > 0 {
			return fmt.Errorf("alive: %s knows that %s is gone: %w", f.key(), f.child(role), errNotYet)
		}
		return err
	})
}

func (u *use) deleteChild(f follower, role string) error {
	err := u.retry(func(ctx context.Context) error { return u.workload.client.DeleteActor(ctx, peerID(f.child(role))) })
	if err != nil && actors.CodeOf(err) != actors.CodeNotFound {
		return err
	}
	return u.awaitGone(f, role)
}

// checkWatches checks that no living child was reported as gone, and that each deleted one is.
func checkWatches(u *use, f follower) error {
	for _, role := range []string{lastingChild, renewedChild} {
		open, err := u.watches(f, role)
		if err != nil {
			return err
		}
		if open == 0 {
			return fmt.Errorf("true: %s was told that %s is gone", f.key(), f.child(role))
		}
	}
	if err := errors.Join(u.awaitWatcher(f.child(lastingChild)), u.deleteChild(f, lateChild), u.deleteChild(f, renewedChild)); err != nil {
		return err
	}
	return supervise(u, f, renewedChild)
}

// checkFollowers also forgets the messages that the ledger has checked. One that arrives again is then unexpected.
func (l *life) checkFollowers() {
	l.eachFollower("watches", func(u *use, f follower) error {
		_, err := u.call(app.Prune, f.key(), u.job())
		return errors.Join(err, checkWatches(u, f))
	})
	l.ledger.forget(func(id actors.ActorID) bool { return id.Kind == app.Peers })
}

// replaceLostPeers starts the peers of reset partitions again. A follower that remains must learn of its lost children.
func (l *life) replaceLostPeers(p *plan) {
	lost := func(key string) bool { return p.empties(l.partitionOf(peerID(key))) }
	l.eachFollower("watches after a reset", func(u *use, f follower) error {
		if lost(f.key()) {
			l.ledger.excuses.count(lostPartition, true)
			return setUp(u, f)
		}
		roles := slices.DeleteFunc([]string{lastingChild, renewedChild}, func(role string) bool { return !lost(f.child(role)) })
		for _, role := range roles {
			l.ledger.excuses.count(lostPartition, true)
			if err := u.awaitGone(f, role); err != nil {
				return err
			}
		}
		return supervise(u, f, roles...)
	})
}
