package cmd

import (
	"cmp"
	"fmt"
	"net"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/doctor"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
)

func (a *app) doctorCommand() *cobra.Command {
	var r nodeapi.Remote
	var out cli.Output
	c := &cobra.Command{
		Use:   "doctor [node FLAGS]",
		Short: "Check this machine and the cluster for problems",
		Long: `Checks the cluster at --addr and this machine, and prints a fix for each
problem. It changes nothing and connects only to the given addresses and to
those that members advertise.

To also check the settings, ports, disk and certificates of the node on this
machine, add the node's --config file, or its whole command line after
'doctor'. Exits with 8 if a check fails.`,
		Example: `  ringmaster doctor
  ringmaster doctor --config node.yaml
  ringmaster doctor node --data-dir /var/lib/ringmaster --join 10.0.0.5:7422`,
		RunE: func(c *cobra.Command, args []string) error {
			if err := out.Check(); err != nil {
				return err
			}
			cfg := a.doctorSettings(r, args)
			v := doctor.Examine(c.Context(), cfg, nodeapi.TakeSnapshot(c.Context(), cfg.Remote))
			names := func() (names []string) {
				for _, f := range v.Checks {
					if f.Result == doctor.Failure || f.Result == doctor.Warning {
						names = append(names, f.Check)
					}
				}
				return names
			}
			if err := a.Print(&out, v, func(p *term.Page) { doctorText(p, v) }, names); err != nil || v.Failures == 0 {
				return err
			}
			return exit.Errorf(exit.Check, "%s failed", term.Quantity(v.Failures, "check"))
		},
		ValidArgs: []string{"node"},
	}
	cli.RemoteFlags(c, &r, cli.ViewTimeout, "time limit for each answer of a node")
	out.AddFlags(c)
	c.Flags().SetInterspersed(false)
	return c
}

// doctorSettings reads the settings of the node on this machine, if a command line or a
// configuration has them.
func (a *app) doctorSettings(r nodeapi.Remote, args []string) doctor.Config {
	d := doctor.Config{Remote: r, AddrGiven: a.sources["addr"] != "", ConfigFile: a.configFile, Log: a.Err, Behaviors: a.Behaviors}
	i, err := a.inspect(args)
	if err != nil {
		if len(args) > 0 || a.configFile != "" {
			d.SettingsErr = err
		}
		return d
	}
	if i.command.Name() != "node" {
		d.SettingsErr = fmt.Errorf("'%s' has no settings of a node; use 'node' and its flags", strings.Join(args, " "))
		return d
	}
	n := i.node
	if len(args) == 0 && n.Dir == "" && !n.InMemory {
		return d
	}
	n.Given = i.command.Flags().Changed
	d.SettingsErr = n.Preview()
	if d.SettingsErr != nil {
		return d
	}
	cfg := n.Config
	cfg.Insecure = true // a check reports insecure addresses
	d.Ports, err = cfg.WithDefaults()
	if err != nil {
		d.SettingsErr = err
		return d
	}
	a.completeNode(n)
	d.Node = n
	if !d.AddrGiven {
		d.Remote.Addrs = []string{reachable(n.Listen)}
	}
	if d.Remote.CertsDir == "" {
		d.Remote.CertsDir = n.CertsDir
	}
	d.Remote.SecretFile = cmp.Or(d.Remote.SecretFile, n.SecretFile)
	return d
}

// reachable is an address at which this machine reaches a listener.
func reachable(listen string) string {
	if _, port, err := net.SplitHostPort(listen); err == nil && ownaddress.ListensOnAll(listen) {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return listen
}

var checkColors = map[string]term.Color{doctor.OK: term.Green, doctor.Warning: term.Yellow, doctor.Failure: term.Red}

func doctorText(p *term.Page, v *doctor.Report) {
	widest := 0
	for _, f := range v.Checks {
		widest = max(widest, len(f.Check))
	}
	var reasons []string
	left := map[string][]string{}
	count := 0
	for _, f := range v.Checks {
		if f.Result == doctor.Skipped {
			if left[f.Detail] == nil {
				reasons = append(reasons, f.Detail)
			}
			left[f.Detail] = append(left[f.Detail], f.Check)
			count++
			continue
		}
		word := p.Paint(checkColors[f.Result], fmt.Sprintf("%-7s", f.Result))
		indent := strings.Repeat(" ", len(doctor.Failure)+widest+4)
		p.Wrapped(fmt.Sprintf("%s  %-*s  ", word, widest, f.Check), indent, f.Detail)
		if f.Fix != "" {
			p.Wrapped(indent+"fix: ", indent+"     ", f.Fix)
		}
	}
	for _, reason := range reasons {
		p.Wrapped("skipped  ", "         ", strings.Join(left[reason], ", ")+": "+reason)
	}
	p.Linef("%s, %s, %d ok, %d skipped", term.Quantity(v.Failures, "failure"), term.Quantity(v.Warnings, "warning"),
		len(v.Checks)-v.Failures-v.Warnings-count, count)
}
