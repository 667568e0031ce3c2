//go:build linux

package main

import (
	"context"
	"fmt"
	"math"
	"os"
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

// addScript adds a script with its share of the transactions.
func (p *pgbenchRun) addScript(c *cluster, name, text string, percent int) error {
	file := filepath.Join(c.dir, name+".sql")
	p.flags = append(p.flags, fmt.Sprintf("--file=%s@%d", file, percent))
	return os.WriteFile(file, []byte(text), 0o600)
}

// measureWarm measures after the warm-up.
func (p *pgbenchRun) measureWarm(ctx context.Context, o options, c *cluster) (result, error) {
	if o.warmup > 0 {
		if _, err := p.measure(ctx, o, c, o.warmup); err != nil {
			return result{}, err
		}
	}
	return p.measure(ctx, o, c, o.duration)
}

// measure rounds the duration up to whole seconds.
func (p *pgbenchRun) measure(ctx context.Context, o options, c *cluster, duration time.Duration) (figures result, err error) {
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
