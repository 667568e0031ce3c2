package sim

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/messages"
)

const probeReadTogether = "several actors were read as of one moment"

// readTogether runs a read of one moment. It is not part of the history: its replies are compared with the
// states that the actors had during the call.
func (c *Client) readTogether(inv actors.Invocation) error {
	if err := inv.AcceptTogether(); err != nil {
		return err
	}
	env, read := c.env, &messages.ReadTogether{Queries: inv.Together.Queries}
	var first actors.ActorID
	for i, q := range read.GetQueries() {
		if _, err := env.cfg.method(q.GetKind(), q.GetMethod()); err != nil {
			return err
		}
		id := actors.ActorID{Kind: q.GetKind(), Key: q.GetKey()}
		if i == 0 {
			first = id
		}
		c.uses(id)
		env.committed.Sent(&messages.Call{
			Kind: id.Kind, Key: id.Key, Method: q.GetMethod(), Payload: q.GetPayload(), Caller: c.caller.name, Claims: c.caller.claims,
		})
	}
	if err := c.admit(first, inv.Method); err != nil {
		return err
	}
	op := &consistency.Op{
		Client: c.index, Caller: c.caller.name, Claims: c.caller.claims, Call: env.history.Tick(), CallTime: env.scheduler.Now(),
	}
	reply := c.ask(&messages.Call{Query: true, Question: &messages.Question{Question: &messages.Question_Together{Together: read}}})
	if reply.GetCode() == messages.Code_CODE_OUTCOME_UNKNOWN { // a read changes nothing
		reply.Code = messages.Code_CODE_UNAVAILABLE
	}
	if err := actors.FromReply(reply); err != nil {
		return err
	}
	op.Return = env.history.Tick()
	op.ReturnTime = env.scheduler.Now()
	answer := &messages.TogetherReplies{}
	if err := proto.Unmarshal(reply.GetPayload(), answer); err != nil {
		return err
	}
	env.journal.Probe(probeReadTogether)
	env.checkLater(func(a *committed.Answers) { a.Together(op, read, answer) })
	inv.Together.Replies = answer.GetReplies()
	return nil
}
