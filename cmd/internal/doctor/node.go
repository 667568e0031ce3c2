package doctor

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// nodeChecks need the settings of the node on this machine.
var nodeChecks = []check{
	{"settings", (*doctor).checkSettings},
	{"client port", func(d *doctor, ctx context.Context) Finding {
		return d.checkPort(ctx, "--listen", d.Ports.Listen, false)
	}},
	{"peer port", func(d *doctor, ctx context.Context) Finding {
		return d.checkPort(ctx, "--peer-listen", d.Ports.PeerListen, false)
	}},
	{"gossip port", func(d *doctor, ctx context.Context) Finding {
		return d.checkPort(ctx, "--gossip-listen", d.Ports.GossipListen, true)
	}},
	{"data directory", (*doctor).checkDirectory},
	{"file system", (*doctor).checkFileSystem},
	{"disk space", (*doctor).checkSpace},
	{"disk speed", (*doctor).checkSpeed},
	{"certificates", func(d *doctor, _ context.Context) Finding { return d.withPublicCertificate(d.checkCertificates()) }},
	{"secret files", (*doctor).checkSecretFiles},
	{"access tokens", (*doctor).checkTokens},
	{"advertise", (*doctor).checkAdvertised},
	{"join", (*doctor).checkJoin},
}

// checkSettings checks the settings as a start of the node does.
func (d *doctor) checkSettings(context.Context) Finding {
	n := *d.Node
	err := n.Complete(d.Log)
	if err == nil {
		_, err = n.WithDefaults()
	}
	if err != nil {
		return failure("correct the setting; 'ringmaster config show' lists the sources", "%s", noderun.WithoutFieldNames(err.Error()))
	}
	return passed("valid")
}

// checkPort checks whether the node can listen on an address, or does so already.
func (d *doctor) checkPort(ctx context.Context, flag, address string, udp bool) Finding {
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", address)
	if err == nil {
		l.Close()
		if udp {
			var packets net.PacketConn
			packets, err = lc.ListenPacket(ctx, "udp", address)
			if err == nil {
				err = packets.Close()
			}
		}
	}
	switch {
	case err == nil:
		return passed("%s is free", address)
	case !machine.Is(err, syscall.EADDRINUSE):
		return failure("choose an address of this machine with "+flag, "%s: %v", address, nodeapi.NetCause(err))
	}
	_, portText, _ := net.SplitHostPort(address)
	port, _ := strconv.Atoi(portText)
	process, err := machine.Listener(port)
	if err != nil {
		return d.usedPort(address, flag, "a process that this user cannot see")
	}
	if holder, err := machine.LockHolder(d.lockFile()); err == nil && holder.ID == process.ID {
		return passed("%s is used by the running node (process %d)", address, process.ID)
	}
	return d.usedPort(address, flag, fmt.Sprintf("%s (process %d)", process.Name, process.ID))
}

// usedPort is the finding for a port of another process. If a node answers at --listen, it may
// be the node itself.
func (d *doctor) usedPort(address, flag, by string) Finding {
	if d.First != nil && d.Node.Name != "" && d.First.Name == d.Node.Name {
		return passed("%s is used by the running node %s", address, d.First.Name)
	}
	return failure("stop that process, or choose another address with "+flag, "%s is used by %s", address, by)
}

func (d *doctor) checkDirectory(context.Context) Finding {
	dir := d.Node.Dir
	if dir == "" {
		return skipped("the node stores nothing on disk")
	}
	exists, err := machine.Existing(dir)
	if err != nil {
		return failure("use a directory that this user can read and write", "%v", err)
	}
	info, err := os.Stat(exists)
	if err != nil {
		return failure("use a directory that this user can read and write", "%v", err)
	}
	if !info.IsDir() {
		return failure("choose another --data-dir", "%s is not a directory", exists)
	}
	if _, err := machine.SyncTime(exists, 1); errors.Is(err, fs.ErrPermission) {
		return failure("run this check as the node's user, or make that user the owner of "+exists, "this user cannot write to %s", exists)
	} else if err != nil {
		return failure("check the disk", "%v", err)
	}
	if absolute, err := filepath.Abs(dir); err == nil && absolute != exists {
		return passed("%s does not exist yet and can be created", dir)
	}
	if holder, err := machine.LockHolder(d.lockFile()); err == nil {
		return passed("%s is used by %s (process %d)", dir, holder.Name, holder.ID)
	}
	if runtime.GOOS != "windows" && info.Mode().Perm()&0o007 != 0 {
		return warning("chmod 700 "+term.Quote(dir), "every user of this machine can read %s", dir)
	}
	return passed("%s is writable", dir)
}

// lockFile is the file that a running node has locked.
func (d *doctor) lockFile() string { return filepath.Join(d.Node.Dir, "store", "LOCK") }

// disk returns the file system of the data directory.
func (d *doctor) disk() (machine.FileSystem, error) {
	if d.Node.Dir == "" {
		return machine.FileSystem{}, errors.New("the node stores nothing on disk")
	}
	exists, err := machine.Existing(d.Node.Dir)
	if err != nil {
		return machine.FileSystem{}, err
	}
	return machine.FileSystemOf(exists)
}

func (d *doctor) checkFileSystem(context.Context) Finding {
	disk, err := d.disk()
	if err != nil {
		return skipped("%v", err)
	}
	switch disk.Type {
	case "tmpfs", "ramfs":
		return warning("use a directory on a disk", "%s is in memory (%s): a reboot deletes the data", d.Node.Dir, disk.Type)
	case "overlay":
		return warning("mount a volume for the data",
			"%s belongs to the container's own file system: the data is deleted with the container", d.Node.Dir)
	case "nfs", "cifs", "smb2", "fuse", "9p":
		return warning("use a local disk or a block device",
			"%s is on %s; writes depend on that server, and some do not survive its failure", d.Node.Dir, disk.Type)
	}
	return passed("%s", disk.Type)
}

func (d *doctor) checkSpace(context.Context) Finding {
	disk, err := d.disk()
	if err != nil {
		return skipped("%v", err)
	}
	text := fmt.Sprintf("%s of %s are free", term.Size(disk.Free), term.Size(disk.Size))
	switch {
	case disk.Free < spaceMin:
		return failure("free space or use a larger disk; a node takes no more data when its disk is nearly full", "%s", text)
	case disk.Free < disk.Size/10:
		return warning("free space or use a larger disk; a node takes no more data when its disk is nearly full", "%s", text)
	}
	return passed("%s", text)
}

func (d *doctor) checkSpeed(context.Context) Finding {
	if d.Node.Dir == "" {
		return skipped("the node stores nothing on disk")
	}
	dir, err := machine.Existing(d.Node.Dir)
	if err != nil {
		return skipped("%v", err)
	}
	median, err := machine.SyncTime(dir, syncRecords)
	if err != nil {
		return skipped("%v", err)
	}
	return syncFinding("", median, "median of "+strconv.Itoa(syncRecords))
}

// syncFinding assesses the time of an fsync.
func syncFinding(prefix string, took time.Duration, how string) Finding {
	text := fmt.Sprintf("%sfsync takes %.1f ms (%s)", prefix, float64(took.Microseconds())/1000, how)
	const fix = "use a local SSD, and keep other programs with many writes off the disk"
	switch {
	case took >= syncTooSlow:
		return failure(fix, "%s", text)
	case took >= syncSlow:
		return warning(fix, "%s", text)
	}
	return passed("%s", text)
}

// checkCertificates reads the node's certificate. The settings check reports files that are
// missing or do not match.
func (d *doctor) checkCertificates() Finding {
	if d.Node.CertsDir == "" {
		return skipped("the node has no --certs-dir")
	}
	c, err := certs.Load(d.Node.CertsDir, certs.NodeOwner)
	if err != nil {
		return failure("see 'ringmaster certs --help'", "%v", err)
	}
	leaf, err := x509.ParseCertificate(c.Certificates[0].Certificate[0])
	if err != nil {
		return failure("create a new certificate", "%v", err)
	}
	findings := []Finding{expiryFinding("the node's certificate", leaf)}
	if apitypes.ServerOnly(leaf) {
		findings = append(findings, warning("", "the node's certificate %s", apitypes.ServerOnlyAdvice))
	}
	if d.Node.SecretWarning != "" {
		findings = append(findings, warning("give all machines the current cluster secret", "%s", d.Node.SecretWarning))
	}
	if d.Node.Name != "" && leaf.VerifyHostname(d.Node.Name) != nil && leaf.Subject.CommonName != d.Node.Name {
		findings = append(findings,
			failure("create a certificate for the node's name", "the certificate is not valid for the node's name %s", d.Node.Name))
	}
	if d.Node.Advertise != "" && leaf.VerifyHostname(d.Node.Advertise) != nil {
		findings = append(findings, warning("create a certificate that includes the address",
			"the certificate is not valid for --advertise %s: clients reject it", d.Node.Advertise))
	}
	return worst(findings)
}

// withPublicCertificate returns the finding about the certificate for browsers, if that is worse than the one about the node's own.
func (d *doctor) withPublicCertificate(own Finding) Finding {
	source, err := d.Node.ReadPublicCertificate()
	switch {
	case err != nil:
		return failure("correct the files; a running node keeps the previous certificate", "%v", err)
	case source == nil:
		return own
	}
	return worst([]Finding{own, expiryFinding("the public certificate", source.Config().Certificates[0].Leaf)})
}

func expiryFinding(what string, cert *x509.Certificate) Finding {
	left := time.Until(cert.NotAfter)
	day := cert.NotAfter.Format(time.DateOnly)
	switch {
	case left < 0:
		return failure("renew it", "%s expired on %s", what, day)
	case time.Until(cert.NotBefore) > 0:
		return failure("correct this machine's clock, or create a new certificate",
			"%s is valid only from %s", what, cert.NotBefore.Format(time.RFC3339))
	case time.Now().After(certs.WarningTime(cert)):
		return warning("renew it", "%s expires in %s, on %s", what, apitypes.FormatDuration(left), day)
	}
	return passed("%s is valid until %s", what, day)
}

// checkSecretFiles checks that only the owner can read keys.
func (d *doctor) checkSecretFiles(context.Context) Finding {
	if runtime.GOOS == "windows" {
		return skipped("not checked on Windows")
	}
	var files []string
	for _, pattern := range []string{"*.key", "tls.key"} {
		found, err := filepath.Glob(filepath.Join(d.Node.CertsDir, pattern))
		if err == nil && d.Node.CertsDir != "" {
			files = append(files, found...)
		}
	}
	for _, file := range []string{d.Node.KeyFile, d.Node.SecretFile, cmp.Or(d.Node.PublicKeyFile, d.Node.PublicCertFile)} {
		if file != "" {
			files = append(files, file)
		}
	}
	if d.Node.Key != "" && d.ConfigFile != "" {
		files = append(files, d.ConfigFile)
	}
	if len(files) == 0 {
		return skipped("the node has no key files")
	}
	var findings []Finding
	for _, file := range files {
		info, err := os.Stat(file)
		if err != nil {
			findings = append(findings, failure("correct the path or the permissions", "%v", err))
		} else if info.Mode().Perm()&0o007 != 0 {
			findings = append(findings, warning("chmod 600 "+term.Quote(file), "every user of this machine can read %s", file))
		}
	}
	return worstOr(findings, passed("other users cannot read %s", term.Quantity(len(files), "file")))
}

// checkAccessFile reads the node's access file, and passes it to a check.
func (d *doctor) checkAccessFile(check func(*access.File) Finding) Finding {
	name := d.Node.AccessFile
	if name == "" && d.Node.CertsDir != "" {
		name = filepath.Join(d.Node.CertsDir, certdir.AccessFile)
	}
	f, err := access.ReadFile(name)
	if name == "" || (d.Node.AccessFile == "" && errors.Is(err, fs.ErrNotExist)) {
		return skipped("the node has no access file")
	}
	if err != nil {
		return failure("correct the file; a running node keeps the previous rules", "%v", err)
	}
	return check(f)
}

func (d *doctor) checkTokens(context.Context) Finding { return d.checkAccessFile(expiringTokens) }

// expiringTokens checks the only entries of an access file that expire.
func expiringTokens(f *access.File) Finding {
	var findings []Finding
	for _, t := range f.Tokens {
		switch left := time.Until(t.Expires.Time); {
		case t.Expires.IsZero(), t.Revoked:
		case left < 0:
			findings = append(findings, warning("create a new token, or remove it from the file",
				"token %s expired on %s", t.Name, t.Expires.Format(time.DateOnly)))
		case left < tokenExpirySoon:
			findings = append(findings, warning("create a new token", "token %s expires in %s", t.Name, apitypes.FormatDuration(left)))
		}
	}
	return worstOr(findings,
		passed("%s, none expires within %s", term.Quantity(len(f.Tokens), "token"), apitypes.FormatDuration(tokenExpirySoon)))
}

// checkAdvertised checks the address at which others reach the node.
func (d *doctor) checkAdvertised(ctx context.Context) Finding {
	host := d.Node.Advertise
	if host == "" {
		return skipped("the node has no --advertise and uses the address that it listens on, or chooses one")
	}
	addresses, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		return failure("correct --advertise, or add the name to DNS", "%s does not resolve here: %v", host, err)
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return skipped("%v", err)
	}
	for _, a := range addresses {
		for _, o := range own {
			if n, ok := o.(*net.IPNet); ok && n.IP.Equal(a.IP) {
				return passed("%s is an address of this machine", host)
			}
		}
	}
	return warning("check that the address leads to this machine",
		"%s is not an address of this machine; that works only behind a proxy or NAT", host)
}

// checkJoin connects to the --join addresses.
func (d *doctor) checkJoin(ctx context.Context) Finding {
	if len(d.Node.Join) == 0 {
		return skipped("the node has no --join")
	}
	results := dialAll(ctx, d.Node.Join)
	var closed []Finding
	for _, address := range d.Node.Join {
		if err := results[address]; err != nil {
			closed = append(closed,
				warning("start the other nodes; if they run, open their gossip port (TCP and UDP) in firewalls", "%s: %v", address, err))
		}
	}
	return worstOr(closed, passed("%s accept connections", strings.Join(d.Node.Join, ", ")))
}
