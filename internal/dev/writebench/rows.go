//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A client is one way to write to one system.
type client struct {
	name, label string
	system      *system
	// write runs the callers until they have no more writes, or a write fails.
	write func(ctx context.Context, addresses []string, callers []*caller) error
	// base is the client that this one is compared with.
	base *client
	// counts is set if the writes add to a number instead of storing a value.
	counts bool
}

var (
	etcdPut        = &client{name: "etcd", label: "etcd", system: etcd, write: writeEtcd}
	restateCounter = &client{name: "restate", label: "Restate", system: restate, write: addOverHTTP("/Counter/%d/Add"), counts: true}
	goClient       = &client{name: "go", label: "Go", system: ringmaster, write: writeGo, base: etcdPut}

	// clients are those that a row can name.
	clients = byName(
		etcdPut, goClient,
		&client{name: "call", label: "Go, a goroutine per caller", system: ringmaster, write: writeGoBlocking, base: etcdPut},
		&client{name: "grpc", label: "stock gRPC", system: ringmaster, write: writeGRPC, base: etcdPut},
		&client{name: "typed", label: "stock gRPC, typed service", system: ringmaster, write: writeTyped, base: etcdPut},
		&client{name: "stream", label: "gRPC stream of calls", system: ringmaster, write: writeStreams(false), base: goClient},
		&client{name: "routed", label: "gRPC stream of calls, sent to the masters", system: ringmaster, write: writeStreams(true), base: goClient},
		&client{name: "batch", label: "HTTP batches in JSON", system: ringmaster, write: writeBatches, base: goClient},
		&client{
			name: "counter", label: "HTTP/1.1", system: ringmaster, write: addOverHTTP("/v1/actors/counter/%d/Add"),
			base: restateCounter, counts: true,
		},
	)
)

func byName(all ...*client) map[string]*client {
	named := map[string]*client{}
	for _, c := range all {
		named[c.name] = c
	}
	return named
}

// A job is the load of one run.
type job struct {
	client              *client
	valueBytes, callers int
}

func (j job) String() string { return fmt.Sprintf("%s/%d/%d", j.client.name, j.valueBytes, j.callers) }

// A row compares a job with the same load from another client. Without a comparison, base is zero.
type row struct{ job, base job }

const valueBytesMax = 1 << 20

func parseRows(list string, alone bool) ([]row, error) {
	var rows []row
	for text := range strings.SplitSeq(list, ",") {
		j, err := parseJob(strings.TrimSpace(text))
		if err != nil {
			return nil, fmt.Errorf("row %q: %w", text, err)
		}
		r := row{job: j}
		if j.client.base != nil && !alone {
			r.base = job{j.client.base, j.valueBytes, j.callers}
		}
		rows = append(rows, r)
	}
	return rows, nil
}

func parseJob(text string) (j job, err error) {
	parts := strings.Split(text, "/")
	if len(parts) != 3 {
		return j, errors.New("want CLIENT/VALUE/CALLERS, such as go/4KiB/256")
	}
	if j.client = clients[parts[0]]; j.client == nil {
		return j, fmt.Errorf("unknown client %q: -help lists the clients", parts[0])
	}
	number, kib := strings.CutSuffix(parts[1], "KiB")
	size, err := strconv.ParseUint(number, 10, 21)
	if j.valueBytes = int(size); kib {
		j.valueBytes <<= 10
	}
	switch {
	case j.client.counts && parts[1] != "0":
		return j, fmt.Errorf("a counter has no value: write %s/0/%s", parts[0], parts[2])
	case !j.client.counts && (err != nil || j.valueBytes < 1 || j.valueBytes > valueBytesMax):
		return j, fmt.Errorf("the value must have 1 to %d bytes, such as 64 or 4KiB", valueBytesMax)
	}
	if j.callers, err = strconv.Atoi(parts[2]); err != nil || j.callers < 1 {
		return j, fmt.Errorf("%q is not a positive number of callers", parts[2])
	}
	return j, nil
}

// jobsOf returns the jobs of one round. Rows with the same base share its runs.
func jobsOf(rows []row) (jobs []job) {
	for _, r := range rows {
		for _, j := range []job{r.job, r.base} {
			if j.client != nil && !slices.Contains(jobs, j) {
				jobs = append(jobs, j)
			}
		}
	}
	return jobs
}
