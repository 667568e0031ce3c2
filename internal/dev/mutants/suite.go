package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A test is a test function or a subtest, which runs in a process of its own.
type test struct {
	binary, dir, name string
	cpu, wall         time.Duration
	reaches           map[int]bool
	// kills counts the killed mutants by function.
	kills map[string]int
}

// A suite has the tests that pass without a mutant.
type suite struct {
	dir    string
	budget time.Duration
	out    io.Writer
	tests  []*test
}

// splitAbove is the CPU time above which the subtests of a test run separately.
const splitAbove = 300 * time.Millisecond

var passedSubtest = regexp.MustCompile(`(?m)^    --- PASS: (\S+)`)

// load builds the tests of the packages, and surveys those that match the pattern.
func (s *suite) load(ctx context.Context, overlay string, packages []string, pattern string) error {
	list := []string{"list", "-f", "{{if or .TestGoFiles .XTestGoFiles}}{{.Dir}}{{end}}"}
	dirs, err := output(ctx, ".", "go", append(list, packages...)...)
	if err != nil {
		return err
	}
	for i, dir := range strings.FieldsFunc(dirs, func(r rune) bool { return r == '\n' }) {
		binary := filepath.Join(s.dir, strconv.Itoa(i)+".test")
		if _, err := output(ctx, ".", "go", "test", "-c", "-vet=off", "-overlay", overlay, "-o", binary, dir); err != nil {
			return err
		}
		names, err := output(ctx, dir, binary, "-test.list", pattern)
		if err != nil {
			return err
		}
		for name := range strings.FieldsSeq(names) {
			if err := s.survey(ctx, &test{binary: binary, dir: dir, name: name}); err != nil {
				return err
			}
		}
	}
	return nil
}

// survey runs a test without a mutant, and records its cost and the mutants that it reaches.
func (s *suite) survey(ctx context.Context, t *test) error {
	log := filepath.Join(s.dir, "reached")
	if err := os.WriteFile(log, nil, 0o600); err != nil {
		return err
	}
	// A test may exceed the budget although each of its subtests fits.
	c := t.command(ctx, s.budget+4*time.Second, 5*time.Minute, "MUTANTS_REACHED="+log)
	start := time.Now()
	out, err := c.Output()
	if err != nil {
		fmt.Fprintf(s.out, "without %s, which fails or takes too long: %v\n", t.name, err)
		return ctx.Err()
	}
	t.wall = time.Since(start)
	t.cpu = c.ProcessState.UserTime() + c.ProcessState.SystemTime()
	reached, err := os.ReadFile(log)
	if err != nil || len(reached) == 0 {
		return err
	}
	if subtests := passedSubtest.FindAllSubmatch(out, -1); t.cpu > splitAbove && len(subtests) > 1 && !strings.Contains(t.name, "/") {
		for _, match := range subtests {
			if err := s.survey(ctx, &test{binary: t.binary, dir: t.dir, name: string(match[1])}); err != nil {
				return err
			}
		}
		return nil
	}
	t.kills = map[string]int{}
	t.reaches = map[int]bool{}
	for field := range strings.FieldsSeq(string(reached)) {
		id, _ := strconv.Atoi(field) // the switches write only numbers
		t.reaches[id] = true
	}
	s.tests = append(s.tests, t)
	return nil
}

// try runs the tests that reach a mutant until one fails, or the budget is spent.
func (s *suite) try(ctx context.Context, m mutant) (killer *test, passed, reaching int) {
	tests := slices.DeleteFunc(slices.Clone(s.tests), func(t *test) bool { return !t.reaches[m.id] })
	// A test that killed the mutant's neighbors is likely to kill it too.
	function := m.file + m.function
	rank := func(t *test) time.Duration {
		return t.cpu / time.Duration(1+min(t.kills[m.file], 3)+10*t.kills[function])
	}
	slices.SortStableFunc(tests, func(a, b *test) int { return cmp.Compare(rank(a), rank(b)) })
	left := s.budget
	for _, t := range tests {
		if t.cpu > left {
			continue
		}
		left -= t.cpu
		if t.command(ctx, 4*t.cpu, 5*time.Second+10*t.wall, "MUTANT="+strconv.Itoa(m.id)).Run() != nil {
			t.kills[m.file]++
			t.kills[function]++
			return t, passed, len(tests)
		}
		passed++
	}
	return nil, passed, len(tests)
}

// command limits the CPU time too, because a mutant may fill the memory long before the timeout.
func (t *test) command(ctx context.Context, cpu, wall time.Duration, variable string) *exec.Cmd {
	script := fmt.Sprintf(`ulimit -t %d && exec "$0" "$@"`, cpu/time.Second+1)
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.name), "/", "$/^") + "$"
	c := exec.CommandContext(ctx, "sh", "-c", script, t.binary,
		"-test.v", "-test.failfast", "-test.timeout", wall.String(), "-test.run", pattern)
	c.Dir = t.dir
	// Property tests must neither shrink their failures nor save them.
	c.Env = append(c.Environ(), variable, "GOGC=400", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=0s")
	return c
}

func output(ctx context.Context, dir, program string, args ...string) (string, error) {
	c := exec.CommandContext(ctx, program, args...)
	c.Dir = dir
	c.Stderr = os.Stderr
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w", c, err)
	}
	return string(out), nil
}
