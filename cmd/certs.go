package cmd

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/certs"
)

// gossipKeyName is the file with the gossip keys in a certificate directory.
const gossipKeyName = "gossip.key"

// certsConfig holds the flags that the commands for certificates share.
type certsConfig struct {
	dir  string
	days int
}

func (k *certsConfig) flags(c *cobra.Command) {
	c.Flags().StringVar(&k.dir, "certs-dir", "certs", "directory with the certificates and the CA")
	c.Flags().IntVar(&k.days, "days", int(certs.LeafLifetime.Hours()/24), "days until the new certificates expire")
}

func (k *certsConfig) lifetime() (time.Duration, error) {
	if k.days < 1 || k.days > 3650 {
		return 0, exitf(ExitUsage, "--days is %d; it must be between 1 and 3650", k.days)
	}
	return time.Duration(k.days) * 24 * time.Hour, nil
}

// authority opens the CA of the directory.
func (k *certsConfig) authority() (*certs.Authority, error) {
	authority, err := certs.Open(k.dir)
	switch {
	case errors.Is(err, fs.ErrNotExist) && exists(filepath.Join(k.dir, certs.CAFile)):
		return nil, exitf(ExitUsage, "%s has %s but not %s, so it cannot issue certificates; run this command where the key is, or get the certificates from the CA that issued the others",
			k.dir, certs.CAFile, certs.CAKeyFile)
	case errors.Is(err, fs.ErrNotExist):
		return nil, exitf(ExitUsage, "%s has no CA; create one with 'ringmaster certs init', or choose its directory with --certs-dir", k.dir)
	case err != nil:
		return nil, exitf(ExitUsage, "--certs-dir: %w", err)
	}
	return authority, nil
}

func exists(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}

func (a *app) certsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "certs",
		Short: "Create, show and renew certificates",
		Long: `Manages the certificates that secure a cluster. 'certs init' creates a
certificate authority (CA) in the directory certs. Certificates of another CA
work, too: put ca.crt, node.crt and node.key into the directory.

Running nodes use new files within seconds, without a restart.`,
		Example: "  ringmaster certs init\n  ringmaster certs client alice --role viewer\n  ringmaster certs show",
		Args:    knownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(a.certsInitCommand(), a.certsNodeCommand(), a.certsClientCommand(), a.certsShowCommand(), a.certsRenewCommand())
	return c
}

func (a *app) certsInitCommand() *cobra.Command {
	var k certsConfig
	var name string
	var hosts []string
	c := &cobra.Command{
		Use:   "init",
		Short: "Create a CA, the first certificates and a gossip key",
		Long: `Creates what a secure cluster needs: a CA, a certificate for the first node,
one for an administrator, and a gossip key. Existing files stay as they are.

The node's certificate is valid for the names and addresses of this machine.`,
		Example: "  ringmaster certs init\n  ringmaster certs init --name db1 --host db1.example",
		Args:    between(0, 0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			if !c.Flags().Changed("name") && exists(filepath.Join(k.dir, "node.crt")) {
				name = ""
			}
			return a.certsInit(&k, name, hosts)
		},
	}
	k.flags(c)
	c.Flags().StringVar(&name, "name", "n1", "name of the first node")
	c.Flags().StringSliceVar(&hosts, "host", nil, "another name or address of this machine; comma-separated or repeated")
	return c
}

// certsInit creates the files that are missing. An empty name accepts the existing node
// certificate.
func (a *app) certsInit(k *certsConfig, name string, hosts []string) error {
	lifetime, err := k.lifetime()
	if err != nil {
		return err
	}
	before := fileNames(k.dir)
	if !exists(filepath.Join(k.dir, certs.CAFile)) && !exists(filepath.Join(k.dir, certs.CAKeyFile)) {
		if _, err := certs.Create(k.dir, certs.Options{}); err != nil {
			return err
		}
		// Only with a new CA: clients of an old one may have certificates without roles.
		if err := access.Create(filepath.Join(k.dir, accessFileName)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	authority, err := k.authority()
	if err != nil {
		return err
	}
	local := machineHosts()
	if err := ensurePair(k.dir, certs.NodeOwner, func() (*certs.Pair, error) {
		return authority.Node(name, slices.Concat(hosts, local), lifetime)
	}); err != nil {
		return err
	}
	if err := ensurePair(k.dir, certs.ClientOwner, func() (*certs.Pair, error) {
		return authority.Client("admin", []string{"admin"}, lifetime)
	}); err != nil {
		return err
	}
	if err := checkNode(k.dir, name, hosts); err != nil {
		return err
	}
	if err := ensureGossipKey(k.dir); err != nil {
		return err
	}
	created := slices.DeleteFunc(fileNames(k.dir), func(file string) bool { return slices.Contains(before, file) })
	p := &page{app: a}
	if len(created) == 0 {
		p.linef("%s has all files already; nothing was changed.", k.dir)
		p.linef("For another node: ringmaster certs node NAME ADDRESS")
		p.linef("For new certificates: ringmaster certs renew")
	} else {
		p.linef("Created in %s: %s", k.dir, strings.Join(created, ", "))
		p.linef("Keep %s secret: it can admit anyone to the cluster.", certs.CAKeyFile)
	}
	listen, reach := listenFlag(hosts, local)
	p.linef("\nStart the first node:\n")
	p.linef("  ringmaster node --certs-dir %s --data-dir ringmaster-data%s", quoted(k.dir), listen)
	p.linef("\nThen, in another terminal:\n")
	p.linef("  ringmaster status --certs-dir %s%s", quoted(k.dir), reach)
	_, err = a.streams.Out.Write(p.buf.Bytes())
	return err
}

// fileNames lists the files in a directory, without hidden ones.
func fileNames(dir string) []string {
	entries, _ := os.ReadDir(dir) // a directory that does not exist has none
	var names []string
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			names = append(names, e.Name())
		}
	}
	return names
}

// ensurePair creates an owner's certificate and key if neither exists.
func ensurePair(dir, owner string, create func() (*certs.Pair, error)) error {
	if exists(filepath.Join(dir, owner+".crt")) || exists(filepath.Join(dir, owner+".key")) {
		if _, err := certs.Load(dir, owner); err != nil {
			return exitf(ExitUsage, "%w; to create a new pair, delete %s.crt and %s.key in %s first", err, owner, owner, dir)
		}
		return nil
	}
	pair, err := create()
	if err != nil {
		return &exitError{ExitUsage, err}
	}
	return pair.Write(dir, owner)
}

// checkNode checks that the node certificate is valid for what the command line names.
func checkNode(dir, name string, hosts []string) error {
	config, err := certs.Load(dir, certs.NodeOwner)
	if err != nil {
		return err
	}
	leaf := config.Certificates[0].Leaf
	for _, host := range append([]string{name}, hosts...) {
		if host != "" && leaf.VerifyHostname(host) != nil {
			return exitf(ExitUsage, "%s has a certificate for %s already, which is not valid for %s; for another node, run 'ringmaster certs node NAME ADDRESS'; "+
				"to replace this one, delete node.crt and node.key first", dir, leaf.Subject.CommonName, host)
		}
	}
	return nil
}

func ensureGossipKey(dir string) error {
	file := filepath.Join(dir, gossipKeyName)
	if exists(file) {
		return nil
	}
	key := make([]byte, 32)
	rand.Read(key) // never fails
	return certs.WriteFile(file, []byte(base64.StdEncoding.EncodeToString(key)+"\n"))
}

// machineHosts returns this machine's name and its addresses that others can reach.
func machineHosts() []string {
	var hosts []string
	addresses, _ := net.InterfaceAddrs() // without them, the loopback addresses remain
	for _, address := range addresses {
		if n, ok := address.(*net.IPNet); ok && n.IP.IsGlobalUnicast() {
			hosts = append(hosts, n.IP.String())
		}
	}
	name, err := os.Hostname()
	if err == nil && name != "" && strings.IndexFunc(name, func(r rune) bool { return !isHostRune(r) }) < 0 {
		hosts = append(hosts, name)
	}
	return hosts
}

func isHostRune(r rune) bool {
	return r == '-' || r == '.' || r == '_' || '0' <= r && r <= '9' || 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z'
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
	if ip := net.ParseIP(hosts[0]); ip != nil && (ip.IsLoopback() || slices.Contains(local, ip.String())) {
		address := net.JoinHostPort(hosts[0], "7420")
		return " --listen " + address, " --addr " + address
	}
	return " --listen :7420 --advertise " + quoted(hosts[0]), ""
}

func (a *app) certsNodeCommand() *cobra.Command {
	var k certsConfig
	c := &cobra.Command{
		Use:   "node NAME ADDRESS...",
		Short: "Create a certificate for another node",
		Long: `Creates a directory for another node, with its certificate, the CA's
certificate and the gossip key. ADDRESS is a host name or IP of the node's
machine. Clients and nodes reject addresses that the certificate does not
have.`,
		Example: "  ringmaster certs node n2 10.0.0.6\n  ringmaster certs node n2 db2.example 10.0.0.6 --days 90",
		Args:    between(2, 100, "a node name and its addresses"),
		RunE:    func(_ *cobra.Command, args []string) error { return a.certsNode(&k, args[0], args[1:]) },
	}
	k.flags(c)
	return c
}

func (a *app) certsNode(k *certsConfig, name string, hosts []string) error {
	authority, lifetime, err := k.issuer()
	if err != nil {
		return err
	}
	pair, err := authority.Node(name, hosts, lifetime)
	if err != nil {
		return &exitError{ExitUsage, err}
	}
	if err := k.checkNotRevoked(name); err != nil {
		return err
	}
	dir := filepath.Join(k.dir, "nodes", name)
	if err := writeOwner(dir, certs.NodeOwner, authority, pair); err != nil {
		return err
	}
	// Without the access file, the node would accept every client.
	for _, name := range []string{gossipKeyName, accessFileName} {
		text, err := os.ReadFile(filepath.Join(k.dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = certs.WriteFile(filepath.Join(dir, name), text)
		}
		if err != nil {
			return err
		}
	}
	p := &page{app: a}
	if ip := net.ParseIP(hosts[0]); ip != nil && ip.IsLoopback() {
		port := 7420 + 10*len(fileNames(filepath.Dir(dir)))
		at := func(offset int) string { return net.JoinHostPort(hosts[0], strconv.Itoa(port+offset)) }
		p.linef("Created %s with the files for %s, a node on this machine. Start it:\n", dir, name)
		p.linef("  ringmaster node --certs-dir %s --data-dir %s --listen %s --peer-listen %s --gossip-listen %s --join %s",
			quoted(dir), "ringmaster-data-"+name, at(0), at(1), at(2), k.gossipAddress(true))
	} else {
		p.linef("Created %s with the files for %s. Copy the directory to its machine:\n", dir, name)
		p.linef("  scp -r %s %s:certs", quoted(dir), hosts[0])
		p.linef("\nStart the node there:\n")
		p.linef("  ringmaster node --certs-dir certs --data-dir ringmaster-data --listen :7420 --advertise %s --join %s", hosts[0], k.gossipAddress(false))
	}
	p.linef("\n--join is the gossip address of a running node, here of the first one.")
	_, err = a.streams.Out.Write(p.buf.Bytes())
	return err
}

// checkNotRevoked refuses a name whose certificates no node would accept.
func (k *certsConfig) checkNotRevoked(name string) error {
	file := filepath.Join(k.dir, accessFileName)
	if f, err := access.ReadFile(file); err == nil && slices.ContainsFunc(f.Certificates, func(c access.CertificateRule) bool { return c.Revoked && c.Name == name }) {
		return exitf(ExitUsage, "the name %s is revoked; choose another one, or remove its entry from %s and increase the revision", name, file)
	}
	return nil
}

// issuer returns the CA and the lifetime of new certificates.
func (k *certsConfig) issuer() (*certs.Authority, time.Duration, error) {
	lifetime, err := k.lifetime()
	if err != nil {
		return nil, 0, err
	}
	authority, err := k.authority()
	return authority, lifetime, err
}

// writeOwner writes a new directory for a node or client.
func writeOwner(dir, owner string, authority *certs.Authority, pair *certs.Pair) error {
	if exists(filepath.Join(dir, owner+".crt")) {
		return exitf(ExitUsage, "%s exists; to replace its certificate, run 'ringmaster certs renew', or delete the directory first", dir)
	}
	if err := certs.WriteFile(filepath.Join(dir, certs.CAFile), authority.Roots()); err != nil {
		return err
	}
	return pair.Write(dir, owner)
}

// gossipAddress is where the directory's own node takes gossip, if it uses the default port.
func (k *certsConfig) gossipAddress(local bool) string {
	host := "127.0.0.1"
	if config, err := certs.Load(k.dir, certs.NodeOwner); err == nil && !local {
		for _, ip := range config.Certificates[0].Leaf.IPAddresses {
			if !ip.IsLoopback() {
				host = ip.String()
				break
			}
		}
	}
	return net.JoinHostPort(host, "7422")
}

func (a *app) certsClientCommand() *cobra.Command {
	var k certsConfig
	var roles []string
	c := &cobra.Command{
		Use:     "client NAME",
		Short:   "Create a certificate for a client",
		Long:    "Creates a directory with a client's certificate and the CA's, for --certs-dir.",
		Example: "  ringmaster certs client alice --role viewer\n  ringmaster certs client shop --role caller",
		Args:    between(1, 1, "one client name"),
		RunE:    func(_ *cobra.Command, args []string) error { return a.certsClient(&k, args[0], roles) },
	}
	k.flags(c)
	c.Flags().StringSliceVar(&roles, "role", nil, strings.Join(clientRoles, ", "))
	_ = c.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(clientRoles, cobra.ShellCompDirectiveNoFileComp))
	return c
}

// clientRoles are the roles that a certificate can have.
var clientRoles = []string{"viewer", "caller", "operator", "admin"}

func (a *app) certsClient(k *certsConfig, name string, roles []string) error {
	if len(roles) == 0 {
		return exitf(ExitUsage, "--role is missing; use one of %s", strings.Join(clientRoles, ", "))
	}
	for _, role := range roles {
		if !slices.Contains(clientRoles, role) {
			return exitf(ExitUsage, "--role %s is unknown; use one of %s", role, strings.Join(clientRoles, ", "))
		}
	}
	authority, lifetime, err := k.issuer()
	if err != nil {
		return err
	}
	if name != filepath.Base(name) || strings.HasPrefix(name, ".") {
		return exitf(ExitUsage, "%q cannot be the name of a directory", name)
	}
	if err := k.checkNotRevoked(name); err != nil {
		return err
	}
	pair, err := authority.Client(name, roles, lifetime)
	if err != nil {
		return &exitError{ExitUsage, err}
	}
	dir := filepath.Join(k.dir, "clients", name)
	if err := writeOwner(dir, certs.ClientOwner, authority, pair); err != nil {
		return err
	}
	p := &page{app: a}
	p.linef("Created %s with a certificate for %s, role %s. Use it with:\n", dir, name, strings.Join(roles, ", "))
	command := "status"
	if slices.Equal(roles, []string{"caller"}) {
		command = "kinds" // callers may not read the status
	}
	p.linef("  ringmaster %s --certs-dir %s", command, quoted(dir))
	_, err = a.streams.Out.Write(p.buf.Bytes())
	return err
}
