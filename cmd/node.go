package cmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
	"github.com/ringmaster/ringmaster/cmd/internal/operatecmd"
)

func (a *app) nodeCommand() *cobra.Command {
	var n noderun.Settings
	a.node = &n
	c := &cobra.Command{
		Use:   "node",
		Short: "Run one node of a cluster",
		Long: `Runs one node. A new cluster forms when --expect nodes have found each other;
restart a node with the same flags. --join takes the addresses of any nodes,
including this one and nodes that are not running yet.

With the secret from 'ringmaster certs secret', every machine runs the same
command: the node finds its address, and issues its own certificate.

SIGTERM and Ctrl-C transfer the node's masterships to other nodes, wait for
its running tasks, then exit with code 0. A second signal exits immediately.
SIGHUP reloads configuration that can change at run time, and logs what
changed. The commands below manage the nodes of a running cluster.`,
		Example: `  ringmaster node --port 7420
  ringmaster node --port 7430 --join 127.0.0.1:7422
  ringmaster node --cluster-secret-file secret --data-dir data --expect 3 \
    --join nodes.example:7422
  ringmaster node drain n2 --wait`,
		Args: cli.KnownCommand,
		RunE: func(c *cobra.Command, _ []string) error {
			a.warnOfVariables(c)
			cli.WarnOfZeros(&a.Terminal, c.Flags())
			n.Given = c.Flags().Changed
			if a.configFile != "" {
				started := cli.SettingValues(c.Flags())
				n.OnReload("configuration file", func(context.Context, *cluster.Node) (string, error) {
					return a.reloadSettings(&n, started)
				})
			}
			a.completeNode(&n)
			return noderun.Run(c.Context(), &a.Terminal, &n)
		},
	}
	n.AddNodeFlags(c)
	c.AddCommand(operatecmd.Members(a.Env)...)
	return c
}

// completeNode adds the settings that come from the program instead of flags. The standard variables of OpenTelemetry
// apply where no flag is set.
func (a *app) completeNode(n *noderun.Settings) {
	n.Behaviors, n.Version, n.TraceFromEnvironment = a.Behaviors, version, true
	// In a Config, a share of 0 means that none is set.
	if sampler, _ := a.Getenv("OTEL_TRACES_SAMPLER"); sampler != "" && a.sources["trace-sample"] == "" {
		n.TraceSample = 0
	} else if n.TraceSample == 0 {
		n.TraceSample = -1
	}
}

// reloadSettings reads the configuration file again and compares it with the values that the
// node started with. The log level changes immediately; other settings need a restart.
func (a *app) reloadSettings(n *noderun.Settings, started map[string]string) (changed string, err error) {
	i, err := a.inspect(a.args)
	if err != nil {
		return "", err
	}
	var restart []string
	for name, value := range cli.SettingValues(i.command.Flags()) {
		if value != started[name] && name != "log-level" {
			restart = append(restart, name)
		}
	}
	if len(restart) > 0 {
		slices.Sort(restart)
		n.Logger.Warn("changed settings need a restart of the node", "settings", strings.Join(restart, ","))
	}
	level := i.node.Log.Level
	if level == n.Log.Level {
		return "", nil
	}
	if err := n.Log.SetLevel(level); err != nil {
		return "", err
	}
	return "the log level is " + level, nil
}
