package playground

import (
	"errors"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/labcluster"
)

// Limits of a run. They also bound its frames, sentences and history, which grow only with ticks and commands.
const (
	// tickTime is the virtual time from one frame to the next.
	tickTime    = 100 * time.Millisecond
	ticksMax    = int(10 * time.Minute / tickTime)
	commandsMax = 200
	nodesMax    = 6
	linkMax     = 8 << 10
)

// The verbs of commands. All but the last two take a node.
const (
	kill    = "kill"
	restart = "restart"
	pause   = "pause"
	resume  = "resume"
	isolate = "isolate"
	heal    = "heal"
	add     = "add"
	call    = "call"
)

// Script decides a run.
type Script struct {
	// Release is the version of Ringmaster, since a seed means another run in each.
	Release string
	Lab     string
	Seed    uint64
	// Defect is that of a challenge, or empty.
	Defect string

	// commands are in the order of their ticks, and all before end.
	commands []command
	// end is the last tick that the link's author has seen. trace is the run's hash there, or empty.
	end   int
	trace string
}

// command is what the user did right after the frame of a tick.
type command struct {
	tick int
	verb string
	// node is an index, or -1 if the verb takes none.
	node int
}

func (c command) String() string {
	if c.node < 0 {
		return fmt.Sprintf("%d.%s", c.tick, c.verb)
	}
	return fmt.Sprintf("%d.%s.%s", c.tick, c.verb, nodeName(c.node))
}

func nodeName(node int) string { return "n" + strconv.Itoa(node+1) }

// Link returns the script as text that needs no quotes in a URL or a shell. Its parts are the release, lab, seed, defect,
// commands, end, trace, and a checksum of all but the release.
func (s Script) Link() string {
	var commands []string
	for _, c := range s.commands {
		commands = append(commands, c.String())
	}
	body := fmt.Sprintf("%s/%d/%s/%s/%d/%s", s.Lab, s.Seed, s.Defect, strings.Join(commands, ","), s.end, s.trace)
	return s.Release + "/" + body + "/" + checksum(body)
}

func checksum(text string) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(text))) }

var (
	releaseSyntax = regexp.MustCompile(`^\d{1,4}\.\d{1,4}\.\d{1,4}(-[a-z0-9.]{1,20})?$`)
	plainSyntax   = regexp.MustCompile(`^[\w.,/-]+$`)
	bodySyntax    = regexp.MustCompile(`^([a-z]+)/(\d+)/([a-z-]*)/([a-z0-9.,]*)/(\d{1,4})/([0-9a-f]{16}|)$`)
	commandSyntax = regexp.MustCompile(`^(\d{1,4})\.(?:(add|call)|(kill|restart|pause|resume|isolate|heal)\.n([1-9]))$`)

	errDamaged = errors.New("the link is damaged or incomplete; copy all of it again")
)

// OtherReleaseError refuses a link that another release has made.
type OtherReleaseError struct {
	from, release string
	// Command replays the link with the program of its release. It is empty if the link would need quotes in a shell.
	Command string
}

func (e *OtherReleaseError) Error() string {
	return fmt.Sprintf("the link is from Ringmaster %s, and this is %s, which would play another run; replay it with the program of %s",
		e.from, e.release, e.from)
}

// ParseLink reads a link of the given release, with or without the address of the page. The text of its errors quotes nothing of
// the link except a well-formed release.
func ParseLink(link, release string) (Script, error) {
	if len(link) > linkMax {
		return Script{}, errDamaged
	}
	link = strings.TrimSpace(link[strings.LastIndex(link, "#")+1:])
	from, rest, _ := strings.Cut(link, "/")
	if from != release && rest != "" && releaseSyntax.MatchString(from) {
		err := &OtherReleaseError{from: from, release: release}
		if plainSyntax.MatchString(link) {
			err.Command = "ringmaster lab --replay " + link
		}
		return Script{}, err
	}
	last := strings.LastIndex(rest, "/")
	if from != release || last < 0 || rest[last+1:] != checksum(rest[:last]) {
		return Script{}, errDamaged
	}
	s, ok := parseBody(rest[:last])
	if !ok || s.validate() != nil {
		return Script{}, errDamaged
	}
	s.Release = release
	return s, nil
}

func parseBody(body string) (s Script, ok bool) {
	m := bodySyntax.FindStringSubmatch(body)
	if m == nil {
		return s, false
	}
	seed, err := strconv.ParseUint(m[2], 10, 64)
	s = Script{Lab: m[1], Seed: seed, Defect: m[3], end: number(m[5]), trace: m[6]}
	if m[4] != "" {
		s.commands, ok = parseCommands(m[4])
		return s, ok && err == nil
	}
	return s, err == nil
}

func parseCommands(text string) (list []command, ok bool) {
	for one := range strings.SplitSeq(text, ",") {
		m := commandSyntax.FindStringSubmatch(one)
		if m == nil {
			return nil, false
		}
		list = append(list, command{tick: number(m[1]), verb: m[2] + m[3], node: number(m[4]) - 1})
	}
	return list, true
}

// number returns the value of a few digits, and 0 for none.
func number(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}

// validate checks the script against the limits, and each command against the nodes that exist by then.
func (s Script) validate() error {
	cfg, found := labcluster.Config(s.Lab)
	switch {
	case !found || challengeOf(s.Defect) < 0:
		return errors.New("the lab or the defect is unknown")
	case s.end > ticksMax:
		return errors.New("a run ends after ten minutes; start again")
	case len(s.commands) > commandsMax:
		return fmt.Errorf("a run takes at most %d commands; rewind it, or start again", commandsMax)
	}
	nodes, tick := cfg.Nodes, 0
	for _, c := range s.commands {
		if c.verb == add {
			nodes++
		}
		switch {
		case c.tick < tick || c.tick >= s.end:
			return errors.New("the commands are out of order")
		case c.node >= nodes:
			return fmt.Errorf("the cluster has no node %s", nodeName(c.node))
		case nodes > nodesMax:
			return fmt.Errorf("the playground has room for %d nodes", nodesMax)
		}
		tick = c.tick
	}
	return nil
}

// before returns the commands that lead to the frame of a tick.
func (s Script) before(tick int) []command {
	n := 0
	for n < len(s.commands) && s.commands[n].tick < tick {
		n++
	}
	return s.commands[:n:n]
}

// until returns the script that ends with one of its frames.
func (s Script) until(f *frame) Script {
	s.commands = s.before(f.Tick)
	s.end, s.trace = f.Tick, f.Trace
	return s
}

// cluster returns the configuration of the script's lab.
func (s Script) cluster() sim.Config {
	cfg, _ := labcluster.Config(s.Lab) // validate has found it
	return cfg
}

// agrees reports whether two scripts give the same frames up to a tick.
func (s Script) agrees(other Script, tick int) bool {
	return s.Lab == other.Lab && s.Seed == other.Seed && s.Defect == other.Defect && slices.Equal(s.before(tick), other.before(tick))
}

// with returns the script in which the user does something, such as "kill.n2", at a tick. What came later is dropped.
func (s Script) with(tick int, action string) (Script, error) {
	added, ok := parseCommands(fmt.Sprintf("%d.%s", tick, action))
	if !ok || len(added) != 1 {
		return s, errors.New("the command is unknown")
	}
	s.commands = append(s.before(tick), added...)
	s.end, s.trace = tick+1, ""
	return s, s.validate()
}
