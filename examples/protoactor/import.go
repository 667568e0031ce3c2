package protoactor

import (
	"context"
	"fmt"
	"iter"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/protoactor/walletpb"
)

var importState = actors.NewCommand[*pb.Account, *pb.Funds]("wallet", "Import")

func onImport(tx *actors.Tx[*pb.Account], old *pb.Account) (*pb.Funds, error) {
	if old.Cents < 0 || old.Cents > centsMax {
		return nil, actors.Reject("bad_amount", "cannot import %d", old.Cents)
	}
	if !tx.State.Imported {
		tx.State = old
		tx.State.Imported = true
	}
	return nil, nil
}

// Import copies the grains' states to their actors. After an error, run it again.
func Import(ctx context.Context, c actors.Client, states iter.Seq2[string, *pb.Account]) error {
	for identity, state := range states {
		if _, err := importState.Call(ctx, c, identity, state); err != nil {
			return fmt.Errorf("import wallet %q: %w", identity, err)
		}
	}
	return nil
}
