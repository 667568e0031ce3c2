package app

import (
	"strconv"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// The methods that use asks, topics, watches and derived values.
var (
	// Confirm books "debit", and sends "credit0". After the reply, it asks for that entry, and books "confirmed" if it exists.
	Confirm = command("Confirm")
	// Announce books "debit". The job's account books "subscribed", gets the job through a topic, and books "heard".
	Announce = command("Announce")
	// Attend books "entered", starts and watches a visit, and books "left" when that expires.
	Attend = command("Attend")
	// Share publishes a profile's text to the profile itself.
	Share = actors.NewCommand[*pb.Job, *pb.Job](Profiles, "Share")

	credited   = internal("Credited")
	subscribe  = internal("Subscribe")
	subscribed = internal("Subscribed")
	heard      = internal("Heard")
	left       = actors.NewInternalCommand[*actors.Notice, *pb.Job](Accounts, "Left")
	shared     = actors.NewInternalCommand[*pb.Job, *pb.Job](Profiles, "Shared")

	// Jobs has a topic for each job.
	Jobs   = actors.NewTopic[*pb.Job]("jobs")
	parsed = actors.NewDerived(strconv.Atoi)
)

func accountRelations() []actors.Option {
	return []actors.Option{
		actors.KeepInputs(),
		actors.On(Confirm, confirm),
		actors.On(credited, onCredited),
		actors.On(Announce, announce),
		actors.On(subscribe, onSubscribe),
		actors.On(subscribed, onSubscribed),
		actors.On(heard, onHeard),
		actors.On(Attend, attend),
		actors.On(left, onLeft),
	}
}

func confirm(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	amount, err := parsed.Get(tx, strconv.FormatInt(m.Amount, 10))
	book(tx, m.Id+"/debit", -int64(amount))
	credit.Send(tx, m.Accounts[0], creditOf(m, 0), actors.ReplyTo(credited))
	return m, err
}

func onCredited(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	if Lookup.Ask(tx, tx.From().Key, &pb.Job{Id: m.Id + "/credit0"}).Get().Times > 0 {
		book(tx, m.Id+"/confirmed", 0)
	}
	return m, nil
}

func announce(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/debit", -m.Amount)
	subscribe.Send(tx, m.Accounts[0], m, actors.ReplyTo(subscribed))
	return m, nil
}

func onSubscribe(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/subscribed", 0)
	Jobs.For(m.Id).Subscribe(tx, heard)
	return m, nil
}

func onSubscribed(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	Jobs.For(m.Id).Publish(tx, m)
	return m, nil
}

func onHeard(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/heard", m.Amount)
	Jobs.For(m.Id).Unsubscribe(tx)
	return m, nil
}

func attend(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/entered", 0)
	Enter.Send(tx, m.Id, &pb.Job{Text: m.Id})
	tx.Watch(actors.ActorID{Kind: Visits, Key: m.Id}, left)
	return m, nil
}

func onLeft(tx *accountTx, n *actors.Notice) (*pb.Job, error) {
	if n.Change == actors.Gone {
		book(tx, tx.From().Key+"/left", 0)
	}
	return &pb.Job{}, nil
}

func profileRelations() []actors.Option {
	return []actors.Option{
		actors.On(Share, func(tx *actors.Tx[*pb.Note], m *pb.Job) (*pb.Job, error) {
			topic := Jobs.For(m.Id)
			topic.Subscribe(tx, shared)
			topic.Publish(tx, &pb.Job{Text: tx.State.Text})
			return m, nil
		}),
		actors.On(shared, func(*actors.Tx[*pb.Note], *pb.Job) (*pb.Job, error) { return &pb.Job{}, nil }),
	}
}
