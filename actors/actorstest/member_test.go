package actorstest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

type clubText = *wrapperspb.StringValue

var (
	clubEnter = actors.NewCommand[clubText, *actors.Rights]("club", "Enter")
	clubExit  = actors.NewCommand[*actors.Departure, clubText]("club", "Exit")
	clubCheer = actors.NewBroadcast[clubText]("club", "Cheer")
	chessClub = actors.ActorID{Kind: "club", Key: "chess"}
)

// club broadcasts the name of each new member, who asks for the right to listen to one broadcast. Its state lists the departures.
func club(options ...actors.Option) *actors.Behavior {
	return actors.Define("club", append(options,
		actors.On(clubEnter, func(tx *actors.Tx[clubText], m clubText) (*actors.Rights, error) {
			clubCheer.Send(tx, wrapperspb.String(tx.Caller().Name))
			return &actors.Rights{Listen: strings.Fields(m.GetValue())}, nil
		}),
		actors.On(clubExit, func(tx *actors.Tx[clubText], _ *actors.Departure) (clubText, error) {
			tx.State.Value += tx.Member() + tx.Caller().Claim("team") + " "
			return tx.State, nil
		}),
	)...)
}

func TestGracePeriodSkipsDowntime(t *testing.T) {
	w := actorstest.New(t, club(actors.Presence(clubEnter, clubExit, time.Minute), clubCheer, actors.ExpireAfter(time.Hour)))
	ann, _ := w.Join(chessClub, actors.Caller{Name: "ann", Claims: map[string][]string{"team": {"/red"}}}, wrapperspb.String("Cheer"))
	bob, _ := w.Join(chessClub, actors.Caller{Name: "bob"}, nil)
	if heard := ann.Heard(); len(heard) != 1 || len(bob.Heard()) > 0 || ann.Broadcast("Cheer", wrapperspb.String("")) == nil {
		t.Errorf("ann heard %v, or a right was ignored", heard)
	}
	w.Advance(48 * time.Hour)
	ann.Drop()
	bob.Drop()
	w.Downtime(10 * time.Hour)
	w.Advance(50 * time.Second)
	if err := bob.Reconnect(); err != nil {
		t.Error(err)
	}
	w.Advance(10 * time.Second)
	if got := actorstest.State[clubText](w, chessClub).GetValue(); got != "client-1/red " || ann.Reconnect() == nil || !bob.Connected() {
		t.Errorf("the departures are %q", got)
	}
	bob.Leave()
	w.Advance(2 * time.Hour)
	if got := actorstest.State[clubText](w, chessClub).GetValue(); got != "" {
		t.Errorf("the empty club has not expired: %q", got)
	}
}

func TestMistakesWithPresence(t *testing.T) {
	presence := actors.Presence(clubEnter, clubExit, time.Minute)
	unhandled := actors.NewCommand[*actors.Departure, clubText]("club", "Bye")
	for want, tc := range map[string]struct {
		options      []actors.Option
		name, rights string
	}{
		"add actors.Presence":             {options: []actors.Option{clubCheer}},
		"between a second and a day":      {options: []actors.Option{actors.Presence(clubEnter, clubExit, 10)}},
		"not a command with a handler":    {options: []actors.Option{actors.Presence(clubEnter, unhandled, time.Minute)}},
		"pass its token to actors.Define": {options: []actors.Option{presence}},
		`no broadcast "Chear"`:            {options: []actors.Option{presence, clubCheer}, rights: "Chear"},
		"the limit is 4096":               {options: []actors.Option{presence, clubCheer}, name: strings.Repeat("x", 5000)},
	} {
		t.Run(want, func(t *testing.T) {
			var err error
			defer func() {
				if got := fmt.Sprint(recover(), err); !strings.Contains(got, want) {
					t.Errorf("got %s", got)
				}
			}()
			_, err = actorstest.New(t, club(tc.options...)).Join(chessClub, actors.Caller{Name: tc.name}, wrapperspb.String(tc.rights))
		})
	}
}
