package sim

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

type diaryText = *wrapperspb.StringValue

var (
	diaryWrite = actors.NewCommand[diaryText, diaryText]("diary", "Write")
	diaryNote  = actors.NewCommand[diaryText, diaryText]("diary", "Note")
	diaryBurn  = actors.NewCommand[diaryText, *emptypb.Empty]("diary", "Burn")
	diaryCopy  = actors.NewTask[diaryText, diaryText]("diary", "Copy")
	diaryPages = actors.NewBucket[diaryText]("pages")
)

const (
	diaries     = 5
	diarySecret = "secret of a diary"
)

// diary puts a secret into every kind of row. Its requests name another diary, or none.
func diary() *actors.Behavior {
	type diaryTx = *actors.Tx[diaryText]
	secret := wrapperspb.String(diarySecret)
	return actors.Define("diary", actors.Index("value"),
		actors.On(diaryWrite, func(tx diaryTx, to diaryText) (diaryText, error) {
			if to.GetValue() == tx.Actor().Key {
				return nil, actors.Reject("own", diarySecret)
			}
			diaryNote.Send(tx, to.GetValue(), secret)
			diaryNote.Schedule(tx, secret, actors.In(time.Second))
			diaryCopy.Go(tx, secret, diaryNote)
			return secret, nil
		}),
		actors.On(diaryNote, func(tx diaryTx, m diaryText) (diaryText, error) {
			tx.State.Value = m.GetValue()
			diaryPages.Put(tx, m.GetValue(), m)
			tx.Emit(m)
			return m, nil
		}),
		actors.On(diaryBurn, func(tx diaryTx, to diaryText) (*emptypb.Empty, error) {
			tx.Erase()
			if to.GetValue() != "" {
				diaryNote.Send(tx, to.GetValue(), secret)
			}
			return &emptypb.Empty{}, nil
		}),
		actors.Do(diaryCopy, func(ctx context.Context, m diaryText) (diaryText, error) { return m, Sleep(ctx, time.Second) }),
	)
}

// stageErasures erases actors while they are written, watched and subscribed to, and nodes fail.
func stageErasures(seed uint64) (Config, func(w *World)) {
	writing := func(c *Client) {
		for ; c.Running(); c.Think() {
			key := c.Pick("diary", diaries).Key
			other := wrapperspb.String(c.Pick("diary", diaries).Key)
			if c.rng.IntN(5) == 0 {
				_, _ = diaryBurn.Call(c.Context(), c, key, other) // the history has the outcome
			} else {
				_, _ = diaryWrite.Call(c.Context(), c, key, other)
			}
		}
	}
	tr := trial{behaviors: func() []*actors.Behavior { return []*actors.Behavior{diary()} }, clients: []func(c *Client){writing}}
	cfg := tr.config(seed)
	cfg.Duration, cfg.OpsMax = 15*time.Second, 40
	if seed%2 == 0 {
		cfg.Limits.UnwrittenBytes = 1 // so that each erased session needs a write of its own
	}
	return cfg, func(w *World) {
		w.Subscribe("readers", "diary")
		w.Mirror("copies", "diary")
		var watchers []*Watcher
		for p := range uint64(w.cfg.Partitions) {
			watchers = append(watchers, w.Watch(p+1, "diary", ""))
		}
		w.Go(listening(watchers))
		w.Finally("erased data leaves all stores", func(c *Client) error {
			for _, key := range w.actorsOf("diary") {
				if _, err := diaryBurn.Call(c.Context(), c, key, &wrapperspb.StringValue{}); err != nil {
					return err
				}
			}
			var err error
			for range 60 {
				c.Sleep(2 * time.Second)
				err = w.diariesPurged()
				if err == nil {
					break
				}
			}
			return err
		})
		tr.body(w)
	}
}

// diariesPurged returns an error while a store has the secret, or its node has a pending purge.
func (w *World) diariesPurged() error {
	for _, h := range w.fleet.Hosts {
		if h.Gone || h.Life == nil {
			continue
		}
		err := h.Disk.Engine().Scan([]byte{0}, []byte{0xff}, func(key, value []byte) error {
			if bytes.Contains(key, []byte(diarySecret)) || bytes.Contains(value, []byte(diarySecret)) {
				return fmt.Errorf("%s has the secret in the row %q", h.Name, key)
			}
			if purges := (&messages.Purges{}); string(key) == "\x01e" && proto.Unmarshal(value, purges) == nil {
				for _, p := range purges.GetPartitions() {
					if p.GetSince() != 0 {
						return fmt.Errorf("%s has not purged {%v}", h.Name, p)
					}
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
