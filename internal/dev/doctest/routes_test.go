package doctest

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/internal/routes"
)

const routesHead = `# Routes

A node serves these routes on its client port. Parts in braces are variable. [Clients](../guides/clients.md) shows how to call actors,
and [Dashboard API](dashboard-api.md) describes the responses that the dashboard uses. Browsers also get the dashboard's pages from
this port.

Permissions apply if the node has an [access file](../operating/access.md). Without one, every client that can connect may use
every route. A client needs all permissions in a row. Only {{admin}} includes {{read-state}}; a token or certificate of another role
gets it with {{--read-state}}. Access files spell it {{read_state}}. The column "roles" omits [end users](../operating/end-users.md#what-end-users-may-do),
who may use only the routes of their own actors.
`

func TestReferenceRoutes(t *testing.T) {
	var rest, rpc, other [][]string
	all := routes.All()
	slices.SortStableFunc(all, func(a, b routes.Route) int { return strings.Compare(pathOf(a), pathOf(b)) })
	for _, r := range all {
		needs := access.Permission(r.Needs)
		row := []string{code(r.Name), cmp.Or(codeList(needs.Names()), "none"), rolesWith(needs), inMarkdown(r.Summary)}
		switch path := pathOf(r); {
		case path == "":
			row[0] = "" // the name means nothing to clients
			other = append(other, row)
		case strings.HasPrefix(path, "/grpc.") || strings.HasPrefix(path, "/ringmaster.") || strings.HasPrefix(path, "/{service}"):
			rpc = append(rpc, row)
		default:
			rest = append(rest, row)
		}
	}
	header := []string{"request", "permissions", "roles", "purpose"}
	checkGenerated(t, "docs/reference/routes.md", backquoted(routesHead)+
		"\n## HTTP\n\n"+table(header, rest)+
		"\n## gRPC and Connect\n\n"+table(header, rpc)+
		"\n## Requests without a route of their own\n\n"+table(header, other))
}

// pathOf returns the path of a route, or "" if it has none.
func pathOf(r routes.Route) string {
	if at := strings.Index(r.Name, "/"); at >= 0 {
		return r.Name[at:]
	}
	return ""
}

// rolesWith lists the roles that have all the given permissions.
func rolesWith(needs access.Permission) string {
	if needs == access.Open {
		return "anyone"
	}
	var roles, withState []string
	for _, role := range access.Roles() {
		switch needs &^ role.Permissions {
		case 0:
			roles = append(roles, role.Name)
		case access.ReadState:
			withState = append(withState, role.Name)
		}
	}
	switch all := len(access.Roles()); {
	case len(roles) == all:
		return "all"
	case len(withState) == 0:
		return strings.Join(roles, ", ")
	case len(roles)+len(withState) == all:
		withState = []string{"others"}
	}
	return strings.Join(roles, ", ") + "; " + strings.Join(withState, ", ") + " with `--read-state`"
}
