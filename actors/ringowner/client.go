package ringowner

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// command is a change of the table that a part of the owner has decided on.
type command struct {
	method  string
	request proto.Message
	// done is called after the table accepted the command.
	done func()
}

func newCommand(method string, request proto.Message, done func()) *command {
	return &command{method, request, done}
}

// answer carries the reply to a request of the owner into its mailbox.
type answer struct {
	activation uint64
	reply      *messages.Reply
	// member is set if the request registered a member, and command if it was another command.
	member  *messages.Member
	command *command
}

// tableClient sends the requests of one activation of the owner to the table, and tracks the requests that
// await a reply.
type tableClient struct {
	*env
	activation uint64
	// deliver puts an answer into the owner's mailbox. Any goroutine may call it.
	deliver func(*answer)

	// pending is the command that awaits its reply, or nil. Only one command is pending at a time, because the
	// next command depends on its result.
	pending *command
	// pendingAt is when the pending command was sent.
	pendingAt int64
	// registering and loading are when a pending registration and a pending read of the table were
	// sent; 0: none is pending.
	registering, loading int64
	// loadedAt is when the table was last read. stale is set if it may have changed since.
	loadedAt int64
	stale    bool
}

// mayChange reports whether the newest table is known, and no change of it is pending.
func (t *tableClient) mayChange() bool { return !t.stale && t.pending == nil && t.registering == 0 }

// send sends a command.
func (t *tableClient) send(c *command) {
	fault.Here(t.cfg.Faults, "ringowner.command")
	t.pending, t.pendingAt = c, max(t.now, 1)
	t.ask(c.method, c.request, answer{command: c})
}

// onCommand handles the table's reply to a command.
func (t *tableClient) onCommand(c *command, reply *messages.Reply) {
	if c != t.pending {
		return // it has expired
	}
	t.pending = nil
	if fault.Fails(t.cfg.Faults, "ringowner.loseAnswer") {
		reply = &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN}
	}
	switch reply.GetCode() {
	case messages.Code_CODE_OK:
		c.done()
	case messages.Code_CODE_REJECTED:
		t.observe(Event{Kind: Refused, Detail: c.method + ": " + reply.GetRejection().GetCode()})
		t.cfg.Logger.Warn("ring table rejected a command", "method", c.method,
			"code", reply.GetRejection().GetCode(), "reason", reply.GetRejection().GetMessage())
	default:
		fault.Reached(t.cfg.Faults, "the ring owner did not learn the outcome of its command")
		t.cfg.Logger.Debug("ring table did not answer", "method", c.method, "code", reply.GetCode())
	}
	t.reload()
}

// register sends a node's entry.
func (t *tableClient) register(request *messages.RegisterMemberRequest) {
	t.registering = max(t.now, 1)
	t.ask(Register.Name(), request, answer{member: proto.CloneOf(request.GetMember())})
}

// onRegistered handles the table's reply to a node's entry.
func (t *tableClient) onRegistered(reply *messages.Reply) {
	t.registering = 0
	switch reply.GetCode() {
	case messages.Code_CODE_OK:
		t.reload()
	case messages.Code_CODE_REJECTED:
	default:
		t.stale = true
	}
}

// load reads the table.
func (t *tableClient) load() {
	if t.loading == 0 {
		t.loading = max(t.now, 1)
		t.ask(GetTable.Name(), &messages.GetTableRequest{}, answer{})
	}
}

// reload reads the table because it may have changed.
func (t *tableClient) reload() {
	t.stale = true
	t.load()
}

// onTable returns the table in a reply; nil if there is none, or if it is older than the epoch.
func (t *tableClient) onTable(reply *messages.Reply, epoch uint64) *messages.Table {
	t.loading = 0
	if reply.GetCode() != messages.Code_CODE_OK {
		t.cfg.Logger.Debug("cannot read the ring table yet", "code", reply.GetCode(), "message", reply.GetMessage())
		return nil
	}
	table := &messages.Table{}
	if err := proto.Unmarshal(reply.GetPayload(), table); err != nil {
		t.cfg.Logger.Error("cannot decode the ring table", "error", err)
		return nil
	}
	if table.GetEpoch() < epoch {
		return nil
	}
	t.loadedAt, t.stale = t.now, false
	return table
}

// expire gives up on replies that never arrived. Twice the timeout leaves time for the reply to a
// call that timed out.
func (t *tableClient) expire() {
	lost := t.now - int64(2*t.cfg.Limits.CallTimeout)
	if t.loading != 0 && t.loading < lost {
		t.loading = 0
	}
	if t.registering != 0 && t.registering < lost {
		t.registering = 0
	}
	if t.pending != nil && t.pendingAt < lost {
		// The command may have taken effect, so the table must be read again.
		t.pending, t.stale = nil, true
	}
}

// ask sends a call to the ring's table. The reply arrives in the mailbox, as a copy of a.
func (t *tableClient) ask(method string, request proto.Message, a answer) {
	payload, err := proto.Marshal(request)
	if err != nil {
		t.cfg.Logger.Error("cannot encode request to the ring table", "method", method, "error", err)
		return
	}
	a.activation = t.activation
	t.cfg.Submit(&messages.Call{
		Kind: ring.SystemKind, Key: ring.TableKey, Method: method, Payload: payload,
		TimeoutMs: uint32(t.cfg.Limits.CallTimeout / time.Millisecond),
	}, func(reply *messages.Reply) {
		a.reply = reply
		t.deliver(&a)
	})
}
