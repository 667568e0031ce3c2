package links

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// auditDelay is how long changes are collected for one line of the audit log, so that an import
	// of a million actors does not fill the disk with lines.
	auditDelay = 250 * time.Millisecond
	// auditedActors limits the actors that a line names.
	auditedActors = 10
	// repairRunesMax clips the ID of a repair, which only the actor's master checks.
	repairRunesMax = 64
)

// auditor records the calls that store an actor's data without a handler. Its methods are safe for
// concurrent use.
type auditor struct {
	log *access.AuditLog
	// writing keeps the lines in order.
	writing sync.Mutex

	mu      sync.Mutex
	pending []*auditLine
}

// auditLine counts the calls that differ only in their actors' keys.
type auditLine struct {
	// entry names only the kind as its target, without a key.
	entry access.Entry
	// repair is the ID of the repair that the calls belong to, if any.
	repair string
	time   time.Time
	count  int
	names  []string
}

// actionOf returns the name of a call in the audit log; empty: it is not recorded. repair is the ID of
// the call's repair, if any.
func actionOf(c *messages.Call) (action, repair string) {
	switch c.GetMethod() {
	case messages.MethodUpgrade:
		return "upgrade actors", ""
	case messages.MethodPut:
		step := &messages.PutStep{}
		switch err := proto.Unmarshal(c.GetPayload(), step); {
		case err != nil: // the call fails too
		case step.GetReplace() || step.GetDelete() || step.Patch != nil:
			return "replace actors", fmt.Sprintf("%.*s", repairRunesMax, step.GetRepair())
		default:
			return "import actors", ""
		}
	}
	return "", ""
}

// begin returns the function that records the reply to a call; nil if the call is not recorded. That
// function runs on the engine's loop, so it writes nothing itself.
func (a *auditor) begin(l *link, caller *access.Identity, c *messages.Call) func(*messages.Reply) {
	action, repair := actionOf(c)
	if action == "" || a.log == nil {
		return nil
	}
	id := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
	e := access.Entry{
		Identity: caller.Name, Address: l.conn.RemoteAddr().String(), Action: action, Target: id.Kind, Result: access.ResultOK,
	}
	others := putTogether(c)
	return func(r *messages.Reply) {
		if r.GetCode() != messages.Code_CODE_OK {
			e.Result, e.Cause = access.ResultFailed, actors.CodeName(r.GetCode())
		}
		a.add(e, repair, id.String())
		if r.GetCode() != messages.Code_CODE_OK { // only the master validates the other actors' names
			return
		}
		for _, other := range others {
			e.Target = other.GetKind()
			a.add(e, repair, other.GetKind()+"/"+other.GetKey())
		}
	}
}

// rejected records a call that its client may not send.
func (a *auditor) rejected(l *link, caller *access.Identity, c *messages.Call, cause string) {
	e := access.Entry{Identity: caller.Name, Address: l.conn.RemoteAddr().String(), Result: access.ResultRejected, Cause: cause}
	e.Action = "link question"
	if c.GetQuestion() == nil {
		e.Action, e.Target = access.RouteLinkCall, c.GetKind()+"."+dispatch.MethodOf(c)
	} else if c.GetQuestion().GetTogether() != nil {
		e.Action, e.Target = access.RouteLinkCall, actors.TogetherMethod
	}
	a.log.Record(e)
}

func (a *auditor) add(e access.Entry, repair, actor string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.pending) == 0 {
		time.AfterFunc(auditDelay, a.flush)
	}
	i := slices.IndexFunc(a.pending, func(line *auditLine) bool { return line.entry == e && line.repair == repair })
	if i < 0 {
		i, a.pending = len(a.pending), append(a.pending, &auditLine{entry: e, repair: repair, time: time.Now()})
	}
	line := a.pending[i]
	if slices.Contains(line.names, actor) { // a large actor takes several calls
		return
	}
	line.count++
	if len(line.names) < auditedActors {
		line.names = append(line.names, actor)
	}
}

// flush writes the pending lines.
func (a *auditor) flush() {
	a.writing.Lock()
	defer a.writing.Unlock()
	a.mu.Lock()
	lines := a.pending
	a.pending = nil
	a.mu.Unlock()
	for _, line := range lines {
		e := line.entry
		e.Time, e.Target = line.time, strings.Join(line.names, ", ")
		if line.count > len(line.names) {
			e.Target += ", ..."
		}
		if line.count > 1 {
			e.Target = fmt.Sprintf("%d actors: %s", line.count, e.Target)
		}
		if line.repair != "" {
			e.Target += " (repair " + line.repair + ")"
		}
		a.log.Record(e)
	}
}
