package doctor

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// upgradeChecks returns the checks that find out whether the upgrade from a feature level takes more than a rolling restart.
func upgradeChecks(level uint32) (checks []check) {
	if level < node.Level {
		checks = append(checks, check{"upgrade: jobs", (*doctor).checkBackupJobs})
	}
	if !feature.Tunnels.At(level) { // 0.6.0 or earlier
		checks = append(checks, checksFrom060...)
	}
	if !feature.Reconciliation.At(level) { // 0.5.0 or earlier
		checks = append(checks, check{"upgrade: access", (*doctor).checkLimitedClients}, check{"upgrade: resets", (*doctor).checkResets})
	}
	return checks
}

// checkBackupJobs reads the audit log of every node, because backups call only the nodes that have masters.
func (d *doctor) checkBackupJobs(ctx context.Context) Finding {
	var entries []access.Entry
	var nodes []string
	for _, m := range d.Members() {
		nodes = append(nodes, m.Name)
		if d.Views[m.NodeID] == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, nodeapi.PeerTimeout)
		_, text, err := d.Client.Request(ctx, http.MethodGet, nodehttp.AddressOf(m), "/v1/audit", "", nil)
		cancel()
		var view apitypes.AuditView
		if err := cmp.Or(err, json.Unmarshal(text, &view)); err != nil {
			cause, _, _ := strings.Cut(err.Error(), "\n")
			return skipped("cannot read the audit log of %s: %s", m.Name, cause)
		}
		entries = append(entries, view.Entries...)
	}
	return backupJobs(entries, nodes)
}

// backupJobs names the clients that make backups or exports. The nodes make those of a schedule.
func backupJobs(entries []access.Entry, nodes []string) Finding {
	clients := map[string]bool{}
	for _, e := range entries {
		readsData := e.Action == "back up" || e.Action == "export"
		if readsData && e.Result == access.ResultOK && !slices.Contains(nodes, e.Identity) {
			host, _, _ := net.SplitHostPort(e.Address)
			clients[cmp.Or(e.Identity, "a client")+" at "+host] = true
		}
	}
	if len(clients) == 0 {
		// A log may have been rotated, so this is no proof.
		return passed("the newest audit entries show no backup or export by a client; if you have such a job, give it the new program")
	}
	return warning("check that your backup and export jobs have the new program; 'ringmaster backup schedule' needs no change",
		"once the upgrade is finalized, older programs cannot back up or export; recently done by %s",
		strings.Join(slices.Sorted(maps.Keys(clients)), ", "))
}

func (d *doctor) checkLimitedClients(context.Context) Finding {
	if d.Node == nil {
		return skipped(unknownSettings)
	}
	return d.checkAccessFile(limitedClients)
}

// limitedClients names the clients that could reach beyond their kinds in 0.5.0.
func limitedClients(f *access.File) Finding {
	limited := func(g access.Grant) bool {
		return len(g.Kinds) > 0 && slices.ContainsFunc(access.Roles(), func(r access.Role) bool {
			return r.Permissions&access.View != 0 && slices.Contains(g.Roles, r.Name)
		})
	}
	var clients []string
	for _, t := range f.Tokens {
		if !t.Revoked && limited(t.Grant) {
			clients = append(clients, "token "+t.Name)
		}
	}
	for _, c := range f.Certificates {
		if !c.Revoked && limited(c.Grant) {
			clients = append(clients, "certificate "+c.Name)
		}
	}
	for _, provider := range f.OIDC {
		for _, g := range provider.Grants {
			if limited(g.Grant) {
				clients = append(clients, "OIDC grant "+g.Value)
			}
		}
	}
	if len(clients) == 0 {
		return passed("no viewer or operator is limited to some kinds")
	}
	return warning("name the kind to filter by key, or to retry or discard failing work; "+
		"use other credentials to select a topic by its key, or to plan a recovery",
		"this version keeps these clients within their kinds: %s", strings.Join(clients, ", "))
}

// checkResets looks at this program. In 0.5.0, a failed state upgrade also blocked the deletion by a supervisor.
func (d *doctor) checkResets(context.Context) Finding {
	var known, watchers, upgraded []string
	for _, b := range d.Behaviors {
		known = append(known, b.Kind())
		if slices.ContainsFunc(b.Methods(), handlesNotices) {
			watchers = append(watchers, b.Kind())
		}
		if b.Version() > 1 {
			upgraded = append(upgraded, b.Kind())
		}
	}
	if len(watchers) > 0 && len(upgraded) > 0 {
		return warning("find the states that fail to upgrade before you deploy; see 'ringmaster rehearse --help'",
			"if a supervisor (%s) resets a failing child by deleting it, this version also deletes a child whose state upgrade fails (%s)",
			strings.Join(watchers, ", "), strings.Join(upgraded, ", "))
	}
	for _, kind := range d.First.Kinds {
		if !slices.Contains(known, kind) && !actors.ReservedKind(kind) {
			return skipped("this program lacks the kind %s; run this command with the new build of your own program", kind)
		}
	}
	return passed("no supervisor can meet a state upgrade")
}

func handlesNotices(m *actors.Method) bool {
	_, isNotice := m.Request.Zero().Interface().(*actors.Notice)
	return isNotice
}
