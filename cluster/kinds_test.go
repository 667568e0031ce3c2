package cluster

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

// The first node of a rolling upgrade has a kind that the others lack. Calls to it work through
// every node and for every partition, as do calls to the old kind.
func TestUpgradeAddsAKind(t *testing.T) {
	inVirtualTime(t, testUpgradeAddsAKind)
}

func testUpgradeAddsAKind(t *testing.T) {
	redeem := actors.NewCommand[*wrapperspb.Int64Value, *wrapperspb.Int64Value]("coupon", "Redeem")
	coupon := actors.Define("coupon",
		actors.On(redeem, func(tx *actors.Tx[*wrapperspb.Int64Value], m *wrapperspb.Int64Value) (*wrapperspb.Int64Value, error) {
			tx.State.Value += m.GetValue()
			return tx.State, nil
		}))
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{aged(1, nil)}
	l := startLocal(t, 3, cfg)
	ctx, cancel := context.WithTimeout(t.Context(), 3*patience)
	defer cancel()
	if err := l.Stop(ctx, "n1"); err != nil {
		t.Fatal(err)
	}
	l.setBehaviors("n1", aged(1, nil), coupon)
	if err := l.Restart(ctx, "n1"); err != nil {
		t.Fatal(err)
	}
	ready(t, l)
	for k := range 12 {
		key := fmt.Sprintf("k%d", k)
		for i, n := range l.Nodes() {
			call, cancel := context.WithTimeout(ctx, 10*time.Second)
			got, err := redeem.Call(call, n.Client(), key, wrapperspb.Int64(1))
			if err != nil || got.GetValue() != int64(i+1) {
				t.Errorf("Redeem of %s through %s: %v, %v; want %d", key, n.Name(), got, err, i+1)
			}
			look, err := http.Get("http://" + n.Addr() + "/v1/actors/coupon/" + key)
			if err != nil {
				t.Fatal(err)
			}
			if text, err := io.ReadAll(look.Body); err != nil || !strings.Contains(string(text), fmt.Sprintf(`"%d"`, i+1)) {
				t.Errorf("%s as JSON through %s: %d %s, %v", key, n.Name(), look.StatusCode, text, err)
			}
			look.Body.Close()
			if _, err := agedAdd.Call(call, n.Client(), key, wrapperspb.Int64(1)); err != nil {
				t.Errorf("Add to %s through %s: %v", key, n.Name(), err)
			}
			cancel()
		}
	}
}
