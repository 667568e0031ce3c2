package machine

import (
	"net"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"testing"
)

func TestPortBlocksAreExclusive(t *testing.T) {
	const blocks = 24
	given := make(chan int, blocks)
	var claiming sync.WaitGroup
	for range blocks {
		claiming.Go(func() {
			first, release, err := ClaimPorts(t.Context())
			if err != nil {
				t.Error(err)
				return
			}
			t.Cleanup(release)
			given <- first
		})
	}
	claiming.Wait()
	close(given)
	var got []int
	for first := range given {
		got = append(got, first)
	}
	slices.Sort(got)
	for i := range max(len(got)-1, 0) {
		if got[i]+step > got[i+1] {
			t.Errorf("the blocks from %d and from %d overlap", got[i], got[i+1])
		}
	}
}

func TestPortWithAListenerIsNotFree(t *testing.T) {
	l, err := listenAt(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if portIsFree(t.Context(), l.Addr().(*net.TCPAddr).Port) {
		t.Errorf("%s counts as free", l.Addr())
	}
}

func TestClaimedPortsAreFreeWhileProcessesStart(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere, a new process can keep a probed port busy")
	}
	var starting sync.WaitGroup
	t.Cleanup(starting.Wait)
	starting.Go(func() {
		for t.Context().Err() == nil {
			exec.Command("true").Run()
		}
	})
	for range 20 {
		first, release, err := ClaimPorts(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(release)
		for port := first + PortsPerBlock - 1; port >= first; port-- {
			l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
			if err != nil {
				t.Fatal(err)
			}
			l.Close()
		}
	}
}
