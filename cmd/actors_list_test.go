package cmd_test

import (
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
)

func TestActorsListOptions(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	l, err := cluster.StartLocal(t.Context(), 1, cluster.Config{
		Listen: "127.0.0.1:0", Dir: t.TempDir(), Partitions: 4, Logger: slog.New(slog.DiscardHandler),
		Behaviors: []*actors.Behavior{members(actors.Index("age"))},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Kill()
	if err := l.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	c := l.Nodes()[0].Client()
	for i := range int32(9) {
		if _, err := setAge.Call(t.Context(), c, fmt.Sprint("m", i+1), &userspb.User{Age: 30 - i}); err != nil {
			t.Fatal(err)
		}
	}
	for _, filter := range []string{"age = 1", "country = NZ"} {
		testkit.Poll{Every: 20 * time.Millisecond, Within: 5 * time.Minute}.UntilNil(t, "the index for "+filter, func() error {
			_, err := actors.CountWhere(t.Context(), c, "member", filter)
			return err
		})
	}
	o := &operator{t: t, addrs: l.Addrs()[0]}
	expect := func(code int, want string, args ...string) {
		t.Helper()
		got, out, said := o.interrupted("", append([]string{"actors"}, args...)...)
		if got != code || !strings.Contains(out+said, want) {
			t.Errorf("%.80q: exit code %d, want %d and %q:\n%.500s%.500s", args, got, code, want, out, said)
		}
	}
	for flags, want := range map[string]string{
		"--first m3 --last m4 --descending -o name":   "member/m4\nmember/m3\n",
		"--first m3 --last m5 --count":                "3\n",
		"--order-by age --offset 1 --limit 2 -o name": "member/m8\nmember/m7\n",
		"--order-by age":                              "AGE\nm9",
		"--order-by age --count":                      "9\n",
		"--limit 2 --total":                           "total: 9\nmore actors: --after m2\n",
		"--offset 4 --limit 2 --total":                "total: 9\nmore actors: --offset 6\n",
		"--offset 9 --total":                          "no matching actors of kind member at offset 9\ntotal: 9\n",
		"--prefix x --total -o json":                  `"total": 0`,
	} {
		expect(cmd.ExitOK, want, strings.Fields("member "+flags)...)
	}
	for args, want := range map[string]string{
		"member --offset -1":             "use 0 or more",
		"member --offset 1 --after m1":   "leave out --offset",
		"member --total --count":         "leave out --count",
		"--offset 1":                     "give a kind",
		"--order-by age":                 "need a kind",
		"member --first b --last a":      "sorts after the last key",
		"member --order-by age --last a": "cannot select keys",
	} {
		expect(cmd.ExitUsage, want, strings.Fields(args)...)
	}
	expect(cmd.ExitNotFound, "no index fits the order visits", "member", "--order-by", "visits")
	uuids := func(n int) string {
		return "country in (" + strings.Repeat(`"123e4567-e89b-42d3-a456-426614174000", `, n-1) + `"")`
	}
	expect(cmd.ExitOK, "total: 9", "member", "--total", "--where", uuids(1000))
	expect(cmd.ExitUsage, "the limit is 49152", "member", "--where", uuids(1250))
	expect(cmd.ExitUsage, "use fewer values", "member", "--where", uuids(3000))
}
