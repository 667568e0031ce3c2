package api_test

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/api"
)

func oneTask(context.Context, api.TaskQuery) (*api.TasksView, error) {
	return &api.TasksView{Total: 1, Tasks: []api.TaskView{{Actor: "counter/a", Name: "Charge", Label: "secret", LastError: "secret"}}}, nil
}

func TestTextsOfTasksNeedReadState(t *testing.T) {
	g := startGuarded(t, func(c *api.Config) { c.Tasks = oneTask })
	for _, path := range []string{"/v1/tasks", "/v1/tasks/node"} {
		for token, secrets := range map[string]int{"viewer": 0, "operator": 0, "admin": 2} {
			got := g.do("GET", path, "", "Authorization", "Bearer "+token)
			if !strings.Contains(got.body, "Charge") || strings.Count(got.body, "secret") != secrets {
				t.Errorf("%s as %s: %s", path, token, got.body)
			}
		}
		if got := g.do("GET", path+"?kind=counter", "", "Authorization", "Bearer web"); got.status != http.StatusForbidden {
			t.Errorf("%s as a caller: %+v", path, got)
		}
	}
}

func TestInvalidQueriesForTasks(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Tasks = oneTask })
	for _, query := range []string{"limit=1001", "limit=-1", "limit=x", "state=done", "kind=", "node=", "actor=a", "key=a&key=b"} {
		if got := n.do("GET", "/v1/tasks?"+query, ""); got.status != http.StatusBadRequest {
			t.Errorf("%s: %+v", query, got)
		}
	}
}
