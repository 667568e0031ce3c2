package machine

import (
	"net"
	"os"
	"syscall"
	"testing"
	"testing/fstest"
	"time"
)

func TestThreadsOfControlGroups(t *testing.T) {
	for group, file := range map[string]string{"0::/a/b": "a/pids.max", "3:pids:/a": "pids/a/pids.max"} {
		root := fstest.MapFS{
			"proc/self/cgroup": {Data: []byte(group)}, "sys/fs/cgroup/" + file: {Data: []byte("300\n")},
			"sys/fs/cgroup/a/b/pids.max": {Data: []byte("max\n")},
		}
		if got := groupThreadsMax(root); got != 300 {
			t.Errorf("%s: got %d, want 300", group, got)
		}
	}
}

func TestDialsLeaveTheReserve(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	server, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	defer server.Close()
	var limit syscall.Rlimit
	must(syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	must(syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 64, Max: limit.Max}))
	defer syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)
	var last net.Conn
	for {
		conn, err := (&net.Dialer{Control: KeepReserve}).Dial("tcp", server.Addr().String())
		if OutOfDescriptors(err) {
			break
		}
		must(err)
		defer conn.Close()
		last = conn
	}
	for range 16 {
		file, err := os.Open(os.DevNull)
		must(err)
		defer file.Close()
	}
	time.AfterFunc(DescriptorPause, func() { last.Close() })
	conn, err := DialOutsideReserve(time.Minute)(t.Context(), "tcp", server.Addr().String())
	must(err)
	conn.Close()
}
