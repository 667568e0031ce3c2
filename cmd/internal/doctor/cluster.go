package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/keyring"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// FailingActorsCheck is the name of the check whose details name actors.
const FailingActorsCheck = "failing actors"

// clusterChecks need a node that answers.
var clusterChecks = []check{
	{"cluster health", (*doctor).checkHealth},
	{"alerts", (*doctor).checkAlerts},
	{"failure tolerance", (*doctor).checkTolerance},
	{"members answer", (*doctor).checkAnswers},
	{"peer ports", func(d *doctor, ctx context.Context) Finding {
		return d.checkPorts(ctx, "peer port", func(m *apitypes.MemberStatus) string { return m.PeerAddress })
	}},
	{"gossip ports", func(d *doctor, ctx context.Context) Finding {
		return d.checkPorts(ctx, "gossip port", func(m *apitypes.MemberStatus) string { return m.GossipAddress })
	}},
	{"links", (*doctor).checkLinks},
	{"joining nodes", (*doctor).checkJoining},
	{"clock difference", (*doctor).checkOwnClock},
	{"members' clocks", (*doctor).checkClocks},
	{"versions", (*doctor).checkVersions},
	{"releases", (*doctor).checkReleases},
	{"actor kinds", (*doctor).checkKinds},
	{"equal settings", (*doctor).checkEqualSettings},
	{"TLS certificates", (*doctor).checkServed},
	{"access control", (*doctor).checkAccess},
	{"gossip keys", (*doctor).checkGossipKeys},
	{"members' disks", (*doctor).checkDisks},
	{"engine", (*doctor).checkEngine},
	{FailingActorsCheck, (*doctor).checkActors},
	{"open states", (*doctor).checkOpenStates},
}

func (d *doctor) checkHealth(context.Context) Finding {
	o := d.Status
	text := strings.Join(o.Reasons, "; ")
	switch fix := strings.Join(o.Fixes, "; "); o.Word {
	case apitypes.Healthy:
		return passed("%s", o.Word)
	case apitypes.Degraded:
		return warning(cmp.Or(fix, "see 'ringmaster status'"), "%s: %s", o.Word, text)
	default:
		return failure(cmp.Or(fix, "see 'ringmaster status'"), "%s: %s", o.Word, text)
	}
}

func (d *doctor) checkAlerts(ctx context.Context) Finding {
	var findings []Finding
	for _, a := range d.Status.Alerts {
		level := warning
		if a.FailsCalls {
			level = failure
		}
		findings = append(findings, level(a.Fix, "%s", a.Message))
	}
	for _, a := range (nodeapi.RunReader{Nodes: d.Client}).Alerts(ctx) {
		findings = append(findings, warning(a.Fix, "%s", a.Message))
	}
	return worstOr(findings, passed("no node reports an alert"))
}

func (d *doctor) checkTolerance(context.Context) Finding {
	o := d.Status
	switch {
	case o.Epoch == 0:
		return skipped("the cluster has not formed yet")
	case o.CanLose > 0:
		return passed("%s", o.FailureTolerance)
	case o.Nodes < 3:
		return warning("run at least 3 nodes", "%s: the cluster has %s", o.FailureTolerance, term.Quantity(o.Nodes, "node"))
	}
	return warning("see 'ringmaster status'", "%s", o.FailureTolerance)
}

func (d *doctor) checkLinks(context.Context) Finding {
	if cuts := d.Status.Cuts(); len(cuts) > 0 {
		return failure("open the peer port between these nodes", "%s", strings.Join(cuts, "; "))
	}
	return passed("no broken link reported")
}

func (d *doctor) checkJoining(context.Context) Finding {
	var findings []Finding
	for _, s := range d.ByName() {
		for _, problem := range s.JoinProblems {
			findings = append(findings, failure("correct the node's --join, gossip keys or certificates", "%s: %s", s.Name, problem))
		}
	}
	return worstOr(findings, passed("no problems reported"))
}

// checkOwnClock compares this machine's clock with a node's, whose HTTP responses have the
// time in whole seconds.
func (d *doctor) checkOwnClock(ctx context.Context) Finding {
	before := time.Now()
	header, _, err := d.Client.First(ctx, http.MethodGet, "/healthz", "", nil)
	after := time.Now()
	if err != nil {
		return skipped("%v", err)
	}
	theirs, err := http.ParseTime(header.Get("Date"))
	if err != nil {
		return skipped("the node sends no date")
	}
	const fix = "run an NTP service such as chrony or systemd-timesyncd on both machines"
	if ahead := before.Sub(theirs.Add(time.Second)); ahead > time.Second {
		return warning(fix, "%v ahead of %s", ahead.Round(time.Second), d.First.Name)
	}
	if behind := theirs.Sub(after); behind > time.Second {
		return warning(fix, "%v behind %s", behind.Round(time.Second), d.First.Name)
	}
	return passed("within 2 s of %s", d.First.Name)
}

func (d *doctor) checkClocks(context.Context) Finding {
	var findings []Finding
	for _, m := range d.Members() {
		if text := m.ClockText(); text != "" {
			findings = append(findings,
				warning("run an NTP service such as chrony or systemd-timesyncd there", "%s: %s of the others", m.Name, text))
		}
	}
	return worstOr(findings, passed("within %v of each other", apitypes.ClockTolerance))
}

func (d *doctor) checkVersions(context.Context) Finding {
	return d.same("upgrade the remaining nodes; see 'ringmaster upgrade'", "version", func(s *apitypes.Status) string { return s.Version })
}

func (d *doctor) checkReleases(context.Context) Finding {
	const fix = "compare them with 'ringmaster releases'; then finish the deploy, or roll it back"
	return d.same(fix, "release", func(s *apitypes.Status) string { return s.Release })
}

// same is a warning if the nodes that answered have different values.
func (d *doctor) same(fix, what string, of func(*apitypes.Status) string) Finding {
	names := map[string][]string{}
	for _, s := range d.ByName() {
		names[of(s)] = append(names[of(s)], s.Name)
	}
	var parts []string
	for _, value := range slices.Sorted(maps.Keys(names)) {
		parts = append(parts, fmt.Sprintf("%s %s on %s", what, cmp.Or(value, "unknown"), strings.Join(names[value], ", ")))
	}
	if len(names) > 1 {
		return warning(fix, "%s", strings.Join(parts, "; "))
	}
	return passed("%s", parts[0])
}

func (d *doctor) checkKinds(context.Context) Finding {
	if len(d.Status.Unserved) > 0 {
		return warning("run the same program on all nodes", "%s", strings.Join(d.Status.Unserved, "; "))
	}
	return passed("the nodes that answered serve the same kinds")
}

func (d *doctor) checkEqualSettings(context.Context) Finding {
	const fix = "use the same value on all nodes: the ring owner's applies, and any node can become it"
	return worst([]Finding{
		d.same(fix, "--rebalance", func(s *apitypes.Status) string { return s.Rebalance }),
		d.same(fix, "--replace-after", func(s *apitypes.Status) string {
			return term.ShortDuration((time.Duration(s.ReplaceAfterMillis) * time.Millisecond).String())
		}),
	})
}

func (d *doctor) checkAccess(context.Context) Finding {
	var findings []Finding
	for _, s := range d.ByName() {
		if s.AccessProblem != "" {
			findings = append(findings, warning("", "%s: %s", s.Name, s.AccessProblem))
		}
	}
	if len(findings) > 0 {
		return worst(findings)
	}
	return d.same("use the same --access-file on all nodes", "access", func(s *apitypes.Status) string { return s.Access })
}

// checkGossipKeys compares the IDs of the members' keys.
func (d *doctor) checkGossipKeys(ctx context.Context) Finding {
	v, err := nodeapi.Get[keyring.View](ctx, d.Client, keyring.Path)
	if err != nil {
		text, _, _ := strings.Cut(err.Error(), "\n")
		return skipped("%s", text)
	}
	var findings []Finding
	keys := map[string][]string{}
	for _, m := range v.Members {
		if m.Problem != "" {
			findings = append(findings, warning("see 'ringmaster keyring list'", "%s: %s", m.Name, m.Problem))
			continue
		}
		if m.NotStored != "" {
			findings = append(findings, warning("store the current keys in its gossip.key file", "%s: %s", m.Name, m.NotStored))
		}
		list := strings.Join(m.Keys, ",")
		keys[list] = append(keys[list], m.Name)
	}
	if len(keys) > 1 {
		for _, list := range slices.Sorted(maps.Keys(keys)) {
			findings = append(findings, warning("finish the rotation; see 'ringmaster keyring list'",
				"%s: %s", strings.Join(keys[list], ", "), cmp.Or(strings.ReplaceAll(list, ",", ", "), "no key")))
		}
	}
	if len(findings) > 0 {
		return worst(findings)
	}
	if len(keys[""]) > 0 {
		return passed("gossip is not encrypted")
	}
	return passed("all members have the same keys")
}

// checkDisks reads the fsync times of all nodes from their metrics.
func (d *doctor) checkDisks(ctx context.Context) Finding {
	var findings []Finding
	for _, m := range d.Members() {
		if d.Views[m.NodeID] == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, nodeapi.PeerTimeout)
		_, text, err := d.Client.Request(ctx, http.MethodGet, nodehttp.AddressOf(m), "/metrics", "", nil)
		cancel()
		if err != nil {
			continue
		}
		const name = "ringmaster_fsync_duration_seconds"
		if count := sample(text, name+"_count"); count > 0 {
			mean := time.Duration(sample(text, name+"_sum") / count * float64(time.Second))
			findings = append(findings, syncFinding(m.Name+": ", mean, "mean since its start"))
		}
	}
	return worstOr(findings, skipped("no node reports its fsync times"))
}

// sample returns the value of a metric without labels; 0 if there is none.
func sample(metrics []byte, name string) float64 {
	for line := range strings.Lines(string(metrics)) {
		if rest, found := strings.CutPrefix(line, name+" "); found {
			value, _ := strconv.ParseFloat(strings.Fields(rest)[0], 64)
			return value
		}
	}
	return 0
}

// recentFailure is how long a failure in the engine is a problem after it was repaired.
const recentFailure = time.Hour

func (d *doctor) checkEngine(context.Context) Finding {
	var findings []Finding
	for _, s := range d.ByName() {
		for _, e := range s.Supervised {
			switch {
			case e.State == "gave up" || e.State == "quarantined":
				findings = append(findings, failure("see the cause in that node's log, then restart the node",
					"%s: %s stopped after failures: %s", s.Name, e.Name, e.Reason))
			case time.Since(e.At) < recentFailure:
				findings = append(findings, warning("see the cause in that node's log",
					"%s: %s failed %s ago and was restarted: %s", s.Name, e.Name, term.Ago(e.At), e.Reason))
			}
		}
	}
	return worstOr(findings, passed("no part failed within %s", apitypes.FormatDuration(recentFailure)))
}

func (d *doctor) checkActors(context.Context) Finding {
	var findings []Finding
	for i := range d.Status.Troubled {
		findings = append(findings,
			warning("see the stack in the log of the actor's master", "%s", term.FailingActor(&d.Status.Troubled[i])))
	}
	return worstOr(findings, passed("no handler panicked or timed out within 10 minutes"))
}

func (d *doctor) checkOpenStates(context.Context) Finding {
	var findings []Finding
	for _, s := range d.Status.OpenStates {
		findings = append(findings, warning("if it is complete, end it: "+strings.Join(s.EndedBy, " or "), "%s", s.Text))
	}
	if slices.ContainsFunc(d.Status.Alerts, func(a apitypes.Alert) bool { return a.Name == apitypes.AlertAwaitingRestore }) {
		return worstOr(findings, passed("no drain or plan is pending")) // checkAlerts reports the restore
	}
	return worstOr(findings, passed("no drain, plan or restore is pending"))
}
