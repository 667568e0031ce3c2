package sim

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Both commands of a page change its large state. Save returns that state, and Copy other bytes.
var (
	pageSave = actors.NewCommand[vaultNumber, vaultBytes]("page", "Save")
	pageCopy = actors.NewCommand[vaultNumber, vaultBytes]("page", "Copy")
)

func page() *actors.Behavior {
	save := func(tx *actors.Tx[vaultBytes], m vaultNumber) (vaultBytes, error) {
		if len(tx.State.GetValue()) == 0 {
			tx.State.Value = bytes.Repeat([]byte("page"), 1200)
		}
		tx.State.Value[m.GetValue()%100]++
		return tx.State, nil
	}
	return actors.Define("page", actors.On(pageSave, save),
		actors.On(pageCopy, func(tx *actors.Tx[vaultBytes], m vaultNumber) (vaultBytes, error) {
			state, err := save(tx, m)
			return wrapperspb.Bytes(append([]byte("copy"), state.GetValue()...)), err
		}))
}

func savingPages(c *Client) {
	for c.Patience(time.Second); c.Running(); c.Sleep(300 * time.Millisecond) {
		command := []actors.Command[vaultNumber, vaultBytes]{pageSave, pageCopy}[c.rng.IntN(2)]
		_, _ = command.Call(c.Context(), c, c.Pick("page", 8).Key, wrapperspb.UInt32(c.rng.Uint32())) // the history has the result
	}
}

// The simulator's own checks compare each reply with the log, and the rows of replies with their sessions.
func TestRetriesGetLargeReplies(t *testing.T) {
	testkit.Slow(t)
	pages := trial{
		behaviors: func() []*actors.Behavior { return []*actors.Behavior{page()} }, engine: newValueDisk,
		clientsOf: func(w *World) []func(c *Client) {
			w.Go(w.damaging)
			return []func(c *Client){savingPages}
		},
		finally: finals{damageRepaired: noDamageLeft},
	}
	for _, seed := range seeds(t, 1) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			cfg := pages.config(seed)
			cfg.Limits.StoredReplyBytes = 0
			r := Test(t, cfg, pages.body)
			if n := r.Probes["the answer to a retry was too large to be kept"]; n > 0 {
				t.Errorf("%d retries got no reply", n)
			}
		})
	}
}
