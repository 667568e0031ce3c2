//go:build linux

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/load"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// This file has the loads of asks and topics.

// text is the state of a player.
type text = *wrapperspb.StringValue

var (
	write    = actors.NewCommand[text, number]("player", "Write")
	consult  = actors.NewCommand[text, number]("player", "Consult")
	join     = actors.NewCommand[text, number]("player", "Join")
	announce = actors.NewCommand[text, number]("player", "Announce")
	hear     = actors.NewInternalCommand[text, number]("player", "Hear")
	length   = actors.NewQuery[text, number]("player", "Length")
	news     = actors.NewTopic[text]("news")
)

// askedPlayers is how many players Consult chooses from. It is the default of -keys.
const askedPlayers = 10_000

// player returns a kind that stores texts. Consult is Write with an ask of a random player.
func player() *actors.Behavior {
	return actors.Define("player",
		actors.On(write, func(tx *actors.Tx[text], m text) (number, error) {
			tx.State.Value = m.GetValue()
			return nil, nil
		}),
		actors.On(consult, func(tx *actors.Tx[text], m text) (number, error) {
			answer := length.Ask(tx, strconv.Itoa(tx.Rand().IntN(askedPlayers)), nil).Get()
			tx.State.Value = m.GetValue()
			return answer, nil
		}),
		actors.On(join, func(tx *actors.Tx[text], _ text) (number, error) {
			news.Subscribe(tx, hear)
			return nil, nil
		}),
		actors.On(hear, func(tx *actors.Tx[text], _ text) (number, error) {
			tx.State.Value = tx.Now().Format(time.RFC3339Nano)
			return nil, nil
		}),
		actors.On(announce, func(tx *actors.Tx[text], m text) (number, error) {
			news.Publish(tx, m)
			return nil, nil
		}),
		actors.Read(length, func(v actors.View[text], _ text) (number, error) {
			return wrapperspb.UInt64(uint64(len(v.State.GetValue()))), nil
		}),
	)
}

// onPlayers returns a client whose callers pass new texts to random players.
func onPlayers(command actors.Command[text, number]) func(*run) error {
	return func(r *run) error {
		conn, err := dialGo(r)
		if err != nil {
			return err
		}
		r.startBlocking(func(ctx context.Context, _ int) error {
			_, err := command.Call(ctx, conn, strconv.Itoa(r.randomKey()), wrapperspb.String(r.randomValue()))
			return err
		})
		return nil
	}
}

const (
	announcementBytes = 64
	subscriberPrefix  = "subscriber"
	// bystanderPause is the mean pause of a caller during an announcement. Calls at full speed would take precedence over it.
	bystanderPause = time.Second
)

// announceToAll subscribes players to a topic, and prints how long a message takes to reach all of them. The
// callers write to other players meanwhile, and any error fails the run.
func announceToAll(r *run) error {
	conn, err := dialGo(r)
	if err != nil {
		return err
	}
	call := func(ctx context.Context, command actors.Command[text, number], key string) error {
		_, err := command.Call(ctx, conn, key, wrapperspb.String(load.Value(announcementBytes)))
		return err
	}
	r.keys = r.size
	began := time.Now()
	err = r.fill(func(ctx context.Context, key int) error { return call(ctx, join, subscriberPrefix+strconv.Itoa(key)) })
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "%s subscribers joined in %.1f s\n", grouped(r.size), time.Since(began).Seconds())
	r.startBlocking(func(ctx context.Context, caller int) error {
		return cmp.Or(sched.Sleep(ctx, rand.N(2*bystanderPause)), call(ctx, write, strconv.Itoa(caller)))
	})
	began = time.Now()
	if err := cmp.Or(call(r.ctx, announce, "herald"), awaitTopic(r)); err != nil {
		return err
	}
	acknowledged := time.Since(began)
	last, err := lastHeard(r.ctx, conn)
	fmt.Fprintf(os.Stderr, "a message reached all after %.1f s; the topic knew that after %.1f s\n",
		last.Sub(began).Seconds(), acknowledged.Seconds())
	return err
}

// lastHeard returns the time of the last subscriber's turn. It fails if any subscriber has had none.
func lastHeard(ctx context.Context, d actors.Directory) (last time.Time, err error) {
	for q := (actors.ListQuery{Kind: "player", Prefix: subscriberPrefix, Limit: 1000}); ; {
		page, err := actors.ListStates[text](ctx, d, q)
		if err != nil {
			return last, err
		}
		for _, a := range page.Actors {
			heard, err := time.Parse(time.RFC3339Nano, a.State.GetValue())
			if err != nil {
				return last, fmt.Errorf("%s lacks the message: %w", a.Key, err)
			}
			if heard.After(last) {
				last = heard
			}
		}
		q.After = page.Next
		if q.After == "" {
			return last, nil
		}
	}
}

// awaitTopic waits until the only topic has delivered its first message.
func awaitTopic(r *run) error {
	ctx, cancel := context.WithTimeout(r.ctx, time.Minute)
	defer cancel()
	for {
		var view apitypes.TopicsView
		body, err := fetch(ctx, "http://"+r.addresses[0]+apitypes.TopicsPath+"?name=news&limit=0", "")
		if err := cmp.Or(err, json.Unmarshal(body, &view)); err != nil {
			return err
		}
		if len(view.Topics) != 1 || view.Topics[0].Subscribers != uint64(r.size) {
			return errors.New("the topic lacks subscribers")
		}
		if t := view.Topics[0]; t.Published == 1 && t.Behind == 0 {
			return nil
		}
		if err := sched.Sleep(ctx, bystanderPause); err != nil {
			return err
		}
	}
}
