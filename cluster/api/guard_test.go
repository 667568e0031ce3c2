package api_test

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/enroll"
	"github.com/ringmaster/ringmaster/cluster/internal/activity"
	"github.com/ringmaster/ringmaster/cluster/internal/autobackup"
	"github.com/ringmaster/ringmaster/cluster/internal/stoporder"
	"github.com/ringmaster/ringmaster/cluster/internal/trust"
	"github.com/ringmaster/ringmaster/cluster/keyring"
	"github.com/ringmaster/ringmaster/cluster/renewal"
	"github.com/ringmaster/ringmaster/cluster/timeline"
	"github.com/ringmaster/ringmaster/internal/devclock"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

// Every request that the server can answer has a row in the table of permissions, and every
// row is used.
func TestEveryRouteHasARule(t *testing.T) {
	n := start(t, func(c *api.Config) {
		c.Operations = struct{ api.Operations }{}
		c.Routes = (&keyring.Cluster{}).Routes()
		c.Dashboard, c.Masterships = struct{ api.Dashboard }{}, func() []api.MastershipChange { return nil }
		c.Timeline, c.Tasks = (&timeline.Reader{}).Events, oneTask
		c.Sampler = &turnwatch.Sampler{}
		maps.Copy(c.Routes, (&activity.Reader{}).Routes())
		maps.Copy(c.Routes, timeline.Routes(nil))
		maps.Copy(c.Routes, (&stoporder.Order{}).Routes())
		maps.Copy(c.Routes, (&delivery.Service{}).Routes())
		maps.Copy(c.Routes, (&autobackup.Service{}).Routes())
		maps.Copy(c.Routes, (&devclock.Clock{}).Routes())
		maps.Copy(c.Routes, (&enroll.Server{}).Routes())
		maps.Copy(c.Routes, (&renewal.Server{}).Routes())
		maps.Copy(c.Routes, trust.SyncRoutes(&trust.TLS{}, nil, nil))
		c.PauseWork = func(context.Context, *messages.PauseWorkRequest) (*messages.RingChange, error) { return nil, nil }
		c.Finalize = func(context.Context, *messages.FinalizeUpgradeRequest) (*messages.RingChange, error) { return nil, nil }
	})
	served := api.Routes(n.server)
	var unknown api.Problem
	if err := json.Unmarshal([]byte(n.do("POST", "/v1/members/n1/unknown", "").body), &unknown); err != nil {
		t.Fatal(err)
	}
	for _, verb := range unknown.Known {
		served = append(served, httpio.RouteDecision(verb))
	}
	for _, route := range served {
		if _, ok := access.RuleOf(route); !ok {
			t.Errorf("%s has no rule; add one to internal/routes", route)
		}
	}
	for _, rule := range access.Rules() {
		if !slices.Contains(served, rule.Route) {
			t.Errorf("the rule for %q has no route", rule.Route)
		}
		if rule.Action != "" && strings.HasPrefix(rule.Route, "GET ") {
			t.Errorf("%s is an administrative action, but a GET changes nothing", rule.Route)
		}
	}
}
