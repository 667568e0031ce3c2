package dispatch

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// DeletionAction is the name of an operator's deletion in the audit log.
	DeletionAction = "delete actor"
	// auditDelay is how long changes are collected for one line of the audit log, so that an import
	// of a million actors does not fill the disk with lines.
	auditDelay = 250 * time.Millisecond
	// auditedActors limits the actors that a line names.
	auditedActors = 10
	// repairRunesMax clips the ID of a repair, which only the actor's master checks.
	repairRunesMax = 64
)

// Auditor records the calls that store an actor's data without a handler, and the deletions by operators. Its methods
// are safe for concurrent use.
type Auditor struct {
	// Log is nil without an audit log.
	Log *access.AuditLog
	// Roles means that the node has access rules. Without them, it cannot tell operators from applications.
	Roles bool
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
func (a *Auditor) actionOf(caller *access.Identity, c *messages.Call) (action, repair string) {
	if c.GetDelete() && a.Roles && caller.Has(access.Operate) {
		return DeletionAction, ""
	}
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

// PutTogether returns the other actors that a put changes in its transaction.
func PutTogether(c *messages.Call) []*messages.Send {
	if c.GetMethod() != messages.MethodPut {
		return nil
	}
	step := &messages.PutStep{}
	_ = proto.Unmarshal(c.GetPayload(), step) // the master rejects an invalid step
	return step.GetTogether()
}

// Begin returns the function that records the reply to a call; nil if the call is not recorded. That
// function runs on the engine's loop, so it writes nothing itself.
func (a *Auditor) Begin(address string, caller *access.Identity, c *messages.Call) func(*messages.Reply) {
	action, repair := a.actionOf(caller, c)
	if action == "" || a.Log == nil {
		return nil
	}
	id := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
	e := access.Entry{
		Identity: caller.Name, Address: address, Action: action, Target: id.Kind, Result: access.ResultOK,
	}
	others := PutTogether(c)
	return func(r *messages.Reply) {
		if r.GetCode() != messages.Code_CODE_OK {
			e.Result = access.ResultFailed
			e.Cause = actors.CodeName(r.GetCode())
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

func (a *Auditor) add(e access.Entry, repair, actor string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.pending) == 0 {
		time.AfterFunc(auditDelay, a.Flush)
	}
	i := slices.IndexFunc(a.pending, func(line *auditLine) bool { return line.entry == e && line.repair == repair })
	if i < 0 {
		i = len(a.pending)
		a.pending = append(a.pending, &auditLine{entry: e, repair: repair, time: time.Now()})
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

// Flush writes the pending lines.
func (a *Auditor) Flush() {
	a.writing.Lock()
	defer a.writing.Unlock()
	a.mu.Lock()
	lines := a.pending
	a.pending = nil
	a.mu.Unlock()
	for _, line := range lines {
		e := line.entry
		e.Time = line.time
		e.Target = strings.Join(line.names, ", ")
		if line.count > len(line.names) {
			e.Target += ", ..."
		}
		if line.count > 1 {
			e.Target = fmt.Sprintf("%d actors: %s", line.count, e.Target)
		}
		if line.repair != "" {
			e.Target += " (repair " + line.repair + ")"
			e.Repair, e.Actors = line.repair, line.count
		}
		a.Log.Record(e)
	}
}
