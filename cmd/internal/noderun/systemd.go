package noderun

import (
	"context"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/ringmaster/ringmaster/cluster"
)

// This file reports the state of a node to systemd: when it is ready, reloads and stops,
// and that its engine still works.

// systemdService is a node that runs as a service of Type=notify. The methods of a nil Service do
// nothing.
type systemdService struct {
	logger *slog.Logger
	// watchdog is the time after which systemd restarts a silent process; 0: never.
	watchdog time.Duration
	running  sync.WaitGroup
	cancel   context.CancelFunc
}

const (
	// checkInterval is the time between two checks of the node's state.
	checkInterval = time.Second
	// startWait limits how long a start waits until the node has caught up.
	// 'systemctl restart' can then restart one node after another. Without the limit, a
	// script that starts all nodes in turn would wait forever for the first one.
	startWait = 30 * time.Second
)

// newSystemdService returns nil unless systemd started this process and wants notifications.
func newSystemdService(logger *slog.Logger) *systemdService {
	s := &systemdService{logger: logger, cancel: func() {}}
	if sent, err := daemon.SdNotify(false, "STATUS=loading data"); err != nil {
		logger.Warn("cannot notify systemd", "error", err)
		return nil
	} else if !sent {
		return nil
	}
	limit, err := daemon.SdWatchdogEnabled(false)
	if err != nil {
		logger.Warn("cannot read the watchdog interval from systemd", "error", err)
	}
	s.watchdog = limit
	return s
}

func (s *systemdService) notify(lines ...string) {
	if s == nil {
		return
	}
	if _, err := daemon.SdNotify(false, strings.Join(lines, "\n")); err != nil {
		s.logger.Warn("cannot notify systemd", "error", err)
	}
}

// Watch reports the state of a node until the next call, or until [systemdService.Stopping].
func (s *systemdService) Watch(n *cluster.Node) {
	if s == nil {
		return
	}
	s.end()
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.running.Go(func() { s.run(ctx, n) })
}

func (s *systemdService) end() {
	s.cancel()
	s.running.Wait()
}

func (s *systemdService) run(ctx context.Context, n *cluster.Node) {
	interval := checkInterval
	if s.watchdog > 0 {
		interval = min(interval, s.watchdog/3)
	}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	began := time.Now()
	announced, last := false, ""
	for {
		reasons, err := n.Unready(ctx)
		if ctx.Err() != nil {
			return
		}
		status, lines := "ready", []string{}
		if len(reasons) > 0 {
			status = "not ready: " + strings.Join(reasons, "; ")
		}
		if err != nil {
			status = err.Error()
		} else if s.watchdog > 0 {
			lines = append(lines, daemon.SdNotifyWatchdog) // the engine works
		}
		// A node without a cluster waits for nodes that may not have been installed yet.
		if !announced && err == nil && (len(reasons) == 0 || !n.Clustered() || time.Since(began) > startWait) {
			announced = true
			lines = append(lines, daemon.SdNotifyReady)
		}
		if status != last {
			last = status
			lines = append(lines, "STATUS="+status)
		}
		if len(lines) > 0 {
			s.notify(lines...)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// Reloading reports the start of a reload. The returned function reports its end.
func (s *systemdService) Reloading() (done func()) {
	s.notify(daemon.SdNotifyReloading, strings.TrimSpace(daemon.SdNotifyMonotonicUsec()))
	return func() { s.notify(daemon.SdNotifyReady) }
}

// Stopping reports the start of a shutdown, and asks systemd to allow it this much time, even
// if TimeoutStopSec is shorter.
func (s *systemdService) Stopping(limit time.Duration) {
	if s == nil {
		return
	}
	s.end()
	s.notify(daemon.SdNotifyStopping, "STATUS=transferring masterships and finishing tasks",
		"EXTEND_TIMEOUT_USEC="+strconv.FormatInt(limit.Microseconds(), 10))
}
