package noderun

import (
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestShutdownAsksSystemdForTime(t *testing.T) {
	t.Chdir(t.TempDir()) // the path of a socket must be short
	t.Setenv("NOTIFY_SOCKET", "notify")
	systemd, err := net.ListenPacket("unixgram", "notify")
	if err != nil {
		t.Fatal(err)
	}
	defer systemd.Close()
	newSystemdService(slog.New(slog.DiscardHandler)).Stopping(90 * time.Second)
	for _, want := range []string{"STATUS=loading data", "EXTEND_TIMEOUT_USEC=90000000"} {
		got := make([]byte, 1024)
		n, _, err := systemd.ReadFrom(got)
		if err != nil || !slices.Contains(strings.Split(string(got[:n]), "\n"), want) {
			t.Errorf("got %q, %v; want the line %q", got[:n], err, want)
		}
	}
}
