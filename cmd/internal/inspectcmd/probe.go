package inspectcmd

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// probeConfig holds the flags of probe.
type probeConfig struct {
	nodeapi.Remote
	wait time.Duration
}

var probePaths = map[string]string{"live": "/healthz", "ready": "/readyz", "serving": "/readyz?serving"}

const (
	probeTimeout  = 5 * time.Second
	probeInterval = 300 * time.Millisecond
)

// Probe returns the command 'probe'.
func Probe(env *cli.Env) *cobra.Command {
	p := probeConfig{Remote: nodeapi.Remote{Addrs: []string{cli.DefaultAddr}}}
	c := &cobra.Command{
		Use:   "probe live|ready|serving",
		Short: "Check that nodes are alive or ready",
		Long: `A liveness probe succeeds while the node's process works. A readiness probe
succeeds when the node can serve and has caught up, so that the next node may
be stopped. The probe 'serving' is for load balancers: it keeps succeeding
while other nodes are down, as long as some partitions work.

Probes need no credentials. Without them, a secure node doesn't say why a
probe has failed.

With --wait, the command returns as soon as the probe succeeds. With several
addresses, all nodes must succeed.`,
		Example: `  ringmaster probe ready
  systemctl restart ringmaster && ringmaster probe ready --wait 5m`,
		Args:      cli.Between(1, 1, "live, ready or serving"),
		ValidArgs: []string{"live", "ready", "serving"},
		RunE: func(c *cobra.Command, args []string) error {
			path := probePaths[args[0]]
			if path == "" {
				return exit.Errorf(exit.Usage, "unknown probe %q: use live, ready or serving", args[0])
			}
			if !c.Flags().Changed("addr") {
				p.useListenAddress(env.Getenv)
			}
			return runProbe(c.Context(), env, &p, args[0], path)
		},
	}
	c.Flags().Var(cli.AddressesFlag(&p.Addrs, nil), "addr", "node addresses; default: this machine, with the port of --listen")
	c.Flags().DurationVar(&p.Timeout, "timeout", probeTimeout, "time limit of one attempt")
	c.Flags().DurationVar(&p.wait, "wait", 0, "how long to repeat a failing probe")
	c.Flags().StringVar(&p.CertsDir, "certs-dir", "", "directory with a client's certificates, to learn why a probe fails")
	cli.SecretFlag(c, &p.SecretFile)
	c.Flags().StringVar(&p.TokenFile, "token-file", "", "file with an access token, to learn why a probe fails")
	return c
}

// useListenAddress selects the node whose environment the command shares, as in a container.
func (p *probeConfig) useListenAddress(getenv func(string) (string, bool)) {
	text, set := getenv(cli.Variable("listen"))
	var listen string
	if !set || cli.ListenFlag(&listen).Set(text) != nil {
		return
	}
	host, port, err := net.SplitHostPort(listen)
	if err != nil {
		return
	}
	if ownaddress.ListensOnAll(listen) {
		host = "localhost"
	}
	p.Addrs = []string{net.JoinHostPort(host, port)}
}

func runProbe(ctx context.Context, env *cli.Env, p *probeConfig, name, path string) error {
	began := time.Now()
	for {
		last := time.Since(began) >= p.wait
		err := nodeapi.Probe(ctx, p.Remote, path, last)
		if err == nil {
			fmt.Fprintln(env.Out, name)
			return nil
		}
		if last || sched.Sleep(ctx, probeInterval) != nil {
			return err
		}
	}
}
