package bad

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/ringvet/analyzer/testdata/workflows/steps"
)

func cart() map[string]int { return nil }

func anyKey(m map[string]int) string {
	for k := range m {
		return k
	}
	return ""
}

func order(r *workflow.Run, futures map[string]*workflow.Future[steps.Text]) {
	for item := range cart() { // want `a loop over a map that calls workflow.Task in a workflow: .*slices.Sorted\(maps.Keys\(m\)\) \(docs/guides/turn-rules.md#map-order\)`
		workflow.Task(r, item, steps.Mail, nil)
	}
	for item := range maps.Keys(cart()) { // want `a loop over a map that calls steps.Send in a workflow`
		steps.Send(r, item)
	}
	send := func(name string) { steps.Send(r, name) }
	for item := range cart() { // want `a loop over a map that calls send in a workflow`
		send(item)
	}
	for _, f := range futures { // want `a loop over a map that calls f.Get in a workflow`
		_, _ = f.Get()
	}
	lots := map[string]int{}
	for item := range cart() { // want `a loop over a map that draws random numbers in a workflow`
		lots[item] = r.Rand().Int()
	}
}

func values(r *workflow.Run) {
	var (
		items      []string
		text, best string
		most, sum  int
		price      float64
		b          strings.Builder
	)
	for item := range cart() { // want `a loop over a map that appends to items in a workflow: .*sort the result`
		items = append(items, item)
	}
	for item := range cart() { // want `a loop over a map that adds to the string text`
		text += item
	}
	for _, n := range cart() { // want `a loop over a map that adds to the float64 price`
		price = price + float64(n)/3
	}
	for item, n := range cart() { // want `a loop over a map that sets best`
		if n > most {
			most, best = n, item
		}
	}
	for item := range cart() { // want `a loop over a map that writes to b`
		fmt.Fprint(&b, item)
	}
	for _, n := range cart() { // want `a loop over a map that stops after some of its entries`
		if sum += n; sum > 10 {
			break
		}
	}
	_ = slices.Collect(maps.Values(cart())) // want `maps.Values without sorting in a workflow`
	_ = steps.Keys(cart())                  // want `maps.Keys without sorting in a workflow, by steps.Keys \(steps.go:\d+\)`
	_ = anyKey(cart())                      // want `a loop over a map that returns one of its entries in a workflow, by anyKey`
	_ = best
}
