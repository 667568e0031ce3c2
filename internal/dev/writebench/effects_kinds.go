//go:build linux

package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

// This file has the actors of -effects. Each command adds 1 to a number, and has one more effect.

const (
	// tallies is the number of actors that the callers use, and relays the number that pass tokens on.
	tallies, relays = 10_000, 1000
	// pageEntries is the length of a page. changedEntries is how many entries Change chooses from.
	pageEntries, changedEntries = 20, 50
	// finishLine is the actor that counts the tokens without hops left.
	finishLine = "done"
)

type (
	tallyTx      = *actors.Tx[number]
	tallyCommand = actors.Command[number, number]
)

var (
	tallyAdd     = actors.NewCommand[number, number]("tally", "Add")
	tallyAppend  = actors.NewCommand[number, number]("tally", "Append")
	tallyChange  = actors.NewCommand[number, number]("tally", "Change")
	tallyEmit    = actors.NewCommand[number, number]("tally", "Emit")
	tallyRemind  = actors.NewCommand[number, number]("tally", "Remind")
	tallyAsk     = actors.NewCommand[number, number]("tally", "Ask")
	tallyHop     = actors.NewCommand[number, number]("tally", "Hop")
	tallyHopNear = actors.NewCommand[number, number]("tally", "HopNear")
	tallyScatter = actors.NewCommand[number, number]("tally", "Scatter")
	tallyGet     = actors.NewQuery[number, number]("tally", "Get")
	tallyPage    = actors.NewQuery[text, number]("tally", "Page")
	itemSet      = actors.NewCommand[number, number]("item", "Set")

	entries   = actors.NewBucket[text]("entries")
	entryText = wrapperspb.String(strings.Repeat("0123456789abcdef", 4))
)

func tally() *actors.Behavior {
	other := func(tx tallyTx) string { return strconv.Itoa(tx.Rand().IntN(tallies)) }
	return actors.Define("tally",
		actors.On(tallyAdd, counted(func(tallyTx, number) {})),
		actors.On(tallyAppend, counted(func(tx tallyTx, count number) {
			for i := range count.GetValue() {
				entries.Put(tx, fmt.Sprintf("%010d%02d", tx.State.GetValue(), i), entryText)
			}
		})),
		actors.On(tallyChange, counted(func(tx tallyTx, _ number) {
			key := strconv.Itoa(tx.Rand().IntN(changedEntries))
			entries.Has(tx, key)
			entries.Put(tx, key, entryText)
		})),
		actors.On(tallyEmit, counted(func(tx tallyTx, _ number) { tx.Emit(entryText) })),
		actors.On(tallyRemind, counted(func(tx tallyTx, m number) {
			tallyAdd.Schedule(tx, m, actors.In(time.Hour), actors.Named("idle"))
		})),
		actors.On(tallyAsk, counted(func(tx tallyTx, m number) { tallyGet.Ask(tx, other(tx), m).Get() })),
		actors.On(tallyHop, counted(passToken(tallyHop, ""))),
		actors.On(tallyHopNear, counted(passToken(tallyHopNear, "{near}"))),
		actors.On(tallyScatter, counted(func(tx tallyTx, count number) {
			for range count.GetValue() {
				tallyHop.Send(tx, other(tx), wrapperspb.UInt64(0))
			}
		})),
		actors.Read(tallyGet, func(v actors.View[number], _ number) (number, error) { return v.State, nil }),
		actors.Read(tallyPage, countPage),
	)
}

func item() *actors.Behavior {
	set := func(tx tallyTx, m number) { tx.State.Value = m.GetValue() }
	return actors.Define("item", actors.Index("value"), actors.On(itemSet, counted(set)))
}

func counted(effect func(tallyTx, number)) func(tallyTx, number) (number, error) {
	return func(tx tallyTx, m number) (number, error) {
		tx.State.Value++
		effect(tx, m)
		return wrapperspb.UInt64(tx.State.GetValue()), nil
	}
}

// passToken sends a token to a random relay, until it has no hops left.
func passToken(next tallyCommand, tag string) func(tallyTx, number) {
	return func(tx tallyTx, hops number) {
		if hops.GetValue() == 0 {
			tallyAdd.Send(tx, finishLine, hops)
			return
		}
		next.Send(tx, tag+strconv.Itoa(tx.Rand().IntN(relays)), wrapperspb.UInt64(hops.GetValue()-1))
	}
}

// countPage decodes the newest entries before a key. It rejects a short page, which would flatter the rate.
func countPage(v actors.View[number], before text) (number, error) {
	var count uint64
	for range entries.Backward(v, "", before.GetValue()) {
		count++
		if count == pageEntries {
			return wrapperspb.UInt64(count), nil
		}
	}
	return nil, actors.Reject("short", "the page has only %d entries", count)
}
