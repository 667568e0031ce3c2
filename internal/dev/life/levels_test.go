package life

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
)

// This file checks the law "flat".

// A resource is something that a node must not leak.
type resource struct {
	name string
	// metric has its amount; empty for the size of the data directory.
	metric string
	unit   float64
	// slack is how far a node may be above the first level, in units.
	slack float64
	// noise is the growth that a soak always allows, in units.
	noise float64
}

const mebibyte = 1 << 20

var resources = []resource{
	// The budget gives sessions and unwritten rows 9 MiB each, and logs are cached.
	{"heap in MiB", "go_memstats_heap_alloc_bytes", mebibyte, 32, 1},
	{"goroutines", "go_goroutines", 1, 100, 5},
	{"descriptors", "process_open_fds", 1, 100, 5},
	// Stored replies stay for up to two hours. Logs, tables and their parity files are deleted late.
	{"disk in MiB", "", mebibyte, 256, 8},
}

// levels has the highest amount of each resource on any node, after each step.
type levels [][]float64

// checkLevels compares the nodes with their level after the first step.
func (l *life) checkLevels() error {
	highest := make([]float64, len(resources))
	var problems []error
	for _, node := range l.site.members {
		amounts, err := l.measure(node)
		if err != nil {
			return err
		}
		l.note("%s uses %.0f", node, amounts)
		for i, r := range resources {
			highest[i] = max(highest[i], amounts[i])
			if len(l.levels) > 0 && amounts[i] > l.levels[0][i]+r.slack {
				problems = append(problems, fmt.Errorf("%s: %s has %.0f, after %.0f at first", r.name, node, amounts[i], l.levels[0][i]))
			}
		}
	}
	if len(problems) == 0 {
		l.levels = append(l.levels, highest)
	}
	return errors.Join(problems...)
}

// measure returns a node's amount of each resource, after a garbage collection.
func (l *life) measure(node string) ([]float64, error) {
	for range 2 { // the second collection empties the pools
		if _, err := l.site.request(l.ctx, http.MethodGet, l.site.debugAddressOf(node), "/debug/pprof/heap?gc=1", nil, nil); err != nil {
			return nil, err
		}
	}
	metrics, err := l.site.request(l.ctx, http.MethodGet, l.site.addressOf(node), "/metrics", nil, nil)
	amounts := make([]float64, len(resources))
	for i := 0; i < len(resources) && err == nil; i++ {
		if resources[i].metric == "" {
			amounts[i] = sizeOf(l.site.dataOf(node))
		} else {
			amounts[i], err = valueOf(string(metrics), resources[i].metric)
		}
		amounts[i] /= resources[i].unit
	}
	return amounts, err
}

func valueOf(metrics, name string) (float64, error) {
	_, rest, _ := strings.Cut(metrics, "\n"+name+" ")
	value, _, _ := strings.Cut(rest, "\n")
	return strconv.ParseFloat(value, 64)
}

// sizeOf ignores files that disappear meanwhile.
func sizeOf(dir string) (bytes float64) {
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		if info, err := entry.Info(); err == nil {
			bytes += float64(info.Size())
		}
		return nil
	})
	return bytes
}

// report shows the highest amounts in each sixth of the life.
func (all levels) report() string {
	const parts = 6
	text := "the highest use of any node, in each sixth of the steps:\n"
	for i, r := range resources {
		var highest [parts]float64
		for step, amounts := range all {
			part := step * parts / len(all)
			highest[part] = max(highest[part], amounts[i])
		}
		text += fmt.Sprintf("  %-12s %4.0f\n", r.name, highest)
	}
	return text
}
