package admin

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// Operations are a node's parts of backups, restores and recoveries, which package operator
// coordinates. The methods are safe for concurrent use and wait until the context ends.
type Operations interface {
	// Hold pauses the master of a partition, if it is on this node, and returns a view of the
	// partition, which the caller closes. The view is nil if the answer has a problem.
	Hold(ctx context.Context, partition uint64, id string, most time.Duration) (*messages.HeldPartition, apitypes.BackupView)
	// Release ends a pause and reports whether it lasted until now.
	Release(ctx context.Context, partition uint64, id string) *messages.HeldPartition
	// Restore passes a chunk to the master of a partition; nil only reads its progress.
	Restore(ctx context.Context, partition uint64, step *messages.RestoreStep) *messages.RestoreState
	// Restoring records in the ring's table that a restore begins or ends.
	Restoring(ctx context.Context, m *messages.RestoreRequest) (*messages.RingChange, error)
	// Copies describes this node's replicas, even while no partition has a majority.
	Copies(ctx context.Context) (*messages.CopyReports, error)
	// Recover makes this node's replica the only voter of its group.
	Recover(ctx context.Context, m *messages.RecoverCopy) error
	// Recovered records the recovered partitions in the ring's table.
	Recovered(ctx context.Context, m *messages.RecoverRequest) (*messages.RingChange, error)
}

// Backup serves a node's parts of backups, restores and recoveries.
type Backup struct {
	// Operations is nil if the paths do not exist.
	Operations Operations
	Views      *BackupViews
	Names      *httpio.Names
	Timeouts   httpio.Timeouts
	// ChunkBytes limits the body of a request.
	ChunkBytes int
	// Behaviors lists the behaviors of this node's program.
	Behaviors []*actors.Behavior
	// Table returns this node's view of the ring's table.
	Table func() *messages.Table
}

// Endpoints returns the paths of the operations.
func (b *Backup) Endpoints() httpio.Endpoints {
	ops := b.Operations
	if ops == nil {
		return nil
	}
	return httpio.Endpoints{
		apitypes.BackupHoldPath:    httpio.Post(b.serveHold),
		apitypes.BackupReleasePath: operation(b, b.releaseAll),
		apitypes.BackupRowsPath:    httpio.GetOnly(b.serveRows),
		schema.ProgramPath:         httpio.GetOnly(b.serveProgram),
		apitypes.RestorePath:       operation(b, ops.Restoring),
		apitypes.RestoreChunkPath: operation(b, func(ctx context.Context, m *messages.RestoreChunk) (*messages.RestoreAnswer, error) {
			state := ops.Restore(ctx, m.GetStep().GetPartition(), m.GetStep())
			return &messages.RestoreAnswer{Partitions: []*messages.RestoreState{state}}, nil
		}),
		apitypes.RestoreStatePath:  operation(b, b.restoreStates),
		apitypes.RecoverCopiesPath: httpio.GetOnly(b.serveCopies),
		apitypes.RecoverCopyPath: operation(b, func(ctx context.Context, m *messages.RecoverCopy) (*messages.RecoverDone, error) {
			if err := ops.Recover(ctx, m); err != nil {
				return &messages.RecoverDone{Problem: err.Error()}, nil
			}
			return &messages.RecoverDone{}, nil
		}),
		apitypes.RecoverPath: operation(b, ops.Recovered),
		turnview.PartsPath:   httpio.GetOnly(httpio.JSON(b.transactionParts)),
	}
}

// operation is an endpoint that receives one message and returns another.
func operation[Q any, A proto.Message, PQ interface {
	*Q
	proto.Message
}](b *Backup, do func(context.Context, PQ) (A, error)) httpio.Endpoint {
	return httpio.Post(func(w http.ResponseWriter, r *http.Request) {
		var ask PQ = new(Q)
		asJSON, p := b.readOperation(w, r, ask)
		if p == nil && !asJSON { // no program sends JSON
			p = b.checkProgram(r)
		}
		if p != nil {
			p.Write(w)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), b.Timeouts.Max)
		defer cancel()
		answer, err := do(ctx, ask)
		if err != nil {
			httpio.Error(w, err, b.Names)
			return
		}
		writeMessage(w, answer, asJSON)
	})
}

// checkProgram refuses a program that would misread the cluster's data. The code is the only one after which released
// programs don't retry.
func (b *Backup) checkProgram(r *http.Request) *httpio.Problem {
	supported, err := strconv.ParseUint(r.Header.Get(apitypes.LevelHeader), 10, 32)
	if err != nil {
		supported = ring.Level4
	}
	level := ring.Finalized(b.Table())
	if supported >= uint64(level) {
		return nil
	}
	return httpio.NewProblem(http.StatusForbidden, apitypes.CodeForbidden, fmt.Sprintf(
		"this program is too old for the cluster's data, which has feature level %d; run the command with the program of the nodes", level))
}

// readOperation reads the body of a request.
func (b *Backup) readOperation(
	w http.ResponseWriter, r *http.Request, into proto.Message,
) (asJSON bool, p *httpio.Problem) {
	kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if err != nil || (kind != "application/proto" && kind != "application/json") {
		return false, httpio.NewProblem(http.StatusUnsupportedMediaType, "invalid",
			fmt.Sprintf("%s takes Content-Type application/proto or application/json, not %.40q", r.URL.Path, r.Header.Get("Content-Type")))
	}
	// Backup chunks have their own limit, because they may be larger than calls.
	body, p := httpio.ReadBody(w, r, b.ChunkBytes)
	asJSON = kind == "application/json"
	if asJSON && p == nil {
		body, p = httpio.DecodeJSONText(body)
	}
	if p != nil {
		return asJSON, p
	}
	if asJSON {
		err = protojson.Unmarshal(body, into)
	} else {
		err = proto.UnmarshalOptions{RecursionLimit: operationDepth}.Unmarshal(body, into)
	}
	if err != nil {
		return asJSON, httpio.Invalid("the body of %s is not a valid %s: %v", r.URL.Path, into.ProtoReflect().Descriptor().FullName(), err)
	}
	return asJSON, nil
}

// operationDepth limits the nesting of messages in a body, so that a small one cannot exhaust the
// stack.
const operationDepth = 20

func writeMessage(w http.ResponseWriter, m proto.Message, asJSON bool) {
	contentType := "application/proto"
	body, err := proto.Marshal(m)
	if asJSON && err == nil {
		contentType = "application/json"
		body, err = apitypes.ProtoJSON(m)
		body = append(body, '\n')
	}
	if err != nil {
		httpio.Internal(fmt.Sprintf("cannot encode the response: %v", err)).Write(w)
		return
	}
	httpio.WriteBody(w, http.StatusOK, contentType, body)
}

// ExportedKind returns the kind to which a request for a hold limits its views; empty: it is for a
// backup. The audit log relies on that limit.
func ExportedKind(r *http.Request) string { return r.URL.Query().Get("kind") }

func (b *Backup) serveHold(w http.ResponseWriter, r *http.Request) {
	operation(b, func(ctx context.Context, m *messages.BackupHold) (*messages.BackupHeld, error) {
		return b.holdAll(ctx, m, ExportedKind(r))
	}).Handler.ServeHTTP(w, r)
}

// holdAll pauses masters of this node, all at the same time.
func (b *Backup) holdAll(ctx context.Context, m *messages.BackupHold, kind string) (*messages.BackupHeld, error) {
	if m.GetId() == "" || len(m.GetPartitions()) == 0 {
		return nil, &actors.Error{
			Code: messages.Code_CODE_INVALID, Message: "a hold needs the ID of its attempt and at least one partition",
		}
	}
	return forAllPartitions(m.GetPartitions(), func(p uint64) *messages.HeldPartition {
		held, view := b.Operations.Hold(ctx, p, m.GetId(), time.Duration(m.GetHoldMs())*time.Millisecond)
		if view != nil && !b.Views.put(m.GetId(), p, view, kind) {
			_ = view.Close() // nobody reads it; the store reports its own failures
			held.Problem = "the attempt already has a view of this partition"
		}
		return held
	}), nil
}

// releaseAll ends the pause of masters.
func (b *Backup) releaseAll(ctx context.Context, m *messages.BackupRelease) (*messages.BackupHeld, error) {
	answer := forAllPartitions(m.GetPartitions(), func(p uint64) *messages.HeldPartition {
		return b.Operations.Release(ctx, p, m.GetId())
	})
	if m.GetDiscard() {
		b.Views.drop(m.GetId())
	}
	return answer, nil
}

// forAllPartitions calls ask for all partitions at the same time.
func forAllPartitions(partitions []uint64, ask func(uint64) *messages.HeldPartition) *messages.BackupHeld {
	answer := &messages.BackupHeld{Partitions: make([]*messages.HeldPartition, len(partitions))}
	sched.Each(partitions, func(i int, p uint64) { answer.Partitions[i] = ask(p) })
	return answer
}

func (b *Backup) restoreStates(ctx context.Context, m *messages.RestoreAsk) (*messages.RestoreAnswer, error) {
	answer := &messages.RestoreAnswer{}
	for _, p := range m.GetPartitions() {
		answer.Partitions = append(answer.Partitions, b.Operations.Restore(ctx, p, nil))
	}
	return answer, nil
}

func (b *Backup) serveCopies(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), b.Timeouts.Default)
	defer cancel()
	copies, err := b.Operations.Copies(ctx)
	if err != nil {
		httpio.NotReady(err.Error()).Write(w)
		return
	}
	writeMessage(w, copies, r.Header.Get("Accept") == "application/json")
}

func (b *Backup) serveProgram(w http.ResponseWriter, r *http.Request) {
	program, err := schema.Describe(b.Behaviors)
	if err != nil {
		httpio.Internal(err.Error()).Write(w)
		return
	}
	writeMessage(w, program, r.Header.Get("Accept") == "application/json")
}

// serveRows streams the view of a partition in the format of a backup's files.
func (b *Backup) serveRows(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	partition, err := strconv.ParseUint(q.Get("partition"), 10, 64)
	if err != nil {
		httpio.Invalid("partition %.40q is not a number", q.Get("partition")).Write(w)
		return
	}
	skipDamaged, p := httpio.BoolParameter(q, "skip_damaged", false)
	if p != nil {
		p.Write(w)
		return
	}
	view := b.Views.take(q.Get("id"), partition)
	if view == nil {
		httpio.NewProblem(http.StatusNotFound, "not_found",
			fmt.Sprintf("there is no view of partition %d for the attempt %.40q; an unread view is closed after %v",
				partition, q.Get("id"), b.Views.idle)).Write(w)
		return
	}
	defer b.Views.close(view)
	if kind := cmp.Or(view.kind, q.Get("kind")); kind != "" {
		view.limitToKind(kind)
	}
	if skipDamaged {
		view.skipDamaged()
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Cache-Control", "no-store")
	for {
		c, err := b.Views.next(view)
		if err != nil {
			c = &messages.BackupChunk{Partition: partition, Failure: err.Error()}
		}
		if c == nil {
			return
		}
		if writeErr := writeChunk(w, c); writeErr != nil || err != nil {
			return // the client is gone, or has the failure
		}
	}
}

func writeChunk(w io.Writer, c *messages.BackupChunk) error {
	body, err := proto.MarshalOptions{Deterministic: true}.Marshal(c)
	if err != nil {
		return err
	}
	if _, err := w.Write(binary.AppendUvarint(nil, uint64(len(body)))); err != nil {
		return err
	}
	_, err = w.Write(body)
	return err
}
