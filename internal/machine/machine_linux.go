package machine

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// fileSystems are the types that an operator may meet, by the numbers of statfs(2).
var fileSystems = map[uint32]string{
	0xef53: "ext4", 0x58465342: "xfs", 0x9123683e: "btrfs", 0x2fc12fc1: "zfs", 0xf2f52010: "f2fs",
	0x01021994: "tmpfs", 0x858458f6: "ramfs", 0x794c7630: "overlay", 0x6969: "nfs",
	0xff534d42: "cifs", 0xfe534d42: "smb2", 0x65735546: "fuse", 0x01021997: "9p", 0x00c36400: "ceph",
}

// FileSystemOf describes the file system of a directory.
func FileSystemOf(dir string) (FileSystem, error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return FileSystem{}, fmt.Errorf("%s: %w", dir, err)
	}
	name := fileSystems[uint32(s.Type)]
	if name == "" {
		name = fmt.Sprintf("%#x", uint32(s.Type))
	}
	block := uint64(s.Bsize)
	return FileSystem{Type: name, Free: s.Bavail * block, Size: s.Blocks * block}, nil
}

// Created returns when a file was created. Unlike the time of its last change, a copy never keeps it.
func Created(path string) (time.Time, error) {
	var s unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &s); err != nil {
		return time.Time{}, fmt.Errorf("%s: %w", path, err)
	}
	if s.Mask&unix.STATX_BTIME == 0 {
		return time.Time{}, ErrUnsupported
	}
	return time.Unix(s.Btime.Sec, int64(s.Btime.Nsec)), nil
}

// ClockSynced reports whether a time service keeps the system clock correct.
func ClockSynced() (bool, error) {
	const unsynced = 0x40 // STA_UNSYNC
	var t syscall.Timex
	if _, err := syscall.Adjtimex(&t); err != nil {
		return false, err
	}
	return t.Status&unsynced == 0, nil
}

// Listener returns the process that listens on a port. Without the rights to see it, the
// error matches fs.ErrPermission; without one, fs.ErrNotExist.
func Listener(port int) (Process, error) {
	sockets := map[string]bool{}
	for _, table := range []string{"tcp", "tcp6", "udp", "udp6"} {
		if err := listening("/proc/net/"+table, port, sockets); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return Process{}, err
		}
	}
	if len(sockets) == 0 {
		return Process{}, fs.ErrNotExist
	}
	files, err := filepath.Glob("/proc/[0-9]*/fd/*")
	if err != nil {
		return Process{}, err
	}
	for _, file := range files {
		if target, err := os.Readlink(file); err == nil && sockets[target] {
			id, err := strconv.Atoi(strings.Split(file, "/")[2])
			return Process{ID: id, Name: nameOf(id)}, err
		}
	}
	return Process{}, fs.ErrPermission
}

// listening adds the sockets of a table in /proc/net that listen on a port, in the form of
// links in /proc/PID/fd.
func listening(table string, port int, sockets map[string]bool) error {
	f, err := os.Open(table)
	if err != nil {
		return err
	}
	defer f.Close()
	const address, state, inode = 1, 3, 9
	for lines := bufio.NewScanner(f); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) <= inode || !strings.HasSuffix(fields[address], fmt.Sprintf(":%04X", port)) {
			continue
		}
		// 0A is a listening TCP socket, 07 an unconnected UDP socket.
		if fields[state] == "0A" || fields[state] == "07" {
			sockets["socket:["+fields[inode]+"]"] = true
		}
	}
	return nil
}

func nameOf(id int) string {
	name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", id))
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(name))
}

// LockHolder returns the process that has locked a file. Without one, the error matches
// fs.ErrNotExist.
func LockHolder(file string) (Process, error) {
	f, err := os.Open(file)
	if err != nil {
		return Process{}, err
	}
	defer f.Close()
	lock := syscall.Flock_t{Type: syscall.F_WRLCK}
	if err := syscall.FcntlFlock(f.Fd(), syscall.F_GETLK, &lock); err != nil {
		return Process{}, err
	}
	if lock.Type == syscall.F_UNLCK {
		return Process{}, fs.ErrNotExist
	}
	return Process{ID: int(lock.Pid), Name: nameOf(int(lock.Pid))}, nil
}
