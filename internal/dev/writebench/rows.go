//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/load"
)

// A payload is what each call does. It gives the size in a row its meaning.
type payload struct {
	least, most int
	// unit names the size in errors, and label describes a call in the tables.
	unit  string
	label func(size int) string
}

var (
	writes    = &payload{1, 1 << 20, "bytes, such as 64 or 4KiB", bytesLabel}
	reads     = &payload{1, 1 << 20, "bytes, such as 64 or 4KiB", func(n int) string { return "read of " + bytesLabel(n) }}
	additions = &payload{0, 0, "bytes, because a counter has no value", func(int) string { return "a counter" }}
	workflows = &payload{1, workflow.StepsMax, "steps", func(n int) string { return "workflow of " + grouped(n) + " steps" }}
	transfers = &payload{2, 1_000_000, "accounts", func(n int) string { return "transfer among " + grouped(n) }}
	cells     = &payload{wide, 1_000_000, "actors", func(n int) string { return grouped(n) + " actors" }}
	rooms     = &payload{1, 100_000, "members", func(n int) string { return "broadcast to " + grouped(n) }}
	computing = &payload{0, 100_000, "microseconds", func(n int) string { return "handler of " + grouped(n) + " µs" }}
)

// A client is one way to call one system.
type client struct {
	name, label string
	system      *system
	payload     *payload
	// start connects, and adds the callers to the run's load.
	start func(*run) error
	// base is the client that this one is compared with.
	base *client
}

// The clients of the other systems.
var (
	etcdPut         = &client{"etcd", "etcd", etcd, writes, writeEtcd, nil}
	etcdGet         = &client{"etcd-read", "etcd", etcd, reads, readEtcd, nil}
	etcdTransfer    = &client{"etcd-transfer", "etcd", etcd, transfers, transferEtcd, nil}
	restateCounter  = &client{"restate", "Restate", restate, additions, addOverHTTP("/Counter/%d/Add"), nil}
	restateWorkflow = &client{"restate-workflow", "Restate", restate, workflows, executeOverHTTP("/Steps/%d/Run", restateResult), nil}
	centrifugeBusy  = &client{"centrifuge", "Centrifuge", centrifuge, rooms, centrifugeDialect.saturate, nil}
	centrifugePaced = &client{"centrifuge-paced", "Centrifuge", centrifuge, rooms, centrifugeDialect.pace, nil}
	protoactorBusy  = &client{"protoactor", "Proto.Actor", protoactor, computing, computeOnProtoactor, nil}
)

// unarchived is what the client "archived" is compared with.
var unarchived = &client{"unarchived", "without an archive", scheduledRingmaster, writes, writeGo, nil}

// unsampled is what the client "sampled" is compared with.
var unsampled = &client{"unsampled", "without a rehearsal", ringmaster, writes, writeGo, nil}

// transfer is also what the client "one-receiver" is compared with.
var transfer = &client{"transfer", "Go", ringmaster, transfers, transferGo(load.Accounts{}), etcdTransfer}

// atomicPair is what the client "forward" is compared with.
var atomicPair = &client{"pair", "with an atomic send", busyRingmaster, cells, onCells(0, changeTwo(pair)), nil}

// withoutAsk is what the client "ask" is compared with.
var withoutAsk = &client{"no-ask", "without the ask", busyRingmaster, writes, onPlayers(write), nil}

// overHTTP is also what calls over WebSockets are compared with.
var overHTTP = &client{"counter", "HTTP/1.1", ringmaster, additions, addOverHTTP("/v1/actors/counter/%d/Add"), restateCounter}

var stepsPath = "/v1/workflows/steps/%d?wait=" + callTimeout.String()

// clients are those that a row can name.
var clients = byName(
	etcdPut,
	&client{"go", "Go", ringmaster, writes, writeGo, etcdPut},
	&client{"archived", "Go, with an archive", archivingRingmaster, writes, writeGo, unarchived},
	unarchived,
	&client{"sampled", "Go, during a rehearsal", sampledRingmaster, writes, writeGo, unsampled},
	unsampled,
	&client{"call", "Go, a goroutine per caller", ringmaster, writes, writeGoBlocking, etcdPut},
	&client{"grpc", "stock gRPC", ringmaster, writes, writeGRPC, etcdPut},
	&client{"typed", "stock gRPC, typed service", ringmaster, writes, writeTyped, etcdPut},
	&client{"stream", "gRPC stream of calls", ringmaster, writes, writeStreams(false), etcdPut},
	&client{"routed", "gRPC stream of calls, sent to the masters", ringmaster, writes, writeStreams(true), etcdPut},
	&client{"batch", "HTTP batches in JSON", ringmaster, writes, writeBatches(false), etcdPut},
	&client{"routed-batch", "HTTP batches in JSON, sent to the masters", ringmaster, writes, writeBatches(true), etcdPut},
	&client{"read", "Go, a goroutine per caller", ringmaster, reads, readGo, etcdGet},
	transfer,
	&client{"one-receiver", "Go, all to one account", ringmaster, transfers, transferGo(load.Accounts{Receivers: 1}), transfer},
	&client{"tagged", "Go, one tag", ringmaster, transfers, transferGo(load.Accounts{Tags: 1}), transfer},
	&client{"skewed", "Go, Zipf 0.99", ringmaster, transfers, transferGo(load.Accounts{Skew: 0.99}), transfer},
	&client{"wide", "Go, a transaction of eight", busyRingmaster, cells, onCells(0, changeEight), nil},
	&client{"wide-tagged", "Go, a transaction of eight with one tag", busyRingmaster, cells, onCells(1, changeEight), nil},
	atomicPair,
	&client{"forward", "Go, a forward", busyRingmaster, cells, onCells(0, changeTwo(pass)), atomicPair},
	&client{"together", "Go, a write and a read of eight", busyRingmaster, cells, onCells(0, readEight), nil},
	&client{"hot-send", "Go, a send to one actor", busyRingmaster, cells, onCells(0, sendToHotCell), nil},
	withoutAsk,
	&client{"ask", "Go, a write with an ask", busyRingmaster, writes, onPlayers(consult), withoutAsk},
	&client{"protoactor-ask", "Proto.Actor, a grain that asks another", protoactor, writes, askOnProtoactor, nil},
	&client{"topic", "Go, paced writes beside a topic", busyRingmaster, cells, announceToAll, nil},
	&client{"postgres", "PostgreSQL", postgres, transfers, transferSQL, nil},
	overHTTP,
	&client{"socket", "WebSockets, each for 32 callers", ringmaster, additions, addOverSockets(32), overHTTP},
	&client{"own-socket", "a WebSocket for each caller", ringmaster, additions, addOverSockets(1), overHTTP},
	&client{"broadcast", "WebSockets", busyRingmaster, rooms, ringmasterDialect.saturate, centrifugeBusy},
	&client{"paced", "WebSockets, each 20 a second", busyRingmaster, rooms, ringmasterDialect.pace, centrifugePaced},
	&client{"crowd", "WebSockets", busyRingmaster, rooms, addressCrowd, nil},
	&client{"workflow", "HTTP/1.1", ringmaster, workflows, executeOverHTTP(stepsPath, ringmasterResult), restateWorkflow},
	&client{"worker", "Node.js worker", workerRingmaster, workflows, executeOverHTTP(stepsPath, ringmasterResult), restateWorkflow},
	&client{"busy", "Go, a goroutine per caller", busyRingmaster, computing, computeOnRingmaster, protoactorBusy},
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
	client        *client
	size, callers int
}

func (j job) String() string { return fmt.Sprintf("%s/%d/%d", j.client.name, j.size, j.callers) }

// A row compares a job with the same load on another system. Without a comparison, base is zero.
type row struct{ job, base job }

func parseRows(list string, alone bool) ([]row, error) {
	var rows []row
	for text := range strings.SplitSeq(list, ",") {
		j, err := parseJob(strings.TrimSpace(text))
		if err != nil {
			return nil, fmt.Errorf("row %q: %w", text, err)
		}
		r := row{job: j}
		if j.client.base != nil && !alone {
			r.base = job{j.client.base, j.size, j.callers}
		}
		rows = append(rows, r)
	}
	return rows, nil
}

func parseJob(text string) (j job, err error) {
	parts := strings.Split(text, "/")
	if len(parts) != 3 {
		return j, errors.New("want CLIENT/SIZE/CALLERS, such as go/4KiB/256")
	}
	j.client = clients[parts[0]]
	if j.client == nil {
		return j, fmt.Errorf("unknown client %q: -help lists the clients", parts[0])
	}
	digits, kib := strings.CutSuffix(parts[1], "KiB")
	size, err := strconv.ParseUint(digits, 10, 21)
	j.size = int(size)
	if kib {
		j.size <<= 10
	}
	if p := j.client.payload; err != nil || j.size < p.least || j.size > p.most {
		return j, fmt.Errorf("the size must be %d to %d %s", p.least, p.most, p.unit)
	}
	j.callers, err = strconv.Atoi(parts[2])
	if err != nil || j.callers < 1 {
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
