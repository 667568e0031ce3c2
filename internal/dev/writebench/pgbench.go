//go:build linux

package main

import (
	"context"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// A pgbenchRun is a load of PostgreSQL's own client, which takes little from the processors that it shares with the server.
type pgbenchRun struct {
	connections int
	// flags name the scripts. The script "-" is stdin.
	flags []string
	stdin string
}

// measure rounds the duration up to whole seconds.
func (p pgbenchRun) measure(ctx context.Context, o options, c *cluster, duration time.Duration) (figures result, err error) {
	seconds := int(math.Ceil(duration.Seconds()))
	args := append([]string{
		"--no-vacuum", "--protocol=prepared", "--jobs=2", "--client=" + strconv.Itoa(p.connections), "--time=" + strconv.Itoa(seconds),
	}, p.flags...)
	cmd := exec.CommandContext(ctx, filepath.Join(o.postgres, "pgbench"), append(args, postgresURL(c.addresses[0]))...)
	cmd.Stdin = strings.NewReader(p.stdin)
	output, err := cmd.CombinedOutput()
	if err == nil {
		_, rate, _ := strings.Cut(string(output), "\ntps = ")
		_, err = fmt.Sscan(rate, &figures.perSecond)
	}
	if err != nil {
		return figures, fmt.Errorf("pgbench: %w: %s", err, output)
	}
	return figures, nil
}
