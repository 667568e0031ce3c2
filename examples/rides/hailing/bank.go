package hailing

import (
	"context"
	"errors"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// bank is a fake provider. It is slow, declines some requests, and loses some answers.
type bank struct {
	env scenario.Env
	// answers has the answer for each key.
	answers map[string]error
	// totals has the cents of each operation, by account.
	totals map[Operation]map[string]int64
}

func newBank(env scenario.Env) *bank {
	totals := map[Operation]map[string]int64{OpHold: {}, OpCapture: {}, OpVoid: {}, OpRefund: {}, OpTransfer: {}}
	return &bank{env: env, answers: map[string]error{}, totals: totals}
}

// call is a [Provider].
func (b *bank) call(ctx context.Context, op Operation, key string, m *pb.Money) error {
	if err := b.env.Sleep(ctx, time.Duration(b.env.Rand.Int64N(int64(300*time.Millisecond)))); err != nil {
		return err
	}
	if _, known := b.answers[key]; !known {
		b.answers[key] = b.apply(op, m)
	}
	if b.env.Rand.IntN(10) == 0 {
		return errors.New("the connection was reset")
	}
	return b.answers[key]
}

func (b *bank) apply(op Operation, m *pb.Money) error {
	unlucky := op != OpCapture && op != OpVoid && b.env.Rand.IntN(8) == 0
	if unlucky || (op == OpHold && b.totals[OpVoid][m.Account] > 0) {
		return actors.Reject("declined", "the bank declines the %s", op)
	}
	b.totals[op][m.Account] += m.Cents
	return nil
}
