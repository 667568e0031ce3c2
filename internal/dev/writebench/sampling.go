//go:build linux

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
)

// sampledRingmaster has a rehearsal beside its nodes, on the same cores.
var sampledRingmaster = &system{name: "Ringmaster", start: startSampled, check: checkSampled}

const rehearsalName = "rehearsal"

func startSampled(ctx context.Context, o options, c *cluster) error {
	if err := startRingmaster(ctx, o, c); err != nil {
		return err
	}
	return c.spawn(rehearsalName, o.program, "rehearse", "--live", "--duration", "24h", "--addr", c.addresses[0])
}

// checkSampled fails unless the rehearsal has compared turns, and has kept up with all nodes.
func checkSampled(ctx context.Context, c *cluster) error {
	rehearsal := c.processes[len(c.processes)-1]
	if err := rehearsal.cmd.Process.Signal(os.Interrupt); err != nil {
		return err
	}
	select {
	case <-rehearsal.ended:
	case <-ctx.Done():
	}
	report, err := os.ReadFile(filepath.Join(c.dir, rehearsalName+".log"))
	has := func(text string) bool { return bytes.Contains(report, []byte(text)) }
	if err == nil && (!has("compared with") || has("dropped") || has("not sampled")) {
		return fmt.Errorf("the rehearsal lacks turns:\n%s", report)
	}
	return err
}
