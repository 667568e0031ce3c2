// This program has work that stays unfinished while a file exists. TestUpgrade builds it with each release from format 4 on.
package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/lock"
	"github.com/ringmaster/ringmaster/examples/register"
	sales "github.com/ringmaster/ringmaster/examples/workflow"
	"github.com/ringmaster/ringmaster/internal/sched"
)

type text = *wrapperspb.StringValue

var (
	// All appends the program's name to its actor and, in one transaction, to the others. The request has their keys, separated by
	// spaces. It may end with a comma and a gate, at which the last actor waits.
	all   = actors.NewCommand[text, text]("wide", "All")
	each  = actors.NewInternalCommand[text, text]("wide", "Each")
	names = actors.NewQuery[text, text]("wide", "Names")

	// A run of letters maps "abcdef" to upper case. Its input names the gate of the fourth item.
	letters = workflow.New[text, text]("letters")
	upper   = actors.NewTask[text, text]("letters", "Upper")
)

// pass creates the file GATE.reached, and waits until the file GATE is gone.
func pass(ctx context.Context, gate string) error {
	if err := os.WriteFile(gate+".reached", nil, 0o600); err != nil {
		return err
	}
	for sched.Sleep(ctx, 50*time.Millisecond) == nil {
		if _, err := os.Stat(gate); err != nil {
			return nil
		}
	}
	return ctx.Err()
}

func wide() *actors.Behavior {
	name := filepath.Base(os.Args[0]) + " "
	return actors.Define("wide",
		actors.On(all, func(tx *actors.Tx[text], m text) (text, error) {
			tx.State.Value += name
			list, gate, _ := strings.Cut(m.Value, ",")
			keys := strings.Fields(list)
			for _, key := range keys[:len(keys)-1] {
				each.Send(tx, key, wrapperspb.String(""), actors.Atomic())
			}
			each.Send(tx, keys[len(keys)-1], wrapperspb.String(gate), actors.Atomic())
			return nil, nil
		}),
		actors.On(each, func(tx *actors.Tx[text], gate text) (text, error) {
			tx.State.Value += name
			if gate.Value == "" {
				return nil, nil
			}
			return nil, pass(context.Background(), gate.Value)
		}),
		actors.Read(names, func(v actors.View[text], _ text) (text, error) { return v.State, nil }))
}

func mapLetters(r *workflow.Run, gate text) (text, error) {
	var items []text
	for _, item := range []string{"a", "b", "c", "d " + gate.Value, "e", "f"} {
		items = append(items, wrapperspb.String(item))
	}
	results, err := workflow.Map(r, "all", upper, items, workflow.Concurrency(1))
	var all strings.Builder
	for _, result := range results {
		all.WriteString(result.GetValue())
	}
	return wrapperspb.String(all.String()), err
}

func toUpper(ctx context.Context, item text) (_ text, err error) {
	letter, gate, waits := strings.Cut(item.Value, " ")
	if waits {
		err = pass(ctx, gate)
	}
	return wrapperspb.String(strings.ToUpper(letter)), err
}

func main() {
	policy := actors.TaskPolicy{Timeout: time.Hour, MaxAttempts: 100}
	cmd.Main(wide(), workflow.Define(letters, mapLetters, actors.DoWith(upper, policy, toUpper)),
		bank.Behavior(), counter.Behavior(), lock.Behavior(), register.Behavior(), sales.Order(sales.UpTo(500_00)), sales.Stock())
}
