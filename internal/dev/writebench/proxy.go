//go:build linux

package main

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// startProxy forwards the connections to one address to another one. delay returns the time by which the bytes of a connection
// are late in each direction, given the port of its dialer.
func startProxy(from, to string, delay func(port int) time.Duration) (stop func(), err error) {
	listener, err := net.Listen("tcp", from)
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			in, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				late := delay(in.RemoteAddr().(*net.TCPAddr).Port)
				out, err := net.Dial("tcp", to) //nolint:noctx // a dial on loopback ends at once
				if err != nil {
					in.Close()
					return
				}
				go copyLate(in, out, late)
				copyLate(out, in, late)
			}()
		}
	}()
	return func() { listener.Close() }, nil
}

// copyLate copies a stream with a delay that does not limit its rate. It closes both connections at its end.
func copyLate(to, from net.Conn, delay time.Duration) {
	type piece struct {
		data []byte
		due  time.Time
	}
	pieces := make(chan piece, 4096)
	go func() {
		defer close(pieces)
		for buffer := make([]byte, 64<<10); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			pieces <- piece{bytes.Clone(buffer[:n]), time.Now().Add(delay)}
		}
	}()
	for p := range pieces {
		time.Sleep(time.Until(p.due))
		if _, err := to.Write(p.data); err != nil {
			from.Close() // which ends the pieces
		}
	}
	to.Close()
	from.Close()
}

// socketAt returns the name of the TCP socket with a local port, as the links in /proc/PID/fd have it.
func socketAt(port int) string {
	table, _ := os.ReadFile("/proc/net/tcp") // without it, all dialers count as callers
	const local, inode = 1, 9
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); len(f) > inode && strings.HasSuffix(f[local], fmt.Sprintf(":%04X", port)) && f[inode] != "0" {
			return "socket:[" + f[inode] + "]"
		}
	}
	return ""
}

func hasSocket(pid int, socket string) bool {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
	for _, file := range files {
		if target, err := os.Readlink(file); err == nil && target == socket {
			return true
		}
	}
	return false
}
