package admin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Purger is an engine that knows how far the nodes have removed erased data from their files.
type Purger interface {
	// Purges returns the newest report of each node, by node ID.
	Purges() map[string]*messages.Purges
}

// Erasures erases actors, and reports whether erasures are complete.
type Erasures struct {
	Kinds      *dispatch.Kinds
	Dispatcher *dispatch.Dispatcher
	Reader     *directory.Reader
	Table      func() *messages.Table
	// Purger may be nil. Then no node counts as purged.
	Purger   Purger
	Status   *Status
	Names    *httpio.Names
	Timeouts httpio.Timeouts
}

// Endpoints returns the path of erasures.
func (e *Erasures) Endpoints() httpio.Endpoints {
	return httpio.Endpoints{protocol.ErasuresPath: {
		Methods: []string{http.MethodGet, http.MethodPost},
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			timeout, p := e.Timeouts.OfHeader(r.Header)
			var response any
			switch millis := e.Timeouts.Millis(timeout); {
			case p != nil:
			case e.Reader.Partitions() == 0:
				p = httpio.ProblemOf(directory.NoCluster(), e.Names)
			case r.Method == http.MethodPost:
				response, p = e.erase(w, r, millis)
			default:
				response, p = e.status(r, millis)
			}
			if p != nil {
				p.Write(w)
				return
			}
			httpio.WriteJSON(w, http.StatusOK, response)
		}),
	}}
}

// erasureBytes limits the body of a request, which has a kind and a key.
const erasureBytes = 16 << 10

func parseErasure(w http.ResponseWriter, r *http.Request) (id protocol.ErasureRequest, p *httpio.Problem) {
	if _, p := httpio.ParseQuery(r); p != nil {
		return id, p
	}
	body, p := httpio.ReadJSONText(w, r, erasureBytes)
	if p != nil {
		return id, p
	}
	if err := protocol.CheckJSONText(body); err != nil {
		return id, httpio.Invalid("the body names no actor: %s", err)
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&id); err != nil || decoder.More() {
		return id, httpio.Invalid(`the body must name one actor, as in {"kind":"user","key":"alice"}`)
	}
	if actors.ReservedKind(id.Kind) {
		return id, httpio.Invalid("the kind %q belongs to the engine; its actors cannot be erased", id.Kind)
	}
	if err := cmp.Or(actors.ValidateKind(id.Kind), actors.ValidateKey(id.Key)); err != nil {
		return id, httpio.Invalid("%s", actors.ToReply(err).GetMessage())
	}
	return id, nil
}

func (e *Erasures) erase(w http.ResponseWriter, r *http.Request, timeoutMs uint32) (*protocol.ErasureReceipt, *httpio.Problem) {
	id, p := parseErasure(w, r)
	if p != nil {
		return nil, p
	}
	if !e.supported() { // a master of an earlier release would only delete the actor
		return nil, httpio.Conflict("erasure needs feature level 3; upgrade all nodes, then run 'ringmaster upgrade finalize'")
	}
	table := e.Table()
	method := e.Kinds.LeftoverDeletion()
	kind := e.Kinds.Get(id.Kind)
	if kind != nil {
		method = kind.Deletion
	}
	call := &messages.Call{Kind: id.Kind, Key: id.Key, Delete: true, Method: protocol.EraseMethod, TimeoutMs: timeoutMs}
	partition := e.Dispatcher.PartitionOf(call)
	read := e.Reader.Ask(r.Context(), &messages.Call{
		Question:  &messages.Question{Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: id.Kind, Key: id.Key}}},
		Partition: partition, Query: true, TimeoutMs: timeoutMs,
	})
	if read.GetCode() == actors.CodeUnavailable {
		return nil, httpio.PartitionProblem(httpio.ErrorOf(read), partition, e.Names)
	}
	switch reply := e.Dispatcher.CallNeeding(r.Context(), access.Admin, method, call); {
	case reply.GetCode() == actors.CodeNotFound && kind == nil:
		return nil, httpio.NotFound(e.Kinds.Unknown(id.Kind))
	case reply.GetCode() != actors.CodeOK:
		return nil, httpio.PartitionProblem(httpio.ErrorOf(reply), partition, e.Names)
	}
	receipt := &protocol.ErasureReceipt{Partition: partition, Existed: read.GetCode() != actors.CodeNotFound}
	receipt.RejectionsStay = feature.Transactions.Writable(table) && !feature.ErasedRejections.Writable(table)
	if kind != nil && kind.Behavior != nil && runlist.IsWorkflow(kind.Behavior) {
		describeRun(receipt, kind.Behavior, id.Key, read)
	}
	return receipt, nil
}

// describeRun adds where else the data of an erased run is. read has the run's state from before the erasure.
func describeRun(receipt *protocol.ErasureReceipt, b *actors.Behavior, key string, read *messages.Reply) {
	stored, run := &messages.ActorState{}, &runpb.Run{}
	if proto.Unmarshal(read.GetPayload(), stored) != nil || proto.Unmarshal(stored.GetState(), run) != nil {
		run.Reset()
	}
	run.NoItems = run.GetNoItems() && run.GetInfo().GetEnded() // an open run may have started a map since
	receipt.AllPartitions = runlist.MayHaveMapped(b, key, run)
	receipt.Origins = runlist.Origins(b.Kind(), run)
	receipt.Related = run.GetRelated()
	receipt.MoreRelated = run.GetMoreRelated() || !run.GetRelatedKnown()
}

func (e *Erasures) supported() bool { return feature.Erasures.Finalized(e.Table()) }

func (e *Erasures) status(r *http.Request, timeoutMs uint32) (*protocol.ErasureStatus, *httpio.Problem) {
	values, p := httpio.ParseQuery(r, "partition")
	if p != nil {
		return nil, p
	}
	first := uint64(1)
	last := uint64(e.Reader.Partitions())
	if values.Has("partition") {
		n, err := strconv.ParseUint(values.Get("partition"), 10, 64)
		if err != nil || n < first || n > last {
			return nil, httpio.Invalid("partition is %.20q; use 1 to %d", values.Get("partition"), last)
		}
		first, last = n, n
	}
	s := &protocol.ErasureStatus{Pending: []protocol.ErasurePartition{}}
	if !e.supported() {
		s.Complete = true
		return s, nil
	}
	answers := make([]messages.Erasures, last-first+1)
	problems := make([]error, last-first+1)
	sched.Limited(len(answers), len(answers), func(i int) {
		reply := e.Reader.Ask(r.Context(), &messages.Call{
			Question:  &messages.Question{Question: &messages.Question_Erasures{Erasures: &messages.AskErasures{}}},
			Partition: first + uint64(i), Query: true, TimeoutMs: timeoutMs,
		})
		problems[i] = cmp.Or(actors.FromReply(reply), proto.Unmarshal(reply.GetPayload(), &answers[i]))
	})
	members, err := e.members(r.Context())
	if err != nil {
		return nil, httpio.NotReady(err.Error())
	}
	for i := range answers {
		if problems[i] == nil {
			s.Add(first+uint64(i), &answers[i], members)
		} else {
			s.Unanswered = append(s.Unanswered, first+uint64(i))
			s.Problem = cmp.Or(s.Problem, problems[i].Error())
		}
	}
	s.Complete = len(s.Pending)+len(s.Unanswered) == 0
	return s, nil
}

// members returns all members of the table by name, including dead ones: their disks still exist.
func (e *Erasures) members(ctx context.Context) ([]protocol.ErasureMember, error) {
	status, err := e.Status.read(ctx)
	if err != nil {
		return nil, err
	}
	up := map[string]bool{}
	for i := range status.Members {
		up[status.Members[i].NodeID] = status.Members[i].Self || status.Members[i].Linked
	}
	var reports map[string]*messages.Purges
	if e.Purger != nil {
		reports = e.Purger.Purges()
	}
	var members []protocol.ErasureMember
	for _, m := range e.Table().GetMembers() {
		members = append(members, protocol.ErasureMember{Name: m.GetName(), Down: !up[m.GetNodeId()], Purges: reports[m.GetNodeId()]})
	}
	slices.SortStableFunc(members, func(a, b protocol.ErasureMember) int { return cmp.Compare(a.Name, b.Name) })
	return members, nil
}
