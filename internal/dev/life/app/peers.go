package app

import (
	"context"
	"errors"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// Peers is the kind whose subscriptions and watches last. A peer's state is the job that set it up.
const Peers = "peer"

// HeardBucket counts each message that a peer has handled.
const HeardBucket = "heard"

func peerCommand(name string) Command { return actors.NewCommand[*pb.Job, *pb.Job](Peers, name) }

// The methods of peers.
var (
	// Follow subscribes to the topic in Text. Each message then takes Amount milliseconds.
	Follow = peerCommand("Follow")
	// Supervise starts and watches the peers in Accounts.
	Supervise = peerCommand("Supervise")
	// Publish publishes the job to the topic in Text.
	Publish = peerCommand("Publish")
	// Break makes all messages fail for the next Amount milliseconds.
	Break = peerCommand("Break")
	// Prune empties HeardBucket.
	Prune = peerCommand("Prune")
	// Retire deletes the peer.
	Retire = peerCommand("Retire")
	// Heard returns the entry of the message with the job's ID.
	Heard = actors.NewQuery[*pb.Job, *pb.Entry](Peers, "Heard")
	// Watches counts the watches of the peer with the job's ID in Amount, and their notices Gone in Times.
	Watches = actors.NewQuery[*pb.Job, *pb.Entry](Peers, "Watches")

	// Bulletins has the topics of peers.
	Bulletins = actors.NewTopic[*pb.Job]("bulletins")

	startPeer = actors.NewInternalCommand[*pb.Job, *pb.Job](Peers, "Start")
	fixPeer   = actors.NewInternalCommand[*pb.Job, *pb.Job](Peers, "Fix")

	heardCounts = actors.NewBucket[*pb.Entry](HeardBucket)
	watchCounts = actors.NewBucket[*pb.Entry]("watches")
)

type peerTx = actors.Tx[*pb.Job]

func (r Release) peer() *actors.Behavior {
	suffix := ""
	if r.Renamed {
		suffix = "Again"
	}
	hear := actors.NewInternalCommand[*pb.Job, *pb.Job](Peers, "Hear"+suffix)
	notice := actors.NewInternalCommand[*actors.Notice, *pb.Job](Peers, "Notice"+suffix)
	return actors.Define(Peers,
		actors.On(Follow, func(tx *peerTx, m *pb.Job) (*pb.Job, error) {
			tx.State.Id, tx.State.Amount = m.Id, m.Amount
			Bulletins.For(m.Text).Subscribe(tx, hear)
			return m, nil
		}),
		actors.On(Supervise, func(tx *peerTx, m *pb.Job) (*pb.Job, error) {
			for _, child := range m.Accounts {
				counts, _ := watchCounts.Get(tx, child)
				watchCounts.Put(tx, child, &pb.Entry{Amount: counts.GetTimes() + 1, Times: counts.GetTimes()})
				startPeer.Send(tx, child, m)
				tx.Watch(actors.ActorID{Kind: Peers, Key: child}, notice)
			}
			return m, nil
		}),
		actors.On(Publish, publish),
		actors.On(Break, breakPeer),
		actors.On(Prune, prune),
		actors.On(Retire, retire),
		actors.On(startPeer, onStartPeer),
		actors.On(fixPeer, onFixPeer),
		actors.On(hear, onBulletin),
		actors.On(notice, onNotice),
		actors.Read(Heard, entryOf(heardCounts)),
		actors.Read(Watches, entryOf(watchCounts)),
	)
}

func publish(tx *peerTx, m *pb.Job) (*pb.Job, error) {
	Bulletins.For(m.Text).Publish(tx, m)
	return m, nil
}

func breakPeer(tx *peerTx, m *pb.Job) (*pb.Job, error) {
	tx.State.Refuse = m.Amount > 0
	fixPeer.Schedule(tx, m, actors.In(time.Duration(m.Amount)*time.Millisecond), actors.Named("fix"))
	return m, nil
}

func prune(tx *peerTx, m *pb.Job) (*pb.Job, error) {
	var ids []string
	for id := range heardCounts.All(tx) {
		ids = append(ids, id)
	}
	for _, id := range ids {
		heardCounts.Delete(tx, id)
	}
	return m, nil
}

func retire(tx *peerTx, m *pb.Job) (*pb.Job, error) {
	tx.Delete()
	return m, nil
}

func onStartPeer(tx *peerTx, m *pb.Job) (*pb.Job, error) {
	tx.State.Id = m.Id
	return m, nil
}

func onFixPeer(tx *peerTx, m *pb.Job) (*pb.Job, error) {
	tx.State.Refuse = false
	return m, nil
}

func onBulletin(tx *peerTx, m *pb.Job) (*pb.Job, error) {
	if tx.State.Refuse {
		return nil, errors.New("this subscriber fails on purpose")
	}
	//ringmaster:allow this subscriber lags on purpose
	_ = sched.Sleep(context.Background(), time.Duration(tx.State.Amount)*time.Millisecond)
	count, _ := heardCounts.Get(tx, m.Id)
	heardCounts.Put(tx, m.Id, &pb.Entry{Times: count.GetTimes() + 1})
	return m, nil
}

func onNotice(tx *peerTx, n *actors.Notice) (*pb.Job, error) {
	if n.Change == actors.Gone {
		counts, _ := watchCounts.Get(tx, tx.From().Key)
		watchCounts.Put(tx, tx.From().Key, &pb.Entry{Amount: counts.GetAmount(), Times: counts.GetTimes() + 1})
	}
	return &pb.Job{}, nil
}

func entryOf(bucket actors.Bucket[*pb.Entry]) func(actors.View[*pb.Job], *pb.Job) (*pb.Entry, error) {
	return func(v actors.View[*pb.Job], m *pb.Job) (*pb.Entry, error) {
		entry, _ := bucket.Get(v, m.Id)
		return entry, nil
	}
}
