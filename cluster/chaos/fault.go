package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
)

// fault is a type of fault. begin injects it, or returns nil if that is not possible now.
type fault struct {
	name, about string
	// processes: the fault needs control over processes. waits: its end waits until the
	// cluster has recovered, and no other fault may occur until then.
	processes, waits bool
	begin            func(r *run, rng *rand.Rand, length time.Duration) (*injection, error)
}

// injection is a fault that has begun.
type injection struct {
	// nodes are those that it is aimed at.
	nodes []string
	// text describes its beginning, and after its end.
	text, after string
	end         func() error
}

// networkHeals describes the end of a fault of links.
const networkHeals = "the network heals"

// nodesAre starts a sentence about one or two nodes.
func nodesAre(names []string) string {
	if len(names) == 1 {
		return names[0] + " is"
	}
	return strings.Join(names, " and ") + " are"
}

// Faults returns the names and descriptions of all faults.
func Faults() map[string]string {
	all := map[string]string{}
	for _, f := range faults() {
		all[f.name] = f.about
	}
	return all
}

func allowedFaults(t Target) []string {
	var names []string
	for _, f := range faults() {
		if !f.processes || t.Control() != nil {
			names = append(names, f.name)
		}
	}
	return names
}

func faults() []fault {
	return []fault{
		{"kill", "kill -9 of one or two nodes", true, false, kill},
		{"kill-all", "kill -9 of all nodes at once", true, false, killAll},
		{"pause", "one or two nodes hang for a while", true, false, pause},
		{"restart", "rolling restart of all nodes", true, true, restart},
		{"wipe", "a node loses its data and rejoins under its name", true, true, wipe},
		{"set-back", "a node's data is replaced by an older copy", true, true, setBack},
		{"scale", "a node joins or leaves", true, true, scale},
		{"scale-kill", "a node joins or leaves, and another is killed during the moves", true, true, scaleKill},
		{"split", "the network splits into two or three groups", false, false, split},
		{"isolate", "one node is disconnected from all others", false, false, isolate},
		{"one-way", "one node can only receive, or only send", false, false, oneWay},
		{"pair", "two nodes are disconnected from each other", false, false, pair},
		{"gossip", "all gossip is lost, and nothing else", false, false, gossipLost},
		{"slow", "messages to one node are delayed", false, false, slowLinks},
		{"loss", "links break repeatedly, and some gossip is lost", false, false, lossy},
		{"disk-slow", "slow disk on one node or on all", false, false, diskSlow},
		{"disk-full", "a full disk, which stops the node", true, false, diskFull},
		{"disk-fail", "a failing disk, which stops the node", true, false, diskFail},
		{"clock", "the clock of a node jumps or drifts", false, false, clock},
	}
}

// running returns the nodes that no current fault has stopped. A second fault would have no effect on the others.
func (r *run) running() []string {
	return slices.DeleteFunc(slices.Clone(r.nodes()), func(name string) bool { return slices.Contains(r.stopped, name) })
}

// pick returns n different nodes.
func pick(rng *rand.Rand, names []string, n int) []string {
	names = slices.Clone(names)
	rng.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names[:min(n, len(names))]
}

// some returns one node, or sometimes two.
func some(rng *rand.Rand, names []string) []string {
	if rng.IntN(4) == 0 {
		return pick(rng, names, 2)
	}
	return pick(rng, names, 1)
}

func kill(r *run, rng *rand.Rand, _ time.Duration) (*injection, error) {
	victims := some(rng, r.running())
	if err := forEach(victims, r.control.Kill); err != nil {
		return nil, err
	}
	r.stopped = append(r.stopped, victims...)
	end := func() error { return r.startAll(victims) }
	return &injection{victims, nodesAre(victims) + " killed", nodesAre(victims) + " started again", end}, nil
}

func killAll(r *run, _ *rand.Rand, _ time.Duration) (*injection, error) {
	victims := r.running()
	if err := forEach(victims, r.control.Kill); err != nil {
		return nil, err
	}
	r.stopped = append(r.stopped, victims...)
	return &injection{victims, "all nodes are killed", "all nodes are started again", func() error { return r.startAll(victims) }}, nil
}

func pause(r *run, rng *rand.Rand, _ time.Duration) (*injection, error) {
	victims := some(rng, r.running())
	if err := forEach(victims, r.control.Pause); err != nil {
		return nil, err
	}
	end := func() error { return forEach(victims, r.control.Resume) }
	return &injection{victims, nodesAre(victims) + " paused", nodesAre(victims) + " resumed", end}, nil
}

func restart(r *run, rng *rand.Rand, _ time.Duration) (*injection, error) {
	order := pick(rng, r.running(), len(r.running()))
	end := func() error { return forEach(order, r.restartNode) }
	return &injection{order, "a rolling restart is about to begin: " + strings.Join(order, ", "), "all nodes have restarted", end}, nil
}

// restartNode stops a node gracefully, starts it, and waits until it can serve.
func (r *run) restartNode(name string) error {
	ctx, cancel := context.WithTimeout(r.ctx, r.cfg.Patience)
	defer cancel()
	if err := r.control.Stop(ctx, name); err != nil {
		return err
	}
	if err := r.control.Start(ctx, name); err != nil {
		return err
	}
	return r.awaitReady(name)
}

func wipe(r *run, rng *rand.Rand, _ time.Duration) (*injection, error) {
	// A replica is lost for good, so all others must exist, now and until it is rebuilt.
	if len(r.running()) < 3 || !r.target.Whole(r.ctx) {
		return nil, nil
	}
	victim := pick(rng, r.running(), 1)
	if err := r.control.Kill(victim[0]); err != nil {
		return nil, err
	}
	if err := r.control.Wipe(victim[0]); err != nil {
		return nil, err
	}
	return &injection{victim, victim[0] + " is killed and loses its data", victim[0] + " is back", func() error {
		if err := r.startAll(victim); err != nil {
			return err
		}
		return r.awaitWhole()
	}}, nil
}

func setBack(r *run, rng *rand.Rand, _ time.Duration) (*injection, error) {
	// As with wipe, the lost writes are lost for good.
	if len(r.running()) < 3 || !r.target.Whole(r.ctx) {
		return nil, nil
	}
	victim := pick(rng, r.running(), 1)
	err := r.control.Kill(victim[0])
	if err == nil {
		err = r.control.Save(victim[0])
	}
	if err == nil {
		err = r.startAll(victim)
	}
	text := victim[0] + " is killed, its data is copied, and it starts again"
	return &injection{victim, text, victim[0] + " has restarted with the older copy of its data", func() error {
		if err := r.control.Kill(victim[0]); err != nil {
			return err
		}
		if err := r.control.SetBack(victim[0]); err != nil {
			return err
		}
		if err := r.startAll(victim); err != nil {
			return err
		}
		return r.awaitWhole()
	}}, err
}

// scale adds or removes a node. Its end waits until all moves have finished.
func scale(r *run, rng *rand.Rand, _ time.Duration) (*injection, error) {
	if !r.target.Whole(r.ctx) {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(r.ctx, 2*r.cfg.Patience)
	if names := r.running(); len(names) > r.least && (len(names) >= r.least+2 || rng.IntN(2) == 0) {
		victim := pick(rng, names, 1)[0]
		return &injection{[]string{victim}, victim + " is about to be decommissioned", victim + " has left", func() error {
			defer cancel()
			return r.control.Shrink(ctx, victim)
		}}, nil
	}
	name, err := r.control.Grow(ctx)
	cancel()
	return &injection{[]string{name}, name + " joins", name + " has joined", r.awaitWhole}, err
}

// scaleKill kills a node at a random moment of a move and restarts it.
func scaleKill(r *run, rng *rand.Rand, _ time.Duration) (*injection, error) {
	move, err := scale(r, rng, 0)
	if move == nil || err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(r.running(), func(n string) bool { return n == move.nodes[0] })
	victim := pick(rng, others, 1)[0]
	after := time.Duration(rng.IntN(4000)) * time.Millisecond
	down := time.Duration(rng.IntN(3000)) * time.Millisecond
	text := fmt.Sprintf("%s, and %s will be killed", move.text, victim)
	return &injection{append(move.nodes, victim), text, move.after + ", and " + victim + " is started again", func() error {
		killed := make(chan error, 1)
		go func() {
			r.pause(r.ctx, after)
			err := r.control.Kill(victim)
			r.pause(r.ctx, down)
			killed <- errors.Join(err, r.startAll([]string{victim}))
		}()
		err := move.end()
		return errors.Join(err, <-killed)
	}}, nil
}

// links returns faults of the links from one node to others.
func links(say func(l *cluster.LinkFault), to ...string) []cluster.LinkFault {
	var all []cluster.LinkFault
	for _, t := range to {
		l := cluster.LinkFault{To: t}
		say(&l)
		all = append(all, l)
	}
	return all
}

func drop(l *cluster.LinkFault) { l.Drop = true }

// cut disconnects groups of nodes from each other.
func (r *run) cut(length time.Duration, groups ...[]string) func() error {
	perNode := map[string]cluster.InjectedFaults{}
	for i, group := range groups {
		others := append(slices.Concat(groups[:i]...), slices.Concat(groups[i+1:]...)...)
		for _, name := range group {
			perNode[name] = cluster.InjectedFaults{Links: links(drop, others...)}
		}
	}
	return r.disturb(perNode, length)
}

func split(r *run, rng *rand.Rand, length time.Duration) (*injection, error) {
	names := pick(rng, r.running(), len(r.running()))
	if len(names) < 2 {
		return nil, nil
	}
	at := 1 + rng.IntN(len(names)-1)
	groups := [][]string{names[:at], names[at:]}
	if len(groups[1]) > 1 && rng.IntN(3) == 0 {
		groups = [][]string{groups[0], groups[1][:1], groups[1][1:]}
	}
	var text []string
	for _, g := range groups {
		text = append(text, strings.Join(g, ","))
	}
	return &injection{names, "the network splits into " + strings.Join(text, " | "), networkHeals, r.cut(length, groups...)}, nil
}

func isolate(r *run, rng *rand.Rand, length time.Duration) (*injection, error) {
	names := pick(rng, r.running(), len(r.running()))
	return &injection{names[:1], names[0] + " is disconnected", networkHeals, r.cut(length, names[:1], names[1:])}, nil
}

func oneWay(r *run, rng *rand.Rand, length time.Duration) (*injection, error) {
	names := pick(rng, r.running(), len(r.running()))
	lone, others := names[0], names[1:]
	if rng.IntN(2) == 0 {
		end := r.disturb(map[string]cluster.InjectedFaults{lone: {Links: links(drop, others...)}}, length)
		return &injection{names[:1], lone + " cannot send", networkHeals, end}, nil
	}
	perNode := map[string]cluster.InjectedFaults{}
	for _, o := range others {
		perNode[o] = cluster.InjectedFaults{Links: links(drop, lone)}
	}
	return &injection{names[:1], lone + " cannot receive", networkHeals, r.disturb(perNode, length)}, nil
}

func pair(r *run, rng *rand.Rand, length time.Duration) (*injection, error) {
	two := pick(rng, r.running(), 2)
	if len(two) < 2 {
		return nil, nil
	}
	end := r.disturb(map[string]cluster.InjectedFaults{two[0]: {Links: links(drop, two[1])}, two[1]: {Links: links(drop, two[0])}},
		length)
	return &injection{two, nodesAre(two) + " disconnected from each other", networkHeals, end}, nil
}

func (r *run) everywhere(u cluster.InjectedFaults, length time.Duration) func() error {
	perNode := map[string]cluster.InjectedFaults{}
	for _, name := range r.running() {
		perNode[name] = u
	}
	return r.disturb(perNode, length)
}

func gossipLost(r *run, _ *rand.Rand, length time.Duration) (*injection, error) {
	end := r.everywhere(cluster.InjectedFaults{Links: links(func(l *cluster.LinkFault) { l.Drop, l.Plane = true, "gossip" }, "*")},
		length)
	return &injection{r.running(), "all gossip is lost", networkHeals, end}, nil
}

func slowLinks(r *run, rng *rand.Rand, length time.Duration) (*injection, error) {
	to := pick(rng, r.running(), 1)[0]
	delay := 5 + rng.Int64N(300)
	end := r.everywhere(cluster.InjectedFaults{
		Links: links(func(l *cluster.LinkFault) { l.DelayMs, l.JitterMs = delay, delay/2 }, to),
	}, length)
	text := fmt.Sprintf("messages to %s are delayed by %d to %d ms", to, delay, delay+delay/2)
	return &injection{[]string{to}, text, networkHeals, end}, nil
}

func lossy(r *run, rng *rand.Rand, length time.Duration) (*injection, error) {
	percent := 1 + rng.Int64N(10)
	end := r.everywhere(cluster.InjectedFaults{Links: links(func(l *cluster.LinkFault) { l.LossPercent = percent }, "*")}, length)
	return &injection{r.running(), fmt.Sprintf("%d %% of all network writes are lost", percent), networkHeals, end}, nil
}

func diskSlow(r *run, rng *rand.Rand, length time.Duration) (*injection, error) {
	victims := some(rng, r.running())
	ms := 10 + rng.Int64N(400)
	if rng.IntN(4) == 0 {
		victims = r.running()
	}
	perNode := map[string]cluster.InjectedFaults{}
	for _, v := range victims {
		perNode[v] = cluster.InjectedFaults{DiskSlowMs: ms}
	}
	end := r.disturb(perNode, length)
	text := fmt.Sprintf("each sync takes %d ms longer on %s", ms, strings.Join(victims, ", "))
	return &injection{victims, text, "syncs are fast again", end}, nil
}

func diskFull(r *run, rng *rand.Rand, length time.Duration) (*injection, error) {
	victims := pick(rng, r.running(), 1)
	r.disturb(map[string]cluster.InjectedFaults{victims[0]: {DiskFull: true}}, length)
	return r.brokenDisk(victims[0], "is full"), nil
}

func diskFail(r *run, rng *rand.Rand, length time.Duration) (*injection, error) {
	victims := pick(rng, r.running(), 1)
	r.disturb(map[string]cluster.InjectedFaults{victims[0]: {DiskFailing: true}}, length)
	return r.brokenDisk(victims[0], "fails"), nil
}

// brokenDisk returns a disk fault that ends with a restart. A node that has not noticed the fault is killed first.
func (r *run) brokenDisk(name, how string) *injection {
	victims := []string{name}
	r.stopped = append(r.stopped, name)
	return &injection{victims, "the disk of " + name + " " + how, name + " is started again with a working disk", func() error {
		if err := r.control.Kill(name); err != nil {
			return err
		}
		return r.startAll(victims)
	}}
}

func clock(r *run, rng *rand.Rand, length time.Duration) (*injection, error) {
	victim := pick(rng, r.running(), 1)[0]
	after := "the clock of " + victim + " is right again"
	if rng.IntN(2) == 0 {
		ms := rng.Int64N(10_000) - 5000
		end := r.disturb(map[string]cluster.InjectedFaults{victim: {ClockOffsetMs: ms}}, length)
		return &injection{[]string{victim}, fmt.Sprintf("the clock of %s jumps by %d ms", victim, ms), after, end}, nil
	}
	ppm := rng.Int64N(400_000) - 200_000
	end := r.disturb(map[string]cluster.InjectedFaults{victim: {ClockDriftPPM: ppm}}, length)
	return &injection{[]string{victim}, fmt.Sprintf("the clock of %s drifts by %.1f %%", victim, float64(ppm)/1e4), after, end}, nil
}
