//go:build linux

package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/load"
)

// This file has loads under which more callers could mean less work.

// wide is the number of actors in a transaction or a read.
const wide = 8

// keyList has keys, separated by spaces.
type keyList = *wrapperspb.StringValue

var (
	change = actors.NewCommand[keyList, number]("cell", "Change")
	notify = actors.NewCommand[keyList, number]("cell", "Notify")
	pair   = actors.NewCommand[keyList, number]("cell", "Pair")
	pass   = actors.NewCommand[keyList, number]("cell", "Pass")
	bump   = actors.NewInternalCommand[keyList, number]("cell", "Bump")
	look   = actors.NewQuery[keyList, number]("cell", "Look")
)

// cell returns a kind whose commands count, and send Change to the listed actors: atomically or not. Pair and Pass differ only in
// whose count they return.
func cell() *actors.Behavior {
	sending := func(options ...actors.SendOption) func(*actors.Tx[number], keyList) (number, error) {
		return func(tx *actors.Tx[number], others keyList) (number, error) {
			tx.State.Value++
			for key := range strings.FieldsSeq(others.GetValue()) {
				change.Send(tx, key, nil, options...)
			}
			return nil, nil
		}
	}
	return actors.Define("cell", actors.On(change, sending(actors.Atomic())), actors.On(notify, sending()),
		actors.On(bump, func(tx *actors.Tx[number], _ keyList) (number, error) {
			tx.State.Value++
			return tx.State, nil
		}),
		actors.On(pair, func(tx *actors.Tx[number], other keyList) (number, error) {
			tx.State.Value++
			bump.Send(tx, other.GetValue(), nil, actors.Atomic())
			return tx.State, nil
		}),
		actors.On(pass, func(tx *actors.Tx[number], other keyList) (number, error) {
			tx.State.Value++
			return bump.Forward(tx, other.GetValue(), nil)
		}),
		actors.Read(look, func(v actors.View[number], _ keyList) (number, error) { return v.State, nil }))
}

// errRefused is the error of a call that was refused or timed out. It does not count, but does not fail its run either.
var errRefused = errors.New("refused")

// onCells returns a client whose callers pass eight random cells to call.
func onCells(tags int, call func(context.Context, actors.Client, []string) error) func(*run) error {
	return func(r *run) error {
		conn, err := dialGo(r)
		if err != nil {
			return err
		}
		r.startBlocking(func(context.Context, int) error {
			var keys []string
			for len(keys) < wide {
				if key := (load.Accounts{Tags: tags}).Key(rand.IntN(r.size)); !slices.Contains(keys, key) {
					keys = append(keys, key)
				}
			}
			err := call(r.ctx, conn, keys)
			code := actors.CodeOf(err)
			if code == actors.CodeOverloaded || code == actors.CodeUnavailable || code == actors.CodeOutcomeUnknown {
				return errRefused
			}
			return err
		})
		return nil
	}
}

func changeEight(ctx context.Context, c actors.Client, keys []string) error {
	_, err := change.Call(ctx, c, keys[0], wrapperspb.String(strings.Join(keys[1:], " ")))
	return err
}

// changeTwo returns a call of Pair or Pass.
func changeTwo(command actors.Command[keyList, number]) func(context.Context, actors.Client, []string) error {
	return func(ctx context.Context, c actors.Client, keys []string) error {
		reply, err := command.Call(ctx, c, keys[0], wrapperspb.String(keys[1]))
		if err == nil && reply.GetValue() == 0 {
			return errors.New("the reply is empty")
		}
		return err
	}
}

func readEight(ctx context.Context, c actors.Client, keys []string) error {
	if _, err := change.Call(ctx, c, keys[0], nil); err != nil {
		return err
	}
	_, err := look.CallTogether(ctx, c, keys, nil)
	return err
}

// sendToHotCell measures deliveries once the senders have reached their limit of undelivered sends, so use few actors.
func sendToHotCell(ctx context.Context, c actors.Client, keys []string) error {
	_, err := notify.Call(ctx, c, keys[0], wrapperspb.String("hot"))
	return err
}
