package actors_test

import (
	"log/slog"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
)

func TestOnPassivateLogsWithoutATurn(t *testing.T) {
	touch := actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("lamp", "Touch")
	b := actors.Define("lamp",
		actors.On(touch, func(_ *actors.Tx[*emptypb.Empty], m *emptypb.Empty) (*emptypb.Empty, error) { return m, nil }),
		actors.OnPassivate(func(v actors.View[*emptypb.Empty]) { v.Logger().Info("leaving") }))
	a, err := b.Activate(actors.ActorID{Kind: "lamp", Key: "desk"}, actors.Stored{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var lines strings.Builder
	a.SetHost(&library.Host{Logger: slog.New(slog.NewTextHandler(&lines, nil))})
	a.Passivate()
	if want := "msg=leaving actor=lamp/desk\n"; a.HookPanic() != nil || !strings.HasSuffix(lines.String(), want) {
		t.Errorf("logged %q with the panic %v, want %q", &lines, a.HookPanic(), want)
	}
}
