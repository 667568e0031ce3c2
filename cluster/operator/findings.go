package operator

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// Finding is a line about a cluster besides its verdict and its alerts. 'ringmaster status' and the dashboard show all of them.
type Finding struct {
	Topic string `json:"topic"`
	Text  string `json:"text"`
	// Then is what happens next, or what to do; it may be empty.
	Then string `json:"then,omitempty"`
	// Since is when the state began, if that is known.
	Since time.Time `json:"since,omitzero"`
	// Warning means that an operator should act.
	Warning bool `json:"warning,omitempty"`
}

// The topics of findings.
const (
	TopicClock       = "clock"
	TopicMissing     = "missing"
	TopicMoves       = "moves"
	TopicJoining     = "joining"
	TopicPlacement   = "placement"
	TopicFormer      = "former"
	TopicHot         = "hot"
	TopicCut         = "cut"
	TopicUnserved    = "unserved"
	TopicMemberState = "member_state"
	TopicOpenState   = "open_state"
	TopicOutage      = "outage"
	TopicZones       = "zones"
	TopicCertificate = "certificate"
	TopicAccess      = "access"
	TopicUpgrade     = "upgrade"
	TopicHandlers    = "handlers"
	TopicTasks       = "tasks"
)

type findings []Finding

func (f *findings) note(topic string, texts ...string) {
	for _, text := range texts {
		*f = append(*f, Finding{Topic: topic, Text: text})
	}
}

func (f *findings) warn(topic string, texts ...string) {
	for _, text := range texts {
		*f = append(*f, Finding{Topic: topic, Text: text, Warning: true})
	}
}

// Findings returns the findings. Those of the ring owner need [ClusterStatus.AddOwner].
func (c *ClusterStatus) Findings() []Finding {
	f := findings{}
	for i := range c.Members {
		if m := &c.Members[i]; m.ClockText() != "" {
			f.warn(TopicClock, fmt.Sprintf("%s  %s: %s of the others; timers may fire early or late. Sync it with NTP",
				m.Name, m.APIAddress, m.ClockText()))
		}
	}
	for i := range c.Missing {
		f = append(f, Finding{Topic: TopicMissing, Text: c.Missing[i].String(), Then: c.Missing[i].Then, Warning: true})
	}
	f.moves(c)
	f.warn(TopicCut, c.Cuts()...)
	f.warn(TopicUnserved, c.Unserved...)
	f.openStates(c.OpenStates)
	// No replica of a lost partition will return or answer; its alert has the fix.
	lost := slices.ContainsFunc(c.Alerts, func(a apitypes.Alert) bool { return a.Name == "partitions_lost" })
	if c.CanLose < 0 && c.WithMaster < c.PartitionCount && !lost {
		f.note(TopicOutage, "calls to partitions without a master fail until a majority of their replicas is up",
			"stale reads may still work: ringmaster call KIND/KEY QUERY --max-lag 1h")
	}
	f.zones(c.Zones)
	f.warn(TopicCertificate, c.CertificateWarnings...)
	f.warn(TopicAccess, c.AccessProblems...)
	if c.Upgrade != "" {
		f.note(TopicUpgrade, c.Upgrade)
	}
	f.handlers(c)
	f.tasks(&c.Tasks)
	return f
}

// moves adds the moves, the ring owner's problems and the hot partitions.
func (f *findings) moves(c *ClusterStatus) {
	if c.MovesUnderWay+c.MovesToCome > 0 {
		f.note(TopicMoves, fmt.Sprintf("%s running, %d pending", countOrNo(c.MovesUnderWay, "move"), c.MovesToCome))
	}
	if c.MovesProposed > 0 {
		f.warn(TopicMoves, english.Count(c.MovesProposed, "move")+" would balance the cluster; review with: ringmaster rebalance plan")
	} else if c.Waits != "" {
		f.warn(TopicMoves, "moves blocked: "+c.Waits)
	}
	// Alerts name the stalled ones.
	joining := slices.DeleteFunc(slices.Clone(c.Joining), func(n apitypes.JoiningNode) bool { return n.Stalled })
	f.note(TopicJoining, apitypes.DescribeJoining(joining)...)
	f.warn(TopicPlacement, c.Problems...)
	for _, name := range c.StillRun {
		f.note(TopicFormer, name+" is no longer a member; you can stop it")
	}
	for _, h := range c.Hot {
		f.note(TopicHot, fmt.Sprintf("hot partition: %d on %s, %s calls/s, %.0f times the mean",
			h.ID, h.Master, english.Thousands(int64(h.CallsPerSec)), h.Times))
	}
}

func countOrNo(n int, noun string) string {
	if n == 0 {
		return "no " + english.Plural(noun)
	}
	return english.Count(n, noun)
}

// nodeStateEnds says what the commands do that end a state of a node.
var nodeStateEnds = map[string]string{
	apitypes.OpenDrained: "end the drain of ", apitypes.OpenLeaving: "keep ", apitypes.OpenQuarantined: "end the quarantine of ",
}

// openStates adds the states that persist until a command ends them, with that command. The list of members already
// describes the states of nodes.
func (f *findings) openStates(states []apitypes.OpenState) {
	for _, s := range states {
		commands := strings.Join(s.EndedBy, "  or  ")
		if end := nodeStateEnds[s.Kind]; end != "" {
			f.note(TopicMemberState, "to "+end+s.Node+": "+commands)
		} else {
			*f = append(*f, Finding{Topic: TopicOpenState, Text: s.Text, Then: "end it with: " + commands, Since: s.Since, Warning: true})
		}
	}
}

// zones adds which zones may fail, and where the masters belong.
func (f *findings) zones(zones []apitypes.ZoneHealth) {
	if len(zones) == 0 {
		return
	}
	var may, mustNot, preferred []string
	for _, z := range zones {
		if name := cmp.Or(z.Name, "(no zone)"); z.CanFail {
			may = append(may, name)
		} else {
			mustNot = append(mustNot, name)
		}
	}
	switch {
	case len(mustNot) == 0:
		f.note(TopicZones, fmt.Sprintf("zones: any one of %s may fail", strings.Join(may, ", ")))
	case len(may) == 0:
		f.note(TopicZones, fmt.Sprintf("zones: none of %s may fail", strings.Join(mustNot, ", ")))
	default:
		f.note(TopicZones, fmt.Sprintf("zones: %s may fail, but not %s", strings.Join(may, " or "), strings.Join(mustNot, " or ")))
	}
	byRank := func(a, b apitypes.ZoneHealth) int { return a.MasterRank - b.MasterRank }
	for _, z := range slices.SortedStableFunc(slices.Values(zones), byRank) {
		if z.MasterRank > 0 {
			preferred = append(preferred, z.Name)
		}
	}
	if len(preferred) > 0 {
		f.note(TopicZones, "masters belong in "+strings.Join(preferred, ", else in "))
	}
}

// slowHandlerMillis and slowHandlerTotalMillis are the mean and total times from which a handler is named while no actor waits.
const slowHandlerMillis, slowHandlerTotalMillis = 5, 1000

// handlers names slow handlers. They run on workers, see docs/concepts/state.md.
func (f *findings) handlers(c *ClusterStatus) {
	var slow []string
	for _, h := range c.Handlers {
		// On a busy machine, a few turns of any handler can look slow.
		isSlow := h.MeanMillis >= slowHandlerMillis && h.MeanMillis*float64(h.Turns) >= slowHandlerTotalMillis
		if len(slow) < 3 && (isSlow || (c.Workers.Waiting > 0 && h.MeanMillis >= 0.1)) {
			slow = append(slow, fmt.Sprintf("%s.%s (%.1f ms)", h.Kind, h.Method, h.MeanMillis))
		}
	}
	if len(slow) > 0 {
		f.note(TopicHandlers, "slow handlers, mean time: "+strings.Join(slow, ", "))
	}
	switch w := c.Workers; {
	case w.Waiting > 0:
		f.note(TopicHandlers,
			fmt.Sprintf("workers: %d in use, %s waiting, mean wait %.1f ms", w.Busy, english.Count(w.Waiting, "actor"), w.WaitMillis))
	case w.Busy > 0 && len(slow) > 0:
		f.note(TopicHandlers, fmt.Sprintf("workers: %d in use, no actor waiting", w.Busy))
	}
}

// tasks counts the tasks, if there are any.
func (f *findings) tasks(t *apitypes.TaskStates) {
	if t.Total() == 0 {
		return
	}
	rare := ""
	if t.Finishing > 0 {
		rare = fmt.Sprintf(", %d finishing on a former master", t.Finishing)
	}
	if t.Stuck > 0 {
		rare += fmt.Sprintf(", %d stuck", t.Stuck)
	}
	f.note(TopicTasks,
		fmt.Sprintf("tasks: %d running, %d waiting, %d retrying%s; see 'ringmaster tasks'", t.Running, t.Waiting, t.Retrying, rare))
}
