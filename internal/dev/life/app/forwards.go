package app

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// The methods that answer with another actor's reply.
var (
	// Remit is Pay, but its reply is the Statement of the job's first account. If the job has further accounts, the reply passes
	// through one of them, and atomic sends may precede and follow the forward.
	Remit = command("Remit")
	// Commission books "set", and makes the job's first account remit to the others. When the reply arrives, it books
	// "statement-of-KEY" with the length of its text. CommissionAtomically books "set" in the same transaction as the payment.
	Commission           = command("Commission")
	CommissionAtomically = command("CommissionAtomically")
	// Identify changes nothing, and replies with the text of the passport that the job names.
	Identify = command("Identify")

	// commissioned is Remit for sends, so that a repair can select either.
	commissioned = internal("Commissioned")
	remitted     = internal("Remitted")
	stated       = internal("Stated")
)

// Frozen marks the key of an account that rejects every command. The rest of the key is the rejection's code.
const Frozen = ".frozen."

func accountForwards() []actors.Option {
	return []actors.Option{
		actors.Around(rejectIfFrozen),
		actors.On(Remit, remit),
		actors.On(Commission, commission(actors.ReplyTo(stated))),
		actors.On(CommissionAtomically, commission(actors.ReplyTo(stated), actors.Atomic())),
		actors.On(Identify, identify),
		actors.On(commissioned, remit),
		actors.On(remitted, onRemitted),
		actors.On(stated, onStated),
	}
}

// rejectIfFrozen lets the handler run first, so that there are effects to discard.
func rejectIfFrozen(c *actors.Call[*pb.Account], next actors.Next) (proto.Message, error) {
	reply, err := next()
	if _, code, frozen := strings.Cut(c.Actor().Key, Frozen); frozen && !c.Query {
		return nil, actors.Reject(code, "%s is frozen", c.Actor())
	}
	return reply, err
}

// Statement returns the reply with which an account confirms a job. With amounts up to 99, its size varies around the 4 KiB
// above which a stored reply gets a row of its own.
func Statement(m *pb.Job, account string) *pb.Job {
	return &pb.Job{Id: m.Id, Accounts: []string{account}, Text: strings.Repeat("x", 100*int(m.Amount))}
}

func remit(tx *accountTx, m *pb.Job) (reply *pb.Job, err error) {
	book(tx, m.Id+"/debit", -m.Amount*int64(len(m.Accounts)))
	middle := len(m.Accounts) / 2
	for n, to := range m.Accounts {
		switch job := creditOf(m, n); {
		case n == middle:
			if n > 0 {
				job.Accounts = m.Accounts[:1]
			}
			reply, err = passOn(tx, to, job)
		case n > 0:
			credit.Send(tx, to, job, actors.Atomic())
		}
	}
	return reply, err
}

func passOn(tx *accountTx, to string, m *pb.Job) (*pb.Job, error) {
	return remitted.Forward(tx, to, m)
}

// onRemitted books a credit. If the job names the first account, it forwards to that one.
func onRemitted(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	if _, err := onCredit(tx, m); err != nil {
		return nil, err
	}
	if len(m.Accounts) > 0 {
		return passOn(tx, m.Accounts[0], creditOf(m, 0))
	}
	return Statement(m, tx.Actor().Key), nil
}

func commission(options ...actors.SendOption) func(*accountTx, *pb.Job) (*pb.Job, error) {
	return func(tx *accountTx, m *pb.Job) (*pb.Job, error) {
		book(tx, m.Id+"/set", 0)
		commissioned.Send(tx, m.Accounts[0], &pb.Job{Id: m.Id, Amount: m.Amount, Accounts: m.Accounts[1:]}, options...)
		return m, nil
	}
}

func onStated(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/statement-of-"+strings.Join(m.Accounts, ","), int64(len(m.Text)))
	return &pb.Job{}, nil
}

func identify(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	return show.Forward(tx, m.Accounts[0], &pb.Job{})
}
