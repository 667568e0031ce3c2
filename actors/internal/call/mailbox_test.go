package call

import (
	"log/slog"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/loop"
)

// A message that arrives while its receiver is being spawned is delivered.
func TestMessageBeforeTheActorIsConnected(t *testing.T) {
	l := loop.New()
	system := actor.NewActorSystem()
	got := 0
	props := actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(string); ok {
			got++
		}
	}, OnLoop(l), actor.WithOnInit(func(ctx actor.Context) { // runs before the mailbox is connected
		process, _ := system.ProcessRegistry.GetLocal(ctx.Self().GetId())
		process.SendUserMessage(ctx.Self(), "early")
	}))
	if _, err := system.Root.SpawnNamed(props, "node"); err != nil {
		t.Fatal(err)
	}
	l.Drain(nil)
	if got != 1 {
		t.Errorf("got %d messages, want 1", got)
	}
}

// Messages keep their order while the queue grows and shrinks, and those behind a panic reach
// the restarted actor.
func TestMailboxKeepsOrderAcrossPanics(t *testing.T) {
	const count = 1000
	l := loop.New()
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
	sent, received, starts := 1, 0, 0
	pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			starts++
		case int:
			received++
			if m != received || starts != 1+(m-1)/400 {
				t.Errorf("message %d is number %d, after %d starts", received, m, starts)
			}
			for range min(1+m%2, count-sent) {
				sent++
				ctx.Send(ctx.Self(), sent)
			}
			if m%400 == 0 {
				panic("planned")
			}
		}
	}, OnLoop(l)))
	system.Root.Send(pid, 1)
	l.Drain(nil)
	if received != count {
		t.Errorf("got %d messages, want %d", received, count)
	}
}
