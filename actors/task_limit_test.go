package actors_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

func TestMistakesInLimits(t *testing.T) {
	type text = *wrapperspb.StringValue
	task := actors.NewTask[text, text]("shop", "Charge")
	one := actors.TaskLimit{Rate: 1}
	for want, option := range map[string]actors.Option{
		"limits nothing":           actors.Limit(task, actors.TaskLimit{}),
		"must not be negative":     actors.Limit(task, actors.TaskLimit{Concurrency: -1}),
		"a Per, but no Rate":       actors.Limit(task, actors.TaskLimit{Per: time.Second, Concurrency: 1}),
		"a second or more":         actors.Limit(task, actors.TaskLimit{Rate: 1, Per: time.Millisecond}),
		"one attempt an hour":      actors.Limit(task, actors.TaskLimit{Rate: 2, Per: 24 * time.Hour}),
		"one Limit and one":        actors.LimitBy(task, text.GetValue, one),
		"key function":             actors.LimitBy(task, nil, one),
		"belongs to another kind":  actors.Limit(actors.NewTask[text, text]("bank", "Charge"), one),
		"a limit, but no function": actors.Limit(actors.NewTask[text, text]("shop", "Refund"), one),
	} {
		t.Run(want, func(t *testing.T) {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("Define panicked with %s", got)
				}
			}()
			actors.Define("shop", actors.LimitBy(task, text.GetValue, one), option,
				actors.On(actors.NewCommand[text, text]("shop", "Buy"), func(*actors.Tx[text], text) (text, error) { return nil, nil }),
				actors.Do(task, func(context.Context, text) (text, error) { return nil, nil }))
		})
	}
}
