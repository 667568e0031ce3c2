package cluster

import (
	"fmt"
	"strings"

	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/cluster/api"
)

// stoppedEngineActors names the engine actors that calls need and that only a restart of the
// node brings back. Replicas are left out: the ring owner counts and replaces them.
func stoppedEngineActors(failed []api.SupervisedStatus) []string {
	var stopped []string
	for _, s := range failed {
		needed := strings.HasPrefix(s.Name, "coordinator/") || s.Name == coordinator.CallsName || s.Name == replica.InboxName || s.Name == ringowner.Name
		if needed && s.State == supervisor.GaveUp.String() {
			stopped = append(stopped, s.Name)
		}
	}
	return stopped
}

func engineAlerts(node string, failed []api.SupervisedStatus) []api.Alert {
	stopped := stoppedEngineActors(failed)
	if len(stopped) == 0 {
		return nil
	}
	return []api.Alert{{
		Name: "engine_actor_stopped", FailsCalls: true,
		Message: fmt.Sprintf("%s stopped %s after repeated failures, so some calls fail", node, strings.Join(stopped, ", ")),
		Fix:     fmt.Sprintf("see the cause in the log of %s, then restart it", node),
	}}
}
