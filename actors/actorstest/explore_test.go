package actorstest_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func TestCheckout(t *testing.T) {
	actorstest.Explore(t, func(t *testing.T, w *actorstest.World) {
		bank := newBank()
		actorstest.Fake(w, charge, bank.Charge)
		actorstest.Fake(w, refund, bank.Refund)
		w.After(2*day, func() { Approve.Call(t.Context(), w, "order-7", wrapperspb.String("ann")) })

		_, err := Checkout.Execute(t.Context(), w, "order-7", wrapperspb.Int64(900))

		paid := bank.Total()
		sold := -actorstest.State[Cents](w, tea).GetValue()
		if (err == nil && (paid != 900 || sold != 1)) || (err != nil && (paid != 0 || sold != 0)) {
			t.Errorf("the customer paid %d for %d items, and the run ended with %v", paid, sold, err)
		}
	}, define(checkout), stock())
}

// mistakeVariable names the mistake that TestPlantedMistake makes.
const mistakeVariable = "ACTORSTEST_MISTAKE"

// TestPlantedMistake passes unless TestExploreFindsMistakes runs it with a mistake.
func TestPlantedMistake(t *testing.T) {
	mistake := os.Getenv(mistakeVariable)
	trials := 0
	var options []actors.Option
	if mistake == "panic before the deadline" {
		options = append(options, workflow.Deadline(time.Minute))
	}
	actorstest.Explore(t, func(t *testing.T, w *actorstest.World) {
		t.Log("trial")
		paid, seen := int64(0), map[string]bool{}
		once := func(ctx context.Context, unless string) bool {
			id := actors.RunningTask(ctx).ID
			defer func() { seen[id] = true }()
			return !seen[id] || mistake == unless
		}
		actorstest.Fake(w, charge, func(ctx context.Context, price Cents) (Text, error) {
			if once(ctx, "charge without a key") {
				paid += price.GetValue()
			}
			return nil, nil
		})
		actorstest.Fake(w, refund, func(ctx context.Context, _ Text) (Empty, error) {
			if charged := len(seen) > 0 || mistake == "refund of nothing"; charged && once(ctx, "refund without a key") {
				paid -= 900
			}
			return nil, nil
		})
		id := "order-7"
		trials++
		if mistake == "random ID" {
			id = fmt.Sprint(trials)
		}
		_, err := Checkout.Execute(t.Context(), w, id, wrapperspb.Int64(900))
		sold := -actorstest.State[Cents](w, tea).GetValue()
		if (err == nil && (paid != 900 || sold != 1)) || (err != nil && (paid != 0 || sold != 0)) {
			t.Fatalf("paid %d for %d", paid, sold)
		}
	}, define(checkoutWith(mistake), options...), stock())
}

// checkoutWith returns a checkout whose charge has to beat a timer.
func checkoutWith(mistake string) func(r *workflow.Run, price Cents) (Text, error) {
	return func(r *workflow.Run, price Cents) (Text, error) {
		release := workflow.UndoCall(change, "tea", wrapperspb.Int64(1))
		undo := workflow.UndoTask(refund, nil)
		var reserved *workflow.Future[Empty]
		if mistake == "missing compensation" {
			reserved = workflow.Call(r, "reserve", change, "tea", wrapperspb.Int64(-1))
		} else {
			reserved = workflow.Call(r, "reserve", change, "tea", wrapperspb.Int64(-1), release)
		}
		if _, err := reserved.Get(); err != nil {
			return nil, err
		}
		switch mistake {
		case "late compensation":
			receipt, err := workflow.Task(r, "charge", charge, price).Get()
			if err == nil {
				r.Compensate("refund", undo)
			}
			return receipt, err
		case "clock":
			return workflow.Task(r, "charge", charge, price, workflow.UndoTask(refund, wrapperspb.String(time.Now().String()))).Get()
		case "panic before the deadline":
			panic("unreachable")
		case "random result":
			return wrapperspb.String(rand.Text()), nil
		}
		charged := workflow.Task(r, "charge", charge, price, undo)
		if workflow.First(r, "race", charged, r.Timer("limit", time.Hour)) == 0 {
			return charged.Get()
		}
		if mistake == "panic after a timeout" {
			panic("unreachable")
		}
		return nil, actors.Reject("slow", "the bank did not answer")
	}
}

func TestExploreFindsMistakes(t *testing.T) {
	testkit.Slow(t)
	run := func(t *testing.T, mistake, pattern string) string {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run", pattern)
		cmd.Env = append(os.Environ(), mistakeVariable+"="+mistake)
		out, err := cmd.CombinedOutput()
		if err == nil {
			t.Fatalf("go test -run %s passed", pattern)
		}
		return string(out)
	}
	for mistake, want := range map[string][]string{
		"charge without a key": {
			"paid 1800 for 1", "repeat charge: the task ran, its result was lost", `"charge"`, "done after 2 attempts",
		},
		"missing compensation":      {"paid 0 for 1", "fail before charge: ", "checkout/order-7: failed"},
		"late compensation":         {"paid 900 for 0", "fail after charge: "},
		"refund of nothing":         {"paid -900 for 0", "fail before charge: "},
		"refund without a key":      {"paid -900 for 0", "fail after charge: ", "repeat undo charge: "},
		"panic after a timeout":     {"is parked", "unreachable", "delay charge past limit: "},
		"clock":                     {"is not deterministic", `differ at step "charge"`, "failed without any fault"},
		"random result":             {"is not deterministic", "differ in the result"},
		"panic before the deadline": {"the function of checkout/order-7 failed (panic)", "unreachable"},
		"random ID":                 {`checkout/1 did not reach step "charge"`},
	} {
		t.Run(mistake, func(t *testing.T) {
			out := run(t, mistake, "^TestPlantedMistake$")
			repeat := regexp.MustCompile(`repeat it: go test -run '(.*)'`).FindAllStringSubmatch(out, -1)
			if len(repeat) != 1 {
				t.Fatalf("want one failure with its command, got\n%s", out)
			}
			alone := run(t, mistake, repeat[0][1])
			trials := strings.Count(alone, ": trial\n")
			if faults := strings.Count(repeat[0][1], "/"); trials > faults+1 {
				t.Errorf("the command ran %d trials for %d faults:\n%s", trials, faults, alone)
			}
			for _, text := range want {
				if !strings.Contains(out, text) || !strings.Contains(alone, text) {
					t.Errorf("want %q in\n%s\nand in\n%s", text, out, alone)
				}
			}
		})
	}
}

// Each fault does what its name says, also to a child and in a later round.
func TestExploreInjectsEachFault(t *testing.T) {
	run := func(r *workflow.Run, in Cents) (Text, error) {
		switch {
		case r.ID() == "a/b":
			return workflow.Task(r, "pay", charge, in).Get()
		case r.Round() == 2:
			r.Sleep("nap", time.Minute)
			return nil, nil
		}
		limit := r.Timer("limit", time.Hour)
		call := workflow.Call(r, "call", change, "tea", wrapperspb.Int64(1))
		task := workflow.Task(r, "task", charge, in)
		child := workflow.Child(r, "child", Checkout, "a/b", in)
		if err := workflow.All(r, call, task, child); err != nil {
			return nil, err
		}
		limit.Cancel()
		return Checkout.Continue(r, in)
	}
	got := map[string]string{}
	var plain int
	activations := 0
	actorstest.Explore(t, func(t *testing.T, w *actorstest.World) {
		var charges []string
		activations = 0
		actorstest.Fake(w, charge, func(ctx context.Context, _ Cents) (Text, error) {
			charges = append(charges, actors.RunningTask(ctx).Actor.Key)
			return nil, nil
		})
		_, err := Checkout.Execute(t.Context(), w, "o", nil)
		outcome := fmt.Sprint(charges, " ", actorstest.State[Cents](w, tea).GetValue(), " ",
			w.Now().Sub(actorstest.Start).Truncate(time.Minute), " ", actors.RejectionOf(err).GetCode())
		_, name, _ := strings.Cut(t.Name(), "/")
		if name == "" {
			plain = activations
		} else if strings.HasPrefix(name, "crash") && activations <= plain {
			t.Error("no actor left memory")
		}
		got[name] = strings.TrimSpace(outcome)
	}, define(run, workflow.Deadline(day), actors.OnActivate(func(actors.View[*runpb.Run]) { activations++ })), stock())
	for name, want := range map[string]string{
		"":                                  "[o a/b] 1 1m0s",
		"repeat_task":                       "[o o a/b] 1 1m0s",
		"repeat_pay_of_checkout_a_b":        "[o a/b a/b] 1 1m0s",
		"fail_before_task":                  "[a/b] 1 0s failed",
		"fail_after_task":                   "[o a/b o o] 1 0s timeout",
		"cancel_before_task":                "[] 1 0s canceled",
		"cancel_during_task":                "[o] 1 0s canceled",
		"cancel_during_call":                "[] 1 0s canceled",
		"cancel_during_child":               "[o a/b] 1 0s canceled",
		"cancel_during_nap_in_round_2":      "[o a/b] 1 0s canceled",
		"delay_task":                        "[a/b o] 1 1m0s",
		"delay_task_past_limit":             "[o a/b] 1 1h1m0s",
		"delay_call_past_limit":             "[o a/b] 1 1h1m0s",
		"delay_child_past_limit":            "[o a/b] 1 1h1m0s",
		"delay_task_past_the_deadline":      "[o a/b] 1 24h0m0s timed_out",
		"delay_child_past_the_deadline":     "[o a/b] 1 24h0m0s timed_out",
		"crash_before_task":                 "[o a/b] 1 1m0s",
		"crash_before_call":                 "[o o a/b] 1 1m0s",
		"crash_after_task":                  "[o a/b a/b] 1 1m0s",
		"crash_before_nap_in_round_2":       "[o a/b] 1 1m0s",
		"cancel_before_pay_of_checkout_a_b": "[o] 1 0s canceled",
	} {
		if got[name] != want {
			t.Errorf("%s: got charges, stock, time and code %q, want %q; the trials were %v",
				name, got[name], want, slices.Sorted(maps.Keys(got)))
		}
	}
}

func TestExploreInjectsFaultsIntoItems(t *testing.T) {
	got := map[string]string{}
	actorstest.Explore(t, func(t *testing.T, w *actorstest.World) {
		var effects []any
		actorstest.Fake(w, charge, func(_ context.Context, price Cents) (Text, error) {
			effects = append(effects, price.GetValue())
			return nil, nil
		})
		actorstest.Fake(w, refund, func(context.Context, Text) (Empty, error) {
			effects = append(effects, "refund")
			return nil, nil
		})
		_, err := Checkout.Execute(t.Context(), w, "o", nil)
		_, name, _ := strings.Cut(t.Name(), "/")
		got[name] = fmt.Sprint(effects, actors.RejectionOf(err).GetCode())
	}, define(installments, workflow.Deadline(day)))
	for name, want := range map[string]string{
		"":                               "[0 1 2]",
		"repeat_pay[0]":                  "[0 0 1 2]",
		"repeat_pay[2]":                  "[0 1 2 2]",
		"fail_before_pay[0]":             "[refund]failed",
		"fail_after_pay[2]":              "[0 1 2 2 2 refund]timeout",
		"cancel_before_pay":              "[refund]canceled",
		"cancel_during_pay[0]":           "[0 refund]canceled",
		"delay_pay[2]_past_the_deadline": "[0 1 2 refund]timed_out",
	} {
		if got[name] != want {
			t.Errorf("%s: got the effects and code %q, want %q; the trials were %v", name, got[name], want, slices.Sorted(maps.Keys(got)))
		}
	}
}

// installments charges three items, one at a time.
func installments(r *workflow.Run, _ Cents) (Text, error) {
	items := []Cents{wrapperspb.Int64(0), wrapperspb.Int64(1), wrapperspb.Int64(2)}
	_, err := workflow.Map(r, "pay", charge, items, workflow.Concurrency(1), workflow.UndoTask(refund, nil))
	return nil, err
}
