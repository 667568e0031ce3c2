package cmd_test

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/users/userspb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/sched"
)

var setAge = actors.NewCommand[*userspb.User, *userspb.User]("member", "SetAge")

// members returns a release of a kind with an index on a field that only upgrades fill.
func members(options ...actors.Option) *actors.Behavior {
	return actors.Define("member", append(options, actors.Index("country"),
		actors.On(setAge, func(tx *actors.Tx[*userspb.User], m *userspb.User) (*userspb.User, error) {
			tx.State.Age = m.GetAge()
			return nil, nil
		}))...)
}

// upgradeBelow is an upgrade that fails from an age on.
func upgradeBelow(age int32) actors.Option {
	return actors.Upgrade(2, func(s *userspb.User) error {
		s.Country = "NZ"
		if s.GetAge() >= age {
			return errors.New("too old")
		}
		return nil
	})
}

func TestActorUpgrade(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	o := &operator{t: t}
	var l *cluster.Local
	deploy := func(b *actors.Behavior) {
		var err error
		if l != nil {
			err = l.Stop(t.Context())
		}
		if err == nil {
			l, err = cluster.StartLocal(t.Context(), 1, cluster.Config{
				Listen: "127.0.0.1:0", Dir: dir, Partitions: 4, Behaviors: []*actors.Behavior{b}, Logger: slog.New(slog.DiscardHandler),
			})
		}
		if err != nil {
			t.Fatal(err)
		}
		o.addrs = l.Addrs()[0]
		if l.Ready(t.Context()) != nil {
			t.Fatal("the node is not ready")
		}
	}
	expect := func(command string, code int, texts ...string) {
		t.Helper()
		got, out, said := o.interrupted("", strings.Fields(command)...)
		for _, text := range texts {
			if got != code || !strings.Contains(out+said, text) {
				t.Fatalf("%s: exit code %d, want %d and %q:\n%s%s", command, got, code, text, out, said)
			}
		}
	}
	await := func(command, want string) {
		for {
			if _, out, said := o.interrupted("", strings.Fields(command)...); strings.Contains(out+said, want) {
				return
			}
			if err := sched.Sleep(t.Context(), 20*time.Millisecond); err != nil {
				t.Fatal(err)
			}
		}
	}
	deploy(members())
	defer func() { l.Kill() }()
	for age := range int32(50) {
		if _, err := setAge.Call(t.Context(), l.Nodes()[0].Client(), fmt.Sprint("m", age+1), &userspb.User{Age: age + 1}); err != nil {
			t.Fatal(err)
		}
	}

	deploy(members(actors.Version(2), upgradeBelow(50)))
	await("indexes member", "ready")
	expect("actors member --count --where country=NZ", cmd.ExitOK, "0")
	expect("actor upgrade membr --yes", cmd.ExitNotFound, `Did you mean "member"?`)
	expect("actor upgrade member", cmd.ExitUsage, "older versions of the behavior can't serve", "--yes")
	expect("actor upgrade member --dry-run", cmd.ExitOK, "would upgrade 50 of 50 actors to version 2")
	expect("actor upgrade member --yes", cmd.ExitFailed, "upgraded 49 of 50 actors to version 2",
		"member/m50: its state cannot be upgraded to version 2: too old")
	expect("actors member --count --where country=NZ", cmd.ExitOK, "49")

	deploy(members(actors.Version(2), upgradeBelow(100), actors.ExpireAfter(time.Hour)))
	expect("kinds describe member", cmd.ExitOK, "expires after 1h without a command")
	expect("actor upgrade member --yes", cmd.ExitOK, "upgraded 1 of 50 actors", "all expire after 1h without a command")
	expect("actor inspect member/m1", cmd.ExitOK, "expire after 1h", `"age": 1`)

	deploy(members(actors.Version(2), upgradeBelow(100), actors.ExpireAfter(time.Second)))
	expect("actors member --count", cmd.ExitOK, "50")
	expect("actor upgrade member", cmd.ExitUsage, "each member that gets no command for 1s will be deleted")
	expect("actor upgrade member --yes", cmd.ExitOK, "upgraded 0 of 50 actors")
	expect("actor history member/m1", cmd.ExitOK, "(upgrade)")
	await("actor inspect member/m1", "does not exist")
	expect("actor history member/m1", cmd.ExitOK, "expiry")
}
