package cluster

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

type (
	number = *wrapperspb.UInt32Value
	blob   = *wrapperspb.BytesValue
)

// BenchmarkLongRun compares the early and the late steps of one run of 10,000 tasks, whose results have 50 kB.
// A step's time is from the start of its task to the start of the next. Each figure is the median of 21 steps.
func BenchmarkLongRun(b *testing.B) {
	const steps, around = 10_000, 10
	long := workflow.New[number, number]("long")
	step := actors.NewTask[number, blob]("long", "Step")
	result := wrapperspb.Bytes(make([]byte, 50_000))
	for i := range result.GetValue() {
		result.Value[i] = byte(i * i >> 5)
	}
	started := make([]time.Time, steps+around+2)
	cfg := testConfig(b)
	cfg.Behaviors = []*actors.Behavior{workflow.Define(long, func(r *workflow.Run, in number) (number, error) {
		for i := range in.GetValue() {
			if _, err := workflow.Task(r, fmt.Sprint(i), step, wrapperspb.UInt32(i)).Get(); err != nil {
				return nil, err
			}
		}
		return in, nil
	}, actors.Do(step, func(_ context.Context, i number) (blob, error) {
		started[i.GetValue()] = time.Now()
		return result, nil
	}))}
	c := dialThreeNodes(b, cfg)
	for run := 0; b.Loop(); run++ {
		if _, err := long.Execute(b.Context(), c, fmt.Sprint(run), wrapperspb.UInt32(uint32(len(started)))); err != nil {
			b.Fatal(err)
		}
	}
	median := func(step int) float64 {
		var took []float64
		for i := step - around; i <= step+around; i++ {
			took = append(took, started[i+1].Sub(started[i]).Seconds()*1000)
		}
		slices.Sort(took)
		return took[around]
	}
	b.ReportMetric(median(10), "ms/step-10")
	b.ReportMetric(median(steps), "ms/step-10000")
	b.ReportMetric(median(steps)/median(10), "ratio")
}

// BenchmarkMap measures one map over 100,000 empty tasks, 1,000 at a time.
func BenchmarkMap(b *testing.B) {
	const items = 100_000
	job := workflow.New[number, number]("job")
	item := actors.NewTask[number, number]("job", "Item")
	cfg := testConfig(b)
	cfg.Behaviors = []*actors.Behavior{workflow.Define(job, func(r *workflow.Run, in number) (number, error) {
		results, err := workflow.Map(r, "all", item, make([]number, in.GetValue()), workflow.Concurrency(1000))
		return wrapperspb.UInt32(uint32(len(results))), err
	}, actors.Do(item, func(_ context.Context, m number) (number, error) { return m, nil }))}
	c := dialThreeNodes(b, cfg)
	for run := 0; b.Loop(); run++ {
		if n, err := job.Execute(b.Context(), c, fmt.Sprint(run), wrapperspb.UInt32(items)); err != nil || n.GetValue() != items {
			b.Fatalf("the map has %d results: %v", n.GetValue(), err)
		}
	}
	b.ReportMetric(float64(b.N*items)/b.Elapsed().Seconds(), "items/s")
}
