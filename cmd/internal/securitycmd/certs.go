package securitycmd

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
)

// certsFlags adds the flags that the commands for certificates share.
func certsFlags(c *cobra.Command, d *certdir.Dir) {
	c.Flags().StringVar(&d.Path, "certs-dir", "certs", "directory with the certificates and the CA")
	c.Flags().IntVar(&d.Days, "days", int(certs.LeafLifetime.Hours()/24), "days until the new certificates expire")
}

// Certs returns the command 'certs'.
func Certs(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "certs",
		Short: "Create, show and renew certificates",
		Long: `Manages the certificates that secure a cluster. 'certs secret' prints a secret
with which each node issues its own certificate. To keep the certificate
authority (CA) off the nodes, 'certs init' creates a CA in the directory certs
instead. Certificates of another CA work, too: put ca.crt, node.crt and
node.key into that directory.

Running nodes use new files within seconds, without a restart.`,
		Example: "  ringmaster certs secret >secret\n  ringmaster certs init\n  ringmaster certs client alice --role viewer",
		Args:    cli.KnownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(certsSecretCommand(env), certsInitCommand(env), certsNodeCommand(env), certsClientCommand(env),
		certsShowCommand(env), certsRenewCommand(env))
	return c
}

func certsInitCommand(env *cli.Env) *cobra.Command {
	var d certdir.Dir
	var name string
	var hosts []string
	c := &cobra.Command{
		Use:   "init",
		Short: "Create a CA, the first certificates and a gossip key",
		Long: `Creates what a secure cluster needs: a CA, a certificate for the first node,
one for an administrator, and a gossip key. Existing files stay as they are.

The node's certificate is valid for the names and addresses of this machine.`,
		Example: "  ringmaster certs init\n  ringmaster certs init --name db1 --host db1.example",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			if !c.Flags().Changed("name") && d.HasNode() {
				name = ""
			}
			return certsInit(env, &d, name, hosts)
		},
	}
	certsFlags(c, &d)
	c.Flags().StringVar(&name, "name", "n1", "name of the first node")
	cli.TakesName(c.Flags(), "name")
	c.Flags().StringSliceVar(&hosts, "host", nil, "another name or address of this machine; comma-separated or repeated")
	return c
}

func certsInit(env *cli.Env, d *certdir.Dir, name string, hosts []string) error {
	created, err := d.Init(name, hosts)
	if err != nil {
		return err
	}
	p := env.Page()
	if len(created) == 0 {
		p.Linef("%s already has all files; nothing was changed.", d.Path)
		p.Linef("For another node: ringmaster certs node NAME ADDRESS")
		p.Linef("For new certificates: ringmaster certs renew")
	} else {
		p.Linef("Created in %s: %s", d.Path, strings.Join(created, ", "))
		p.Linef("Keep %s secret: it can admit anyone to the cluster.", certs.CAKeyFile)
	}
	listen, reach := listenFlag(hosts, certdir.MachineHosts())
	p.Linef("\nStart the first node:\n")
	p.Linef("  ringmaster node --certs-dir %s --data-dir ringmaster-data%s", term.Quote(d.Path), listen)
	p.Linef("\nThen, in another terminal:\n")
	p.Linef("  ringmaster status --certs-dir %s%s", term.Quote(d.Path), reach)
	return env.Write(p)
}

// listenFlag returns the flags with which a node listens on the first of hosts, and those to
// reach it from this machine. Without hosts, the node listens on all addresses.
func listenFlag(hosts, local []string) (listen, reach string) {
	if len(hosts) == 0 {
		if !slices.ContainsFunc(local, func(host string) bool { return net.ParseIP(host) != nil }) {
			return "", "" // a machine without a network
		}
		return " --listen :7420", ""
	}
	host := ownaddress.Host(hosts[0])
	if ip := net.ParseIP(host); ip != nil && (ip.IsLoopback() || slices.Contains(local, ip.String())) {
		address := net.JoinHostPort(host, "7420")
		return " --listen " + address, " --addr " + address
	}
	return " --listen :7420 --advertise " + term.Quote(host), ""
}

func certsNodeCommand(env *cli.Env) *cobra.Command {
	var d certdir.Dir
	c := &cobra.Command{
		Use:   "node NAME ADDRESS...",
		Short: "Create a certificate for another node",
		Long: `Creates a directory for another node, with its certificate, the CA's
certificate and the gossip key. ADDRESS is a host name or IP of the node's
machine. Clients and nodes reject addresses that the certificate does not
have.`,
		Example: "  ringmaster certs node n2 10.0.0.6\n  ringmaster certs node n2 db2.example 10.0.0.6 --days 90",
		Args:    cli.Between(2, 100, "a node name and its addresses"),
		RunE:    func(c *cobra.Command, args []string) error { return certsNode(c.Context(), env, &d, args[0], args[1:]) },
	}
	certsFlags(c, &d)
	return c
}

func certsNode(ctx context.Context, env *cli.Env, d *certdir.Dir, name string, hosts []string) error {
	dir, err := d.AddNode(name, hosts)
	if err != nil {
		return err
	}
	host := ownaddress.Host(hosts[0])
	var from []netip.Addr // a name is not looked up: the new machine may not exist yet
	if ip, err := netip.ParseAddr(host); err == nil {
		from = append(from, ip)
	}
	join := d.GossipAddress(ownaddress.ReadNetwork(ctx), from)
	p := env.Page()
	if ip := net.ParseIP(host); ip != nil && ip.IsLoopback() {
		port := 7420 + 10*d.AddedNodes()
		at := func(offset int) string { return net.JoinHostPort(host, strconv.Itoa(port+offset)) }
		p.Linef("Created %s with the files for %s, a node on this machine. Start it:\n", dir, name)
		p.Linef("  ringmaster node --certs-dir %s --data-dir %s --listen %s --peer-listen %s --gossip-listen %s --join %s",
			term.Quote(dir), "ringmaster-data-"+name, at(0), at(1), at(2), join)
	} else {
		p.Linef("Created %s with the files for %s. Copy the directory to its machine:\n", dir, name)
		p.Linef("  scp -r %s %s:certs", term.Quote(dir), host)
		p.Linef("\nStart the node there:\n")
		p.Linef("  ringmaster node --certs-dir certs --data-dir ringmaster-data --listen :7420 --advertise %s --join %s",
			host, join)
	}
	p.Linef("\n--join is the gossip address of a running node, here of the first one.")
	return env.Write(p)
}

func certsClientCommand(env *cli.Env) *cobra.Command {
	var d certdir.Dir
	var roles []string
	var secretFile string
	c := &cobra.Command{
		Use:   "client NAME",
		Short: "Create a certificate for a client",
		Long: `Creates a directory with a client's certificate and the CA's, for --certs-dir.
The certificate is signed by the CA in --certs-dir. If that directory has no
CA, the command uses the CA in the cluster secret; to renew a certificate from
that CA, run the same command again.`,
		Example: "  ringmaster certs client alice --role viewer\n  ringmaster certs client shop --role caller",
		Args:    cli.Between(1, 1, "one client name"),
		RunE:    func(_ *cobra.Command, args []string) error { return certsClient(env, &d, args[0], roles, secretFile) },
	}
	certsFlags(c, &d)
	cli.SecretFlag(c, &secretFile)
	c.Flags().StringSliceVar(&roles, "role", nil, strings.Join(clientRoles, ", "))
	cli.OfferValues(c.Flags(), "role", clientRoles)
	return c
}

// clientRoles are the roles that a certificate can have.
var clientRoles = []string{"viewer", "caller", "operator", "admin"}

func certsClient(env *cli.Env, d *certdir.Dir, name string, roles []string, secretFile string) error {
	if len(roles) == 0 {
		return exit.Errorf(exit.Usage, "--role is missing; use one of %s", strings.Join(clientRoles, ", "))
	}
	for _, role := range roles {
		if !slices.Contains(clientRoles, role) {
			return exit.Errorf(exit.Usage, "--role %s is unknown; use one of %s", role, strings.Join(clientRoles, ", "))
		}
	}
	dir, err := d.AddClient(name, roles, secretFile)
	if err != nil {
		return err
	}
	p := env.Page()
	p.Linef("Created %s with a certificate for %s, role %s. Use it with:\n", dir, name, strings.Join(roles, ", "))
	command := "status"
	if slices.Equal(roles, []string{"caller"}) {
		command = "kinds" // callers may not read the status
	}
	p.Linef("  ringmaster %s --certs-dir %s", command, term.Quote(dir))
	return env.Write(p)
}
