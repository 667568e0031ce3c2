package chaos_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/chaos"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	shopPartitions = 16
	// shopPatience limits each wait, and shopPause is the time between two attempts.
	shopPatience, shopPause = 3 * time.Minute, 50 * time.Millisecond
)

// shop is a cluster of processes that serves the ticket shop.
type shop struct {
	t      *testing.T
	nodes  *chaos.Processes
	client *client.Client
	// gone are the nodes that commands must not wait for.
	gone []string
}

func startShop(t *testing.T, nodes int) *shop {
	p, err := chaos.StartProcesses(t.Context(), chaos.ProcessConfig{
		Program: os.Args[0], Dir: t.TempDir(), Nodes: nodes, Partitions: shopPartitions, Flags: []string{"--replace-after", "1h"},
	})
	t.Cleanup(func() { _ = p.Close() })
	s := &shop{t: t, nodes: p}
	s.do(err)
	s.wait("the cluster to form", func() bool { return p.Whole(t.Context()) })
	s.client, err = client.Dial(t.Context(), p.Addresses())
	s.do(err)
	t.Cleanup(func() { s.client.Close() })
	s.wait("the feature level of transactions", func() bool {
		return purchase{buyer: "first", seller: "second"}.run(t.Context(), s.client) == nil
	})
	return s
}

func (s *shop) do(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// wait polls until a condition holds.
func (s *shop) wait(what string, holds func() bool) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), shopPatience)
	defer cancel()
	for !holds() {
		if sched.Sleep(ctx, shopPause) != nil || s.t.Failed() {
			s.t.Fatalf("gave up waiting for %s\n%s", what, s.output("status"))
		}
	}
}

// addresses returns those of the nodes that are not gone.
func (s *shop) addresses() (addresses []string) {
	for i, name := range s.nodes.Nodes() {
		if !slices.Contains(s.gone, name) {
			addresses = append(addresses, s.nodes.Addresses()[i])
		}
	}
	return addresses
}

func (s *shop) command(args ...string) *exec.Cmd {
	return exec.CommandContext(s.t.Context(), os.Args[0], append(args, "--addr", strings.Join(s.addresses(), ","))...)
}

// output returns all that a command prints, whatever its exit code.
func (s *shop) output(args ...string) string {
	out, _ := s.command(args...).CombinedOutput()
	return string(out)
}

// expect checks that a command prints some texts, wherever it breaks its lines. It returns the output.
func (s *shop) expect(command string, texts ...string) string {
	s.t.Helper()
	out := s.output(strings.Fields(command)...)
	s.t.Logf("$ ringmaster %s\n%s", command, out)
	for _, text := range texts {
		if lacks(out, text) {
			s.t.Errorf("'%s' does not print %q", command, text)
		}
	}
	return out
}

// awaitOutput repeats a command until it prints all texts.
func (s *shop) awaitOutput(command string, texts ...string) {
	s.t.Helper()
	s.wait(fmt.Sprintf("'%s' to print %q", command, texts), func() bool {
		out := s.output(strings.Fields(command)...)
		s.t.Logf("$ ringmaster %s\n%s", command, out)
		return !slices.ContainsFunc(texts, func(text string) bool { return lacks(out, text) })
	})
}

// lacks reports whether an output is without a text, wherever its lines break.
func lacks(out, text string) bool {
	return !strings.Contains(strings.Join(strings.Fields(out), " "), text)
}

// ask returns the JSON output of a command, once it has any.
func ask[T any](s *shop, args ...string) *T {
	s.t.Helper()
	v := new(T)
	s.wait("the output of "+args[0], func() bool {
		out, _ := s.command(append(args, "-o", "json")...).Output()
		return json.Unmarshal(out, v) == nil
	})
	return v
}

// status merges the views of the nodes as the command does, without the cost of a process.
func (s *shop) status() *operator.ClusterStatus {
	views, first := map[string]*apitypes.Status{}, &apitypes.Status{}
	for _, address := range s.addresses() {
		v := &apitypes.Status{}
		s.do(nodehttp.Client{Do: http.DefaultClient.Do, BytesMax: 1 << 20}.Get(s.t.Context(), address, "/v1/status", v))
		views[v.NodeID], first = v, v
	}
	return operator.Merge(first, views)
}

// sales are callers that buy without a pause. Each repeats its purchase until it knows the outcome.
type sales struct {
	markets             []*market
	stop                func()
	committed, rejected atomic.Int64

	mu sync.Mutex
	// acknowledged is the result of the committed purchases.
	acknowledged holdings
}

func (s *shop) sell(callers int, markets ...*market) *sales {
	all := &sales{markets: markets, acknowledged: holdings{}}
	for _, m := range markets {
		for _, key := range slices.Concat(m.wallets, m.events) {
			all.acknowledged[key] = holding{}
		}
	}
	var stopped atomic.Bool
	var running sync.WaitGroup
	for caller := range callers {
		running.Go(func() {
			m := markets[caller%len(markets)]
			rng := rand.New(rand.NewPCG(1, uint64(caller)))
			for i := 0; !stopped.Load(); i++ {
				s.buy(all, m, m.draw(rng), fmt.Sprint("purchase-", caller, "-", i))
			}
		})
	}
	all.stop = func() { stopped.Store(true); running.Wait() }
	s.t.Cleanup(all.stop)
	return all
}

func (s *shop) buy(all *sales, m *market, p purchase, key string) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*shopPatience)
	defer cancel()
	for {
		switch err := p.run(ctx, s.client, actors.Idempotent(key)); {
		case err == nil:
			all.commit(m, p)
			return
		case actors.RejectionOf(err).GetCode() == "sold_out":
			all.rejected.Add(1)
			return
		case s.t.Context().Err() != nil:
			return
		case !mayRetry(err) || (sched.Sleep(ctx, shopPause) != nil && s.t.Context().Err() == nil):
			s.t.Errorf("%s, %+v: %v", key, p, err)
			return
		}
	}
}

// mayRetry reports whether an error is one that failed nodes explain.
func mayRetry(err error) bool {
	return slices.Contains([]actors.Code{actors.CodeUnavailable, actors.CodeOverloaded, actors.CodeOutcomeUnknown}, actors.CodeOf(err))
}

func (all *sales) commit(m *market, p purchase) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.acknowledged.add(p.buyer, -p.price, 0)
	all.acknowledged.add(p.seller, p.price, 0)
	for _, t := range p.tickets {
		all.acknowledged.add(p.buyer, 0, t.seats)
		all.acknowledged.add(t.event, 0, t.seats)
		m.seats.Add(int64(t.seats))
	}
	all.committed.Add(1)
}

// awaitSales waits until so many more purchases are committed.
func (s *shop) awaitSales(all *sales, n int64) {
	s.t.Helper()
	goal := all.committed.Load() + n
	s.wait("purchases", func() bool { return all.committed.Load() >= goal })
}

// checkEnd stops the sales, and checks that no actor is locked and that each acknowledged purchase took effect once. It
// doesn't compare the actors with the lost keys.
func (s *shop) checkEnd(all *sales, lost []string) {
	s.t.Helper()
	all.stop()
	got := holdings{}
	for _, m := range all.markets {
		s.wait("a read of all actors, which needs them unlocked", func() bool {
			read, err := m.read(s.t.Context(), s.client)
			maps.Copy(got, read)
			return err == nil
		})
	}
	want := maps.Clone(all.acknowledged)
	for _, key := range lost {
		delete(got, key)
		delete(want, key)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		s.t.Errorf("the actors differ from the acknowledged purchases (-want +got):\n%s", diff)
	}
	s.wait("status to name no locked actor", func() bool { return s.status().Locked == nil })
}
