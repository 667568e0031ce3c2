package life

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/released"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// packageAgentUnit runs the guest's agent under systemd.
const packageAgentUnit = `[Unit]
After=dbus.service
Wants=dbus.service
[Service]
WorkingDirectory=/packages
ExecStart=/bin/sh /packages/agent
`

// packagePause keeps the callers from starving the commands of the guest.
const packagePause = 200 * time.Millisecond

// A packageMachine is a guest with a minimal Debian system. The packages have the life test's application as their program.
type packageMachine struct {
	*guest
	writes int64
}

// TestPlatformPackage takes a node through the life of its packages, as the manual describes it.
func TestPlatformPackage(t *testing.T) {
	p := newPlatform(t, "qemu-system-x86_64", "mkfs.ext4", "make")
	system := p.guestTool("debian")
	m := &packageMachine{guest: p.newGuest("mount -t ext4 /dev/vda /mnt; exec switch_root /mnt /sbin/init\n")}
	m.useSecret()
	m.buildDisk(system)
	m.powerOn()
	m.logVersions()
	t.Log(m.shell("systemctl --version | head -n 1; rpm --version"))
	m.shell("test ! -e /bin/kill")

	m.step("install the release", func() { m.install("dpkg -i released/*.deb") })
	m.step("upgrade", func() { m.upgrade("dpkg -i current/*.deb") })
	m.step("restart", m.restart)
	m.step("reload", m.reload)
	m.step("reboot", m.reboot)
	m.step("kill", m.kill)
	m.step("remove", func() {
		m.remove("dpkg -r ringmaster")
		m.shell("grep ^cluster-secret-file /etc/ringmaster/node.yaml; dpkg -P ringmaster")
	})
	m.step("install again", func() { m.install("dpkg -i current/*.deb") })
	// Unlike the first upgrade, this one runs the current scripts for the old package too.
	m.step("upgrade again", func() { m.upgrade("dpkg -i current/*.deb") })
	m.step("purge", func() { m.remove("dpkg -P ringmaster") })

	// RPM's database knows nothing of what Debian has installed.
	m.step("install the RPM", func() { m.install("rpm -i --nodeps current/*.rpm") })
	m.step("upgrade the RPM", func() { m.upgrade("rpm --reinstall --nodeps current/*.rpm") })
	m.step("erase the RPM", func() {
		m.remove("rpm -e ringmaster")
		m.shell("grep ^cluster-secret-file /etc/ringmaster/node.yaml.rpmsave")
	})
	m.step("build an image", m.installWithoutSystemd)
	t.Logf("covered: %d acknowledged writes", m.writes)
}

func (m *packageMachine) step(name string, run func()) {
	m.t.Helper()
	m.t.Log(name)
	run()
}

// buildPackages runs 'make package' for a program, with the folder deploy of some source.
func (m *packageMachine) buildPackages(name, version, source, program string) {
	root, err := filepath.Abs(testkit.Root)
	m.must(err)
	dir := m.path(name)
	m.must(os.MkdirAll(dir+"/bin", 0o700))
	m.tool("cp", program, dir+"/bin/ringmaster")
	m.tool("ln", "-s", source+"/deploy", root+"/.ci", dir)
	m.tool("make", "-C", dir, "-f", root+"/Makefile", "package", "VERSION="+version)
	m.tool("sh", "-c", `mkdir "system/packages/$0" && mv "$0"/bin/*.deb "$0"/bin/*.rpm "system/packages/$0"`, name)
}

func (m *packageMachine) buildDisk(system string) {
	m.tool("cp", "-a", system, "system")
	m.must(os.Mkdir(m.path("system/packages"), 0o755))
	root, err := filepath.Abs(testkit.Root)
	m.must(err)
	// Only the order of the versions matters.
	m.buildPackages("released", "1.0.0", testkit.OpenRelease(m.t, released.Newest()).Dir(), m.buildReleased())
	m.buildPackages("current", "2.0.0", root, m.program)

	m.tool("cp", m.secretFile, "system/packages/secret")
	units := m.path("system/etc/systemd/system")
	m.must(os.Mkdir(units+"/ringmaster.service.d", 0o755))
	for file, text := range map[string]string{
		m.path("system/packages/agent"):             guestAgent,
		m.path("system/etc/hostname"):               "guest\n",
		m.path("system/etc/resolv.conf"):            "",
		units + "/agent.service":                    packageAgentUnit,
		units + "/ringmaster.service.d/memory.conf": "[Service]\nMemoryMax=700M\n",
	} {
		m.must(os.RemoveAll(file)) // it may be a link to a file of this machine
		m.must(os.WriteFile(file, []byte(text), 0o644))
	}
	m.must(os.Symlink("../agent.service", units+"/multi-user.target.wants/agent.service"))
	for _, unit := range []string{"getty.target", "serial-getty@ttyS0.service", "systemd-logind.service"} {
		m.must(os.Symlink("/dev/null", units+"/"+unit))
	}
	m.tool("mkfs.ext4", "-q", "-d", "system", "disk", "4G")
}

func (m *packageMachine) powerOn() { m.boot("file=" + m.path("disk") + ",format=raw") }

// install follows the manual. The node must then have all earlier writes.
func (m *packageMachine) install(command string) {
	m.shell("%s", command)
	m.wantState("inactive")
	m.shell("install -o ringmaster -m 0400 secret /etc/ringmaster/secret")
	settings := []string{
		"cluster-secret-file: /etc/ringmaster/secret", "expect: 1", "partitions: 4", "call-timeout: 1m", "advertise: 127.0.0.1",
		fmt.Sprint("listen: 0.0.0.0:", m.port), fmt.Sprint("peer-listen: 0.0.0.0:", m.port+guestPeerPort),
	}
	m.shell(`printf '%%s\n' '%s' >>/etc/ringmaster/node.yaml`, strings.Join(settings, "' '"))
	m.shell("systemctl enable --now ringmaster")
	m.awaitAndCheck()
}

func (m *packageMachine) awaitAndCheck() {
	m.t.Helper()
	m.shell("ringmaster probe ready --wait 5m --addr %s || { journalctl -u ringmaster -n 30; exit 1; }", m.address)
	m.check()
}

// underLoad runs an action between acknowledged writes, and returns the failures of calls.
func (m *packageMachine) underLoad(action func()) error {
	l := m.startLoad(loadSettings{callers: 4, pause: packagePause})
	l.awaitWrites(50)
	action()
	l.awaitWrites(50)
	failures := l.stop()
	m.writes += l.acknowledged.Load()
	m.awaitAndCheck()
	return failures
}

// undisturbed runs an action that must neither restart the node nor fail a call.
func (m *packageMachine) undisturbed(action func()) {
	before := m.property("InvocationID")
	m.must(m.underLoad(action))
	if m.property("InvocationID") != before {
		m.t.Fatal("the node has restarted")
	}
}

func (m *packageMachine) upgrade(command string) {
	m.undisturbed(func() {
		m.wantOutput("systemctl restart ringmaster", command)
		if strings.HasPrefix(command, "dpkg") {
			// This is how needrestart runs after unattended upgrades. It lists the services that it has skipped.
			m.wantOutput("deferred:\n systemctl restart ringmaster.service", "needrestart -l -r a")
		}
	})
	m.shell("systemctl is-enabled ringmaster")
	if m.property("NeedDaemonReload") != "no" {
		m.t.Fatal("systemd has not read the new unit")
	}
}

func (m *packageMachine) restart() {
	const runsInstalledProgram = "/proc/$(systemctl show -P MainPID ringmaster)/exe -ef /usr/bin/ringmaster"
	m.shell("test ! %s", runsInstalledProgram)
	_ = m.underLoad(func() { m.shell("systemctl restart ringmaster") }) // calls fail while the only node is down
	m.shell("test %s", runsInstalledProgram)
	m.awaitLog("budget=560MiB") // four fifths of MemoryMax
}

func (m *packageMachine) reload() {
	m.undisturbed(func() {
		m.shell("echo 'log-level: debug' >>/etc/ringmaster/node.yaml; systemctl reload ringmaster")
		m.awaitLog(`"configuration reloaded" changed=`)
		m.shell("sed -i /^log-level/d /etc/ringmaster/node.yaml; systemctl reload ringmaster")
	})
}

func (m *packageMachine) reboot() {
	_ = m.underLoad(func() { // calls fail while the only node is down
		_, err := fmt.Fprintln(m.input, "systemctl reboot")
		m.must(err)
		m.awaitShutdown()
		m.powerOn()
	})
	m.wantOutput("ringmaster.service: Deactivated successfully", "journalctl -b -1 -u ringmaster -o cat -n 10")
}

func (m *packageMachine) kill() {
	_ = m.underLoad(func() { // calls fail while the only node is down
		m.shell("systemctl kill -s KILL ringmaster; until [ $(systemctl show -P NRestarts ringmaster) = 1 ]; do sleep 1; done")
	})
}

// remove removes the package under load. The next installation checks the writes.
func (m *packageMachine) remove(command string) {
	process := m.property("MainPID")
	l := m.startLoad(loadSettings{callers: 4, pause: packagePause})
	l.awaitWrites(50)
	m.shell("%s", command)
	_ = l.stop() // calls fail without a node
	m.writes += l.acknowledged.Load()
	m.wantState("inactive")
	if state := m.property("LoadState"); state != "not-found" {
		m.t.Fatalf("the unit is still %s", state)
	}
	m.shell("test ! -e /proc/%s; test ! -L /etc/systemd/system/multi-user.target.wants/ringmaster.service", process)
	m.shell("test ! -e /usr/bin/ringmaster; test -d /var/lib/ringmaster/store; cmp secret /etc/ringmaster/secret")
}

// installWithoutSystemd hides the running systemd, as in a chroot or a container.
func (m *packageMachine) installWithoutSystemd() {
	m.shell("userdel ringmaster; unshare -m sh -ec 'mount -t tmpfs run /run; dpkg -i current/*.deb; id ringmaster; " +
		"systemctl enable ringmaster; dpkg -P ringmaster; test ! -L /etc/systemd/system/multi-user.target.wants/ringmaster.service'")
}

func (m *packageMachine) property(name string) string {
	m.t.Helper()
	return m.shell("systemctl show -P %s ringmaster", name)
}

func (m *packageMachine) wantState(want string) {
	m.t.Helper()
	if state := m.property("ActiveState"); state != want {
		m.t.Fatalf("the service is %s, want %s", state, want)
	}
}

func (m *packageMachine) wantOutput(want, command string) {
	m.t.Helper()
	if output := m.shell("%s", command); !strings.Contains(output, want) {
		m.t.Fatalf("the output of '%s' lacks %q:\n%s", command, want, output)
	}
}

// awaitLog waits until the running node has logged a text.
func (m *packageMachine) awaitLog(text string) {
	m.t.Helper()
	m.shell("until journalctl _SYSTEMD_INVOCATION_ID=%s | grep -qF '%s'; do sleep 1; done", m.property("InvocationID"), text)
}
