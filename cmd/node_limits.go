package cmd

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
)

// limitFlags adds the memory budget, and the limits that clients and handlers run into.
func limitFlags(f *pflag.FlagSet, n *noderun.Settings) {
	clients, replicas := &n.APILimits, &n.ReplicaLimits
	f.Var(cli.SizeFlag(&n.Memory, 1), "memory", "memory budget, such as 512MiB or 4GiB; 0: 4/5 of the cgroup's limit, or else half of the machine's memory")
	f.Var(cli.SizeFlag(&clients.BodyBytes, 1), "request-size-max", "maximum size of a request, up to 15MiB; 0: 1MiB")
	f.IntVar(&replicas.Activations, "active-actors-max", 4096, "maximum active actors per partition, within --memory")
	f.DurationVar(&replicas.IdleAfter, "idle-after", 10*time.Minute, "how long an idle actor stays in memory, unless its behavior decides")
	f.IntVar(&replicas.QueuedRequests, "queued-requests-max", 8192, "maximum pending requests per partition")
	f.IntVar(&n.Workers, "workers-max", 1024, "maximum slow handlers that run at a time")
	f.IntVar(&n.Works, "tasks-max", 256, "maximum tasks that run at a time; one task name gets three quarters")
	f.IntVar(&clients.Links, "links-max", 4096, "maximum connections of Go clients")
	f.IntVar(&clients.Watches, "watches-max", 1024, "maximum open watches over HTTP and gRPC, and per partition")
	f.DurationVar(&clients.CallTimeout, "call-timeout", 5*time.Second, "timeout of calls that set none, up to 2m")
	f.DurationVar(&n.EventRetention, "event-retention", 24*time.Hour, "how long events are kept; same value on all nodes")
	f.IntVar(&replicas.EventsKept, "events-max", 100_000, "maximum events kept per partition; same value on all nodes")
}
