package api_test

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/enroll"
	"github.com/ringmaster/ringmaster/cluster/keyring"
	"github.com/ringmaster/ringmaster/cluster/renewal"
	"github.com/ringmaster/ringmaster/cluster/timeline"
	"github.com/ringmaster/ringmaster/messages"
)

// Every request that the server can answer has a row in the table of permissions, and every
// row is used.
func TestEveryRouteHasARule(t *testing.T) {
	n := start(t, func(c *api.Config) {
		c.Operations = struct{ api.Operations }{}
		c.Routes = (&keyring.Cluster{}).Routes()
		c.Dashboard, c.Masterships = struct{ api.Dashboard }{}, func() []api.MastershipChange { return nil }
		c.Timeline = (&timeline.Reader{}).Events
		maps.Copy(c.Routes, timeline.Routes(nil))
		maps.Copy(c.Routes, (&delivery.Service{}).Routes())
		maps.Copy(c.Routes, (&enroll.Server{}).Routes())
		maps.Copy(c.Routes, (&renewal.Server{}).Routes())
		c.Finalize = func(context.Context, *messages.FinalizeUpgradeRequest) (*messages.RingChange, error) { return nil, nil }
	})
	routes := api.Routes(n.server)
	for _, route := range routes {
		if _, ok := access.RuleOf(route); !ok {
			t.Errorf("%s has no rule; add one to cluster/access/rules.go", route)
		}
	}
	for _, rule := range access.Rules() {
		if !slices.Contains(routes, rule.Route) {
			t.Errorf("the rule for %q has no route", rule.Route)
		}
		if rule.Action != "" && strings.HasPrefix(rule.Route, "GET ") {
			t.Errorf("%s is an administrative action, but a GET changes nothing", rule.Route)
		}
	}
}
