package workflow_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Before level 7, a run stores the digests that release 0.6.0 computes. They still match afterwards.
func TestDigestsOfAnyAcrossLevel7(t *testing.T) {
	check := actors.NewTask[*anypb.Any, Text]("flow", "Check")
	unsorted := testkit.PackedMap("b", "c", "a")
	encoded, _ := proto.Marshal(unsorted)
	h := newHost(t, true, tasks())
	h.behavior = workflow.Define(workflow.New[*anypb.Any, Text]("flow"), func(r *workflow.Run, in *anypb.Any) (Text, error) {
		_, err := workflow.Map(r, "all", check, []*anypb.Any{in})
		return nil, err
	}, actors.Do(check, func(context.Context, *anypb.Any) (Text, error) { return nil, nil }))
	level := uint32(6)
	h.Level = func() uint32 { return level }
	h.call("Start", unsorted)

	if want := sha256.Sum256(encoded); !slices.Equal(h.state().GetInputDigest(), want[:16]) {
		t.Errorf("the input's digest is %x, want %x", h.state().GetInputDigest(), want[:16])
	}
	want := sha256.Sum256(binary.BigEndian.AppendUint32(encoded, uint32(len(encoded))))
	if !slices.ContainsFunc(slices.Collect(maps.Values(h.entries)), func(row []byte) bool { return bytes.Contains(row, want[:16]) }) {
		t.Errorf("no row has the map's digest %x", want[:16])
	}
	for _, level = range []uint32{6, 7} {
		h.live = nil
		if r := h.call("Start", testkit.PackedMap("c", "b", "a")).Rejection; r != nil {
			t.Errorf("level %d: the same input is rejected: %v", level, r)
		}
		h.call("Wake", nil)
		if parked := h.state().GetInfo().GetParked(); parked != nil {
			t.Errorf("level %d: the run is parked: %v", level, parked)
		}
	}
}

// Two tasks with the same compensation are tries of one effect, in whatever order its Any is packed.
func TestLoserWithTheSameAnyIsNotCompensated(t *testing.T) {
	refund := actors.NewTask[*anypb.Any, Text]("flow", "Refund")
	refunds := 0
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		x := task(r, "x", workflow.UndoTask(refund, testkit.PackedMap("a", "b")))
		y := task(r, "y", workflow.UndoTask(refund, testkit.PackedMap("b", "a")))
		workflow.First(r, "race", x, y)
		return x.Get()
	}, actors.Do(refund, func(context.Context, *anypb.Any) (Text, error) {
		refunds++
		return nil, nil
	}))
	f.run("x")
	if _, err := flow.Wait(t.Context(), f, top.Key); err != nil || refunds != 0 {
		t.Errorf("the run has ended with %v, after %d refunds", err, refunds)
	}
}
