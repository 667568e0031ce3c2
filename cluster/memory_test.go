package cluster

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestSmallBudgetIsRefused(t *testing.T) {
	_, err := Config{Memory: 100 << 20}.WithDefaults()
	if !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), "(--memory) is 100MiB; the minimum is 256MiB") {
		t.Errorf("got %v", err)
	}
}

// Every limit is far below what the callers ask for at once, so each of them has to delay calls.
func TestCallsSucceedWithLittleMemory(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testCallsSucceedWithLittleMemory)
}

func testCallsSucceedWithLittleMemory(t *testing.T) {
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{register.Behavior()}
	cfg.Memory = 256 << 20
	cfg.ReplicaLimits.ActivationBytes, cfg.ReplicaLimits.UnwrittenBytes = 256<<10, 128<<10
	cfg.APILimits.CallBytes, cfg.APILimits.CallTimeout = 1<<20, patience
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	c, err := client.Dial(t.Context(), []string{n.Addr()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	large := strings.Repeat("x", 64<<10)
	var callers sync.WaitGroup
	for i := range 64 {
		callers.Go(func() {
			key := strconv.Itoa(i)
			if i%4 == 0 {
				resp, err := http.Post("http://"+n.Addr()+"/v1/actors/register/"+key+"/Write",
					"application/json", strings.NewReader(`{"value":"`+large+`"}`))
				if err != nil {
					t.Error(err)
					return
				}
				defer resp.Body.Close()
				if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusTooManyRequests {
					t.Errorf("%s: status %d", key, resp.StatusCode)
				}
			}
			for round := range 3 {
				value := large + strconv.Itoa(round)
				if _, err := register.Write.Call(t.Context(), c, key, &registerpb.WriteRequest{Value: value}); err != nil {
					t.Error(err)
				}
				if got, err := register.Read.Call(t.Context(), c, key, &registerpb.ReadRequest{}); err != nil || got.GetValue() != value {
					t.Errorf("%s has %d bytes, not those of round %d: %v", key, len(got.GetValue()), round, err)
				}
			}
		})
	}
	callers.Wait()
	if m := statusOfNode(t, n).Memory; m.BudgetBytes != 256<<20 || m.Source != "configured" || m.Enforced {
		t.Errorf("status: %+v", m)
	}
}
