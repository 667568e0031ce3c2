// Package good has workflows that look like mistakes and are none.
package good

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/ringvet/analyzer/testdata/workflows/steps"
)

var (
	limits     = map[string]int{"tea": 3}
	errTooMany = errors.New("too many")
)

// The definition runs once, and tasks may do everything.
func Behavior() *actors.Behavior {
	from, sent := os.Getenv("FROM"), 0
	return workflow.Define(steps.Order, func(r *workflow.Run, in steps.Text) (steps.Text, error) {
		in.Value += from
		return ordinary(r, in)
	}, actors.Do(steps.Mail, func(ctx context.Context, m steps.Text) (steps.Text, error) {
		defer func() { sent++ }()
		return wrapperspb.String(time.Now().String()), os.Remove(m.GetValue())
	}))
}

func ordinary(r *workflow.Run, in steps.Text) (steps.Text, error) {
	slog.Info("replaying", "run", r.ID(), "at", r.Now().Add(time.Hour).Format(time.RFC3339))
	words := strings.Fields(in.GetValue())
	slices.Sort(words)
	var futures []workflow.Pending
	for i, word := range words {
		futures = append(futures, workflow.Task(r, fmt.Sprintf("mail %d", i), steps.Mail, wrapperspb.String(word)))
	}
	if err := workflow.All(r, futures...); errors.Is(err, errTooMany) {
		return nil, fmt.Errorf("mail %d: %w", r.Rand().IntN(limits["tea"]), err)
	}
	// These have an effect without a wait.
	workflow.Task(r, "thank", steps.Mail, in)
	workflow.Call(r, "count", steps.Reserve, "x", in)
	workflow.Child(r, "survey", steps.Order, "x", in)
	workflow.First(r, "race", r.Timer("timeout", time.Hour), steps.Decide.Next(r, "decision"))
	out, err := steps.Order.Continue(r, in)
	return out, err
}

// No wait unwinds these functions.
func defers(r *workflow.Run) {
	n := 0
	func() {
		defer func() { _ = recover() }()
		n = 1 / n
	}()
	steps.Safely(func() { _ = steps.Label(r, "x") })
	r.Sleep("nap", 1)
}

func branches(r *workflow.Run, gift bool, n int) error {
	if gift {
		r.Sleep("a", 1)
	} else if n > 0 {
		r.Sleep("a", 2)
	}
	switch n {
	case 1:
		r.Sleep("b", 1)
	default:
		r.Sleep("b", 2)
	}
	if gift {
		r.Sleep("c", 1)
	}
	if !gift {
		r.Sleep("c", 2)
	}
	if n > 9 {
		return steps.Notify(r)
	}
	return steps.Notify(r)
}

type saga struct {
	r        *workflow.Run
	reminded bool
}

func (s *saga) remind() {
	if s.reminded {
		return
	}
	s.reminded = true
	s.r.Sleep("remind", 1)
}

// Each of these steps runs in one iteration.
func once(r *workflow.Run, items []string) error {
	s, warned := saga{r: r}, false
	var deadline *workflow.Future[steps.Text]
	for i, item := range items {
		s.remind()
		if i == 0 {
			r.Sleep("first", 1)
		}
		if !warned && item == "" {
			r.Sleep("warn", 1)
			warned = true
		}
		if deadline == nil {
			deadline = steps.Decide.Next(r, "deadline")
		}
		if item == "last" {
			r.Sleep("last", 1)
			break
		}
		if item == "stop" {
			return steps.Notify(r)
		}
	}
	return nil
}

// These loops end.
func retries(r *workflow.Run, in steps.Text) (steps.Text, error) {
	for i := 0; ; i++ {
		if _, ok := steps.Decide.Receive(r, "poll "+strconv.Itoa(i), 1); ok {
			break
		}
	}
	for i := 0; ; i++ {
		if i == 3 {
			return nil, errTooMany
		}
		steps.Send(r, strconv.Itoa(i))
	}
}

// The order of the map changes none of these results.
func sums(r *workflow.Run, cart map[string]int) (bool, error) {
	var (
		total, count, most, least, tea int
		found                          bool
		labels, groups                 = map[string]string{}, map[string][]int{}
		names, list                    = []string{}, make([]string, len(cart))
	)
	for item, n := range cart {
		if n > limits[item] {
			return false, fmt.Errorf("%s: %w", item, errTooMany)
		}
		cost := n * 2
		cost += n
		total += cost
		list[count] = item
		count++
		least = min(least, n)
		if n > most {
			most = n
		}
		if item == "tea" {
			tea = n
		}
		labels[item] = steps.Label(r, item)
		groups[item] = append(groups[item], n)
		names = append(names, item)
		delete(labels, "x")
		slog.Debug("item", "name", item, "run", r.ID())
	}
	sort.Strings(names)
	slices.Sort(list)
	for _, n := range cart {
		if n == 0 {
			found = true
			break
		}
	}
	for _, item := range slices.Sorted(maps.Keys(cart)) {
		steps.Send(r, item)
	}
	keys, others := slices.Collect(maps.Keys(cart)), steps.Keys(cart)
	slices.Sort(keys)
	sort.Sort(sort.StringSlice(others))
	_ = maps.Collect(maps.All(cart))
	_ = slices.Max(slices.Collect(maps.Values(cart))) + len(steps.Keys(cart)) + tea
	return found, nil
}

// A turn runs once, so it may compute values in any order, and defer.
func handler(tx actors.Turn, cart map[string]int) []string {
	defer func() { _ = recover() }()
	steps.Order.Send(tx, "x", nil)
	return steps.Keys(cart)
}
