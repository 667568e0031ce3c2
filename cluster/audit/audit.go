package audit

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/messages"
)

// Config configures an audit.
type Config struct {
	Nodes    []Node
	Receipts []*Receipt
	// SessionTTL is the cluster's; see replica.Limits. Default one hour.
	SessionTTL int64
}

// Node is the store of one node.
type Node struct {
	Name  string
	Store rows.Store
	ID    *messages.Identity
}

// Report is the result of an audit.
type Report struct {
	Cluster    string   `json:"cluster_id"`
	Nodes      []string `json:"nodes"`
	Partitions int      `json:"partitions"`
	// Copies counts the compared replicas. Rows counts the rows of one replica of each partition.
	Copies int `json:"copies"`
	Rows   int `json:"rows"`
	// Entries are the remaining log entries, Turns the commands in them.
	Entries int `json:"entries"`
	Turns   int `json:"turns"`

	Receipts int `json:"receipts"`
	// ByEntry, BySession, ByVersion and Covered count the receipts by proof; see the
	// package comment.
	ByEntry   int `json:"by_entry"`
	BySession int `json:"by_session"`
	ByVersion int `json:"by_version"`
	Covered   int `json:"covered"`

	// Violations are proven errors. Open is what cannot be decided because stores are
	// missing. Each has at most findingsMax elements.
	Violations []string `json:"violations"`
	Open       []string `json:"open"`
	// Notes describe what was not compared, and why.
	Notes []string `json:"notes"`

	// Coverage counts the commands in the remaining log, by method and outcome. Missing
	// describes what could not be checked in full, because its log is deleted.
	Coverage *coverage.Report `json:"coverage"`
	Missing  []string         `json:"missing"`
}

// findingsMax limits the reported findings.
const findingsMax = 100

// Sound reports whether there are neither violations nor open questions.
func (r *Report) Sound() bool { return len(r.Violations)+len(r.Open) == 0 }

func (r *Report) violate(format string, args ...any) { add(&r.Violations, format, args...) }

func add(list *[]string, format string, args ...any) {
	if len(*list) < findingsMax {
		*list = append(*list, fmt.Sprintf(format, args...))
	}
}

// defaultSessionTTL repeats the default in replica.Limits.
const defaultSessionTTL = int64(3600e9)

// Run audits the stores. The error is about the input; problems of the data are in the
// report.
func Run(cfg Config) (*Report, error) {
	cfg.SessionTTL = cmp.Or(cfg.SessionTTL, defaultSessionTTL)
	r := &Report{
		Violations: []string{}, Open: []string{}, Notes: []string{},
		Missing: []string{}, Coverage: coverage.New(), Receipts: len(cfg.Receipts),
	}
	groups, err := gather(&cfg, r)
	if err != nil {
		return nil, err
	}
	l := &ledger{receipts: map[uint64][]*Receipt{}, requests: map[request]place{}}
	for _, one := range cfg.Receipts {
		l.receipts[one.Partition] = append(l.receipts[one.Partition], one)
	}
	all := arrange(groups)
	for _, p := range slices.Sorted(maps.Keys(l.receipts)) {
		if !slices.ContainsFunc(all, func(g *group) bool { return g.covers(p) }) {
			add(&r.Open, "partition %d: these nodes have no replica, but there are %d receipts", p, len(l.receipts[p]))
		}
	}
	for _, g := range all {
		g.ledger, g.ttl = l, cfg.SessionTTL
		if err := g.audit(); err != nil {
			r.violate("partition %d: %v", g.partition, err)
		}
		maps.DeleteFunc(l.requests, func(id request, _ place) bool { return g.covers(id.partition) })
		r.Partitions += g.count
	}
	if n := r.ByVersion + r.Covered; n > 0 {
		add(&r.Missing, "%d of %d receipts were not checked for duplicates: their log entries are deleted; run the nodes with --keep-log",
			n, r.Receipts)
	}
	return r, nil
}

// gather reads the replicas of each group.
func gather(cfg *Config, r *Report) (map[uint64]*group, error) {
	groups := map[uint64]*group{}
	seen := map[string]string{}
	for i := range cfg.Nodes {
		n := &cfg.Nodes[i]
		if other, twice := seen[n.ID.GetNodeId()]; twice {
			return nil, fmt.Errorf("%s and %s have the same node ID", other, n.Name)
		}
		seen[n.ID.GetNodeId()] = n.Name
		r.Cluster = cmp.Or(r.Cluster, n.ID.GetClusterId())
		if id := n.ID.GetClusterId(); id != r.Cluster {
			return nil, fmt.Errorf("%s belongs to the cluster %q, and %s to %q", cfg.Nodes[0].Name, r.Cluster, n.Name, id)
		}
		r.Nodes = append(r.Nodes, n.Name)
		rows, err := rows.List(n.Store)
		if err != nil {
			r.violate("%s: %v", n.Name, err)
			continue
		}
		for _, row := range rows {
			p := row.GetPartition()
			if groups[p] == nil {
				groups[p] = &group{partition: p, report: r}
			}
			c, err := replica.ReadShelved(n.Store, row)
			if err != nil {
				r.violate("%s: %v", n.Name, err)
				groups[p].damaged++
				continue
			}
			groups[p].replicas = append(groups[p].replicas, &storedReplica{Shelved: c, node: n.Name})
		}
	}
	return groups, nil
}
