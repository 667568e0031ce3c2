// Package doctor checks this machine, the settings of its node, and a running cluster. A check changes nothing,
// and connects only to the given addresses and to the addresses that members advertise. Each problem comes with a fix.
// [WriteBundle] collects the results for a bug report.
package doctor

import (
	"context"
	"io"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
)

// Config says what to check.
type Config struct {
	Remote nodeapi.Remote
	// AddrGiven is set if the user chose the addresses of Remote.
	AddrGiven bool
	// Node holds the settings of the node on this machine; nil: unknown.
	Node *noderun.Settings
	// SettingsErr is why these settings are invalid.
	SettingsErr error
	// Ports holds the node's addresses, with the defaults filled in.
	Ports cluster.Config
	// ConfigFile is the node's configuration file, which may contain a key.
	ConfigFile string
	// Log gets what the node would log while it reads its files.
	Log io.Writer
	// Behaviors are those of this program.
	Behaviors []*actors.Behavior
}

// doctor holds the inputs of the checks.
type doctor struct {
	Config
	*nodeapi.Snapshot
}

// check is one check.
type check struct {
	name string
	run  func(*doctor, context.Context) Finding
}

// Report is the result of all checks.
type Report struct {
	Failures int       `json:"failures"`
	Warnings int       `json:"warnings"`
	Checks   []Finding `json:"checks"`
}

// unknownSettings is why a check that needs Config.Node is skipped.
const unknownSettings = "the settings of this machine's node are unknown; add its --config FILE, or 'node' and its flags"

// Examine runs all checks. The checks of the cluster are skipped if no node answered.
func Examine(ctx context.Context, cfg Config, state *nodeapi.Snapshot) *Report {
	d := &doctor{cfg, state}
	v := &Report{}
	add := func(checks []check, skip string) {
		for _, c := range checks {
			f := skipped("%s", skip)
			if skip == "" {
				f = c.run(d, ctx)
			}
			f.Check = c.name
			v.Checks = append(v.Checks, f)
		}
	}
	add(machineChecks, "")
	switch {
	case d.SettingsErr != nil:
		detail := noderun.WithoutFieldNames(d.SettingsErr.Error())
		v.Checks = append(v.Checks, Finding{Check: "settings", Result: Failure, Detail: detail, Fix: "correct the setting"})
		add(nodeChecks, "the node's settings are invalid")
	case d.Node == nil:
		add(nodeChecks, unknownSettings)
	default:
		add(nodeChecks, "")
	}
	if d.Status == nil {
		v.Checks = append(v.Checks, d.unreachable())
		add(clusterChecks, "no node answered")
	} else {
		add(clusterChecks, "")
	}
	if d.Status != nil && d.Status.Epoch > 0 {
		add(upgradeChecks(d.First.Level), "")
	}
	for _, f := range v.Checks {
		switch f.Result {
		case Failure:
			v.Failures++
		case Warning:
			v.Warnings++
		}
	}
	return v
}

// unreachable is the finding if no node answered. That is normal before a node starts.
func (d *doctor) unreachable() Finding {
	text, fix, _ := strings.Cut(d.Err.Error(), "\n")
	f := failure(fix, "%s", text)
	if d.Node != nil && !d.AddrGiven {
		f = warning("start the node, or choose a running one with --addr host:port", "%s", text)
	}
	f.Check = "cluster"
	return f
}
