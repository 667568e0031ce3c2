package cmd_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/remains"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	pursePay  = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("purse", "Pay")
	purseAdd  = actors.NewCommand[*wrapperspb.Int64Value, *emptypb.Empty]("purse", "Add")
	tillAdd   = actors.NewCommand[*wrapperspb.Int64Value, *emptypb.Empty]("till", "Add")
	billOrder = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("bill", "Order")
	billPaid  = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("bill", "Paid")
)

const purseCount = 12

// purses pay each other in transactions of four actors, which keep each till equal to its purse. A bill counts the
// payments that it has ordered with ordinary sends, and that are not confirmed yet.
func purses() []*actors.Behavior {
	type tx = *actors.Tx[*wrapperspb.Int64Value]
	add := func(tx tx, m *wrapperspb.Int64Value) (*emptypb.Empty, error) {
		tx.State.Value += m.GetValue()
		return nil, nil
	}
	return []*actors.Behavior{
		actors.Define("till", actors.On(tillAdd, add)),
		actors.Define("purse", actors.On(purseAdd, add),
			actors.On(pursePay, func(tx tx, to *wrapperspb.StringValue) (*emptypb.Empty, error) {
				tillAdd.Send(tx, tx.Actor().Key, wrapperspb.Int64(-1), actors.Atomic())
				tillAdd.Send(tx, to.GetValue(), wrapperspb.Int64(1), actors.Atomic())
				purseAdd.Send(tx, to.GetValue(), wrapperspb.Int64(1), actors.Atomic())
				return add(tx, wrapperspb.Int64(-1))
			})),
		actors.Define("bill",
			actors.On(billOrder, func(tx tx, to *wrapperspb.StringValue) (*emptypb.Empty, error) {
				pursePay.Send(tx, tx.Actor().Key, to, actors.ReplyTo(billPaid))
				return add(tx, wrapperspb.Int64(1))
			}),
			actors.On(billPaid, func(tx tx, _ *emptypb.Empty) (*emptypb.Empty, error) { return add(tx, wrapperspb.Int64(-1)) })),
	}
}

// pay starts callers, and returns the number of their payments and a function that stops them. It lets their last
// calls end, because a canceled payment could commit between two exports.
func (s *invoiceShop) pay() (paid *atomic.Int64, stop func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	paid, callers := &atomic.Int64{}, &sync.WaitGroup{}
	for i := range 6 {
		callers.Go(func() {
			c := s.local.Nodes()[i%len(s.local.Nodes())].Client()
			random := rand.New(rand.NewPCG(1, uint64(i)))
			for n := 0; ctx.Err() == nil; n++ {
				from := random.IntN(purseCount)
				command := pursePay
				if n%3 == 0 {
					command = billOrder
				}
				to := wrapperspb.String(fmt.Sprint((from + 1 + random.IntN(purseCount-1)) % purseCount))
				patient, release := context.WithTimeout(s.t.Context(), time.Minute)
				if _, err := command.Call(patient, c, fmt.Sprint(from), to); err == nil {
					paid.Add(1)
				}
				release()
			}
		})
	}
	return paid, func() {
		cancel()
		callers.Wait()
	}
}

// withoutCluster runs a command that needs no cluster, and returns its output.
func withoutCluster(t *testing.T, command string) string {
	t.Helper()
	var out strings.Builder
	if code := cmd.Run(t.Context(), strings.Fields(command), cmd.Streams{Out: &out, Err: &out}, purses()...); code != 0 {
		t.Fatalf("%s: exit code %d:\n%s", command, code, &out)
	}
	return out.String()
}

var exportedNumber = regexp.MustCompile(`"key":"(\d+)".*"state":"(-?\d+)"`)

// balances exports a kind, and checks that its numbers add up to zero.
func (s *invoiceShop) balances(kind, source string) map[string]int {
	s.t.Helper()
	all, sum := map[string]int{}, 0
	for _, line := range exportedNumber.FindAllStringSubmatch(s.expect("export "+kind+" "+source, 0), -1) {
		n, _ := strconv.Atoi(line[2])
		all[line[1]], sum = n, sum+n
	}
	if sum != 0 || len(all) == 0 {
		s.t.Errorf("export %s %s: %v adds up to %d, want 0", kind, source, all, sum)
	}
	return all
}

// wholeBalances returns the purses of a source, and checks that its tills are equal to them.
func (s *invoiceShop) wholeBalances(source string) map[string]int {
	s.t.Helper()
	purses := s.balances("purse", source)
	tills := s.balances("till", source)
	if !maps.Equal(purses, tills) {
		s.t.Errorf("export %s: the purses are %v, but the tills %v", source, purses, tills)
	}
	return purses
}

// checkSettled waits for all sends, and checks that each has paid once.
func (s *invoiceShop) checkSettled() {
	s.t.Helper()
	s.await("the sends", func() bool { return !strings.Contains(s.expect("export bill", 0), "undelivered") })
	s.wholeBalances("")
	s.balances("bill", "")
}

func TestBackupsHaveWholeTransactions(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	rounds := 1
	if os.Getenv("LONG") != "" {
		rounds = 10
	}
	s := openShop(t, 3, cluster.Config{Partitions: 6, Behaviors: purses()})
	since := s.archive()
	paid, stop := s.pay()
	defer stop()
	s.await("each purse", func() bool { return len(exportedNumber.FindAllString(s.expect("export purse", 0), -1)) == purseCount })
	s.expect("backup schedule run", 0) // a base backup with prepared turns
	var sources []string
	for len(sources) < 2*rounds {
		path := filepath.Join(t.TempDir(), "backup")
		at := time.Now().UTC().Format(time.RFC3339Nano)
		s.expect("backup create "+path, 0)
		if strings.Contains(withoutCluster(t, "backup verify "+path), "prepared turn") {
			sources = append(sources, path, s.location+" --at "+at)
		}
		s.balances("purse", "")
		s.balances("till", "")
	}
	stop()
	s.checkSettled()
	t.Logf("%d payments", paid.Load())
	s.expect("actor undo purse --method Pay --dry-run --until now --since "+since, 0, "^would undo transaction ", "^would delete till/")

	for _, source := range sources {
		want := s.wholeBalances("--backup " + source)
		for key := range want {
			s.expect("actor restore purse/"+key+" --yes --split-transactions --from "+source, 0)
		}
		if got := s.balances("purse", ""); !maps.Equal(got, want) {
			t.Errorf("actor restore --from %s: got %v, want %v", source, got, want)
		}
		withoutCluster(t, "rehearse --seeds 0 "+source)
		for _, partitions := range []int{6, 4} {
			restored := openShop(t, 1, cluster.Config{Partitions: partitions, Behaviors: purses()})
			restored.expect("restore "+source, 0)
			restored.checkSettled()
			restored.local.Kill()
		}
	}
}

// A backup writes the prepared turn to the rows, which short transactions never reach. The two keys are in different groups.
func TestErasureRemovesAPreparedTurn(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const marker = "m4rk3r-0f-3r4s3d"
	keep := actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("safe", "Keep")
	arrived := make(chan struct{})
	proceed := make(chan struct{})
	arrive := sync.OnceFunc(func() { close(arrived) })
	release := sync.OnceFunc(func() { close(proceed) })
	defer release()
	safe := actors.Define("safe", actors.TurnLimit(time.Minute),
		actors.On(keep, func(tx *actors.Tx[*wrapperspb.StringValue], m *wrapperspb.StringValue) (*emptypb.Empty, error) {
			if tx.Actor().Key == "other" {
				arrive()
				<-proceed
				return nil, nil
			}
			tx.State = m
			keep.Send(tx, "other", m, actors.Atomic())
			return nil, nil
		}))
	dir := t.TempDir()
	backup := filepath.Join(t.TempDir(), "backup")
	s := openShop(t, 1, cluster.Config{Dir: dir, Partitions: 4, SeparateLogs: true, Behaviors: []*actors.Behavior{safe}})
	go keep.Call(t.Context(), s.local.Nodes()[0].Client(), "first", wrapperspb.String(marker))
	<-arrived
	s.expect("backup create "+backup, 0)
	if out := withoutCluster(t, "backup verify "+backup); !strings.Contains(out, "\n1 prepared turn of open transactions") {
		t.Errorf("got %q, want one prepared turn", out)
	}
	release()
	s.expect("actor erase safe/first --yes", 0, "from the files of all nodes")
	s.local.Kill()
	for place, want := range map[string]bool{backup: true, dir: false} {
		if found, err := remains.Find(nil, place, marker); err != nil || (len(found) > 0) != want {
			t.Errorf("%s has the marker in %v, %v; want any: %v", place, found, err, want)
		}
	}
}
