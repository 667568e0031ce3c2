package life

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/machine"
)

// guestModules are the drivers of a guest, in the order of their dependencies.
const guestModules = "virtio_ring virtio virtio_pci_legacy_dev virtio_pci_modern_dev virtio_pci virtio_blk " +
	"failover net_failover virtio_net libcrc32c xfs"

// guestInit is the start of a guest's first process.
const guestInit = `#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc none /proc; mount -t sysfs none /sys; mount -t devtmpfs none /dev
for module in ` + guestModules + `; do insmod /modules/$module.ko; done
ip link set lo up; ip link set eth0 up; ip addr add 10.0.2.15/24 dev eth0
`

// guestAgent runs each line from the second serial port as a command. It reports the boot, and then each exit code.
const guestAgent = `exec </dev/ttyS1 >/dev/ttyS1 2>&1
stty raw -echo
while printf '\n` + guestExitMark + `%s\n' $?; read -r line; do sh -ec "$line" </dev/null; done
`

const guestExitMark = "@exit "

// A guest is an emulated machine with one disk, which can boot many times. It reaches no other machine.
type guest struct {
	*platform
	kernel, initrd string
	// port is the node's port for clients. The guest's ports up to port+guestFilesPort have the same numbers on this machine's loopback.
	port  int
	boots int

	qemu   *exec.Cmd
	input  io.Writer
	output *bufio.Reader
}

// These are offsets from a guest's first port.
const (
	guestPeerPort  = 1
	guestFilesPort = 2
	// guestSparePort and the two after it are free for a node on this machine.
	guestSparePort = 3
)

// guestTool returns a file that the script platforms/tools installs. It skips the test if there is none.
func (p *platform) guestTool(pattern string) string {
	found, _ := filepath.Glob(filepath.Join(os.Getenv("PLATFORM_TOOLS"), pattern)) // the patterns are valid
	if os.Getenv("PLATFORM_TOOLS") == "" || len(found) == 0 {
		p.t.Skipf("not run: $PLATFORM_TOOLS/%s is missing", pattern)
	}
	return found[0]
}

// newGuest prepares a guest that has BusyBox and some programs in memory, and runs a script after its boot.
func (p *platform) newGuest(script string, programs ...string) *guest {
	g := &guest{platform: p, kernel: p.guestTool("tools/boot/vmlinuz-*"), initrd: p.path("initrd")}
	port, release, err := machine.ClaimPorts(p.ctx)
	p.must(err)
	p.t.Cleanup(release)
	p.t.Cleanup(g.cutPower)
	g.port = port
	p.address = g.loopback(0)

	root := p.path("initrd-files")
	for _, dir := range []string{"bin", "dev", "mnt", "modules", "proc", "sys", "tmp"} {
		p.must(os.MkdirAll(filepath.Join(root, dir), 0o755))
	}
	p.tool(slices.Concat([]string{"cp", "-t", root + "/bin", p.guestTool("tools/bin/busybox")}, programs)...)
	modules := p.guestTool("tools/lib/modules/" + strings.TrimPrefix(filepath.Base(g.kernel), "vmlinuz-"))
	for module := range strings.FieldsSeq(guestModules) {
		p.tool("find", modules, "-name", module+".ko", "-exec", "cp", "{}", root+"/modules", ";")
	}
	p.must(os.WriteFile(root+"/init", []byte(guestInit+script), 0o700))
	p.tool("sh", "-c", "cd initrd-files && find . | bin/busybox cpio -o -H newc >../initrd")
	return g
}

func (g *guest) loopback(offset int) string { return "127.0.0.1:" + strconv.Itoa(g.port+offset) }

// console returns the file with the messages of the current boot.
func (g *guest) console() string { return g.path(fmt.Sprint("console", g.boots)) }

// boot starts the guest with a disk, given as options of qemu's -drive, and waits for its agent.
func (g *guest) boot(disk string) {
	g.t.Helper()
	g.boots++
	network := "user,model=virtio-net-pci,restrict=on"
	for offset := range guestFilesPort + 1 {
		network += fmt.Sprintf(",hostfwd=tcp:%s-:%d", g.loopback(offset), g.port+offset)
	}
	qemu := exec.CommandContext(g.ctx, "qemu-system-x86_64", "-accel", "tcg", "-m", "1536", "-nodefaults", "-display", "none",
		"-no-reboot", "-serial", "file:"+g.console(), "-serial", "stdio", "-nic", network,
		// With "unsafe", a flush still empties qemu's caches. It only skips the sync of this machine's disk.
		"-drive", disk+",if=virtio,cache=unsafe",
		"-kernel", g.kernel, "-initrd", g.initrd,
		"-append", "console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests no_timer_check")
	qemu.Stderr = os.Stderr
	input, err := qemu.StdinPipe()
	g.must(err)
	output, err := qemu.StdoutPipe()
	g.must(err)
	g.must(qemu.Start())
	g.qemu, g.input = qemu, input
	g.output = bufio.NewReader(output)
	g.result("the boot")
}

// cutPower ends the guest at once, if it runs.
func (g *guest) cutPower() {
	if g.qemu != nil {
		_ = g.qemu.Process.Kill() // it may have ended
		_ = g.qemu.Wait()         // it reports the kill
		g.qemu = nil
	}
}

// shell runs a line of commands in the guest, which must all succeed, and returns their output.
func (g *guest) shell(format string, args ...any) string {
	g.t.Helper()
	line := fmt.Sprintf(format, args...)
	_, err := fmt.Fprintln(g.input, line)
	g.must(err)
	o := g.result(line)
	g.must(o.err())
	return o.stdout
}

// result reads the agent's next report.
func (g *guest) result(line string) outcome {
	g.t.Helper()
	defer g.limitWait()()
	var output strings.Builder
	for {
		text, err := g.output.ReadString('\n')
		if err != nil {
			g.t.Fatalf("the guest stopped or hung during %s; see %s:\n%s", line, g.console(), &output)
		}
		if rest, found := strings.CutPrefix(text, guestExitMark); found {
			code, err := strconv.Atoi(strings.TrimSpace(rest))
			g.must(err)
			return outcome{line: line, stdout: strings.TrimSpace(output.String()), code: code}
		}
		output.WriteString(text)
	}
}

// awaitShutdown waits until the guest has ended by itself.
func (g *guest) awaitShutdown() {
	g.t.Helper()
	defer g.limitWait()()
	_, err := io.Copy(io.Discard, g.output)
	g.must(err)
	err = g.qemu.Wait()
	g.qemu = nil
	g.must(err)
}

// limitWait kills a guest that hangs, unless the result is called in time.
func (g *guest) limitWait() (stop func() bool) {
	process := g.qemu.Process
	return time.AfterFunc(platformPatience, func() { _ = process.Kill() }).Stop // it may have ended
}

func (g *guest) logVersions() {
	qemu, _, _ := strings.Cut(g.tool("qemu-system-x86_64", "--version"), "\n")
	g.t.Logf("%s; %s", g.shell("uname -srv"), qemu)
}
