package actorcmd

import (
	"context"

	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
)

// warnOfRetiredStores names the data that nodes have set aside, which no erasure reaches. It returns the exception that a
// report about "the files of all nodes" then needs.
func (ec *erasureCommand) warnOfRetiredStores(ctx context.Context, nodes *nodeapi.Client) (exception string) {
	_, views, err := nodes.NodeViews(ctx)
	if err != nil {
		ec.env.Say("warning: cannot ask the nodes for data that they have set aside: %v", err)
	}
	for _, node := range (&nodeapi.Snapshot{Views: views}).ByName() {
		for _, path := range node.RetiredStores {
			ec.env.Say("warning: erasures don't reach the data that %s has set aside; delete %s once you don't need it", node.Name, path)
			exception = ", except data that was set aside"
		}
	}
	return exception
}
