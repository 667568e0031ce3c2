package noderun

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
)

func TestHangingStartOrStopIsAbandoned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := runOrAbandon(ctx, ctx.Err); !errors.Is(err, context.Canceled) {
			t.Errorf("a step that ends: %v, want its own result", err)
		}
		disk := make(chan error)
		defer close(disk)
		if err := runOrAbandon(ctx, func() error { return <-disk }); !errors.Is(err, errAbandoned) {
			t.Errorf("a step that hangs: %v, want %v", err, errAbandoned)
		}
	})
}
