package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"text/tabwriter"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/register"
	pb "github.com/ringmaster/ringmaster/examples/register/registerpb"
)

// view is the ring's data about the register's partition.
type view struct {
	ring      ring
	partition uint64
	master    string
	// slaves are the other nodes with a replica.
	slaves []string
}

// ring is the answer to GET /v1/ring.
type ring struct {
	Epoch   uint64
	Balance float64
	Nodes   []struct {
		Name            string
		Copies, Masters int
	}
	Partitions []struct {
		ID       uint64
		Master   string
		Replicas []string
	}
}

// systemPartition holds the ring's table, and no actors.
const systemPartition = 0

// request sends a request without parameters to a running node, and decodes the answer.
func request(ctx context.Context, local *cluster.Local, method, path string, into any) (http.Header, error) {
	url := "http://" + local.Nodes()[0].Addr() + path
	req, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s %s: %s", method, url, resp.Status)
	}
	if err := json.NewDecoder(resp.Body).Decode(into); err != nil {
		return nil, fmt.Errorf("%s %s: %w", method, url, err)
	}
	return resp.Header, nil
}

// look finds the register in the ring.
func look(ctx context.Context, local *cluster.Local) (v view, err error) {
	header, err := request(ctx, local, http.MethodPost, "/v1/actors/register/"+key+"/Read", &struct{}{})
	if err != nil {
		return v, err
	}
	v.partition, err = strconv.ParseUint(header.Get("Actor-Partition"), 10, 64)
	if err != nil {
		return v, err
	}
	if _, err := request(ctx, local, http.MethodGet, "/v1/ring", &v.ring); err != nil {
		return v, err
	}
	for _, p := range v.ring.Partitions {
		if p.ID != v.partition {
			continue
		}
		v.master = p.Master
		for _, name := range p.Replicas {
			if name != p.Master {
				v.slaves = append(v.slaves, name)
			}
		}
	}
	if v.master == "" {
		return v, fmt.Errorf("partition %d has no master", v.partition)
	}
	return v, nil
}

// figures prints the figures of the ring.
func figures(ctx context.Context, out io.Writer, local *cluster.Local, v view) error {
	size, err := stateSize(ctx, local)
	if err != nil {
		return err
	}
	copies := 0
	for _, p := range v.ring.Partitions {
		if p.ID != systemPartition {
			copies += len(p.Replicas)
		}
	}
	replication := float64(copies) / partitions
	stored := float64(size) * replication
	fmt.Fprintf(out, "R = N / M = %d replicas / %d partitions = %.2f\n", copies, partitions, replication)
	fmt.Fprintf(out, "P = D / N = %.0f bytes / %d replicas = %.0f bytes\n", stored, copies, stored/float64(copies))
	fmt.Fprintf(out, "balance %.2f, epoch %d\n\n", v.ring.Balance, v.ring.Epoch)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODE\tREPLICAS\tMASTERS\tSTATE")
	for _, n := range v.ring.Nodes {
		state := "up"
		if local.Node(n.Name) == nil {
			state = "killed"
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%s\n", n.Name, n.Copies, n.Masters, state)
	}
	return table.Flush()
}

// fill writes other registers, so that every partition has some data.
func fill(ctx context.Context, local *cluster.Local) error {
	client, err := client.Dial(ctx, []string{local.Nodes()[0].Addr()})
	if err != nil {
		return err
	}
	defer client.Close()
	for i := range others {
		if _, err := register.Write.Call(ctx, client, other(i), &pb.WriteRequest{Value: strings.Repeat("x", 64)}); err != nil {
			return err
		}
	}
	return nil
}

func other(i int) string { return fmt.Sprintf("other-%d", i) }

// stateSize is the size of the state of all registers, in one replica.
func stateSize(ctx context.Context, local *cluster.Local) (int, error) {
	client, err := client.Dial(ctx, []string{local.Nodes()[0].Addr()})
	if err != nil {
		return 0, err
	}
	defer client.Close()
	size := 0
	for i := range others + 1 {
		name := key
		if i < others {
			name = other(i)
		}
		r, err := register.Read.Call(ctx, client, name, &pb.ReadRequest{})
		if err != nil {
			return 0, err
		}
		size += proto.Size(&pb.Register{Value: r.GetValue(), Version: r.GetVersion()})
	}
	return size, nil
}
