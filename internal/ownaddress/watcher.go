package ownaddress

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/files"
)

const (
	// addressFile, in the data directory, has the last address that worked.
	addressFile = "address"
	// lookInterval is how often a node checks its address, and settledInterval how often while that address works.
	lookInterval    = 2 * time.Second
	settledInterval = 10 * time.Second
	// A peer must stay in contact without a link for linkPatience before that counts: a link usually takes milliseconds.
	linkPatience = 3 * time.Second
	// contactLasts is how long a contact counts. Gossip tries a missing member about every 5 s, and a full exchange takes place every 15 s.
	contactLasts = 20 * time.Second
	// contactsMax limits the contacts that a node remembers.
	contactsMax = 1024
)

// Config describes a node to its Watcher.
type Config struct {
	// Dir is the data directory; empty if the node has none.
	Dir  string
	Join []string
	// Fixed is the address that the operator has chosen, if any. The Watcher then only reports problems.
	Fixed netip.Addr
	// Registered is the node's address in its cluster's table. It stands in for the last one that worked, until one is stored.
	Registered netip.Addr
	// Members returns the addresses of the cluster's other members, by node ID.
	Members func() map[string]netip.Addr
	// Links returns this machine's end of the links from and to other nodes, by node ID.
	Links func() (accepted, dialed map[string]net.Addr)
	// Certified is for Evidence.
	Certified func(netip.Addr) bool
	Network   func(context.Context) Network
	// Moves receives the new address if the node should restart. It is nil if nobody restarts the node.
	Moves  chan<- netip.Addr
	Logger *slog.Logger
}

// A Watcher chooses a node's address, and notices when the node needs another one. Reached and Problem may be called from any goroutine.
type Watcher struct {
	cfg     Config
	join    []netip.Addr
	current netip.Addr
	// unrouted is Evidence.Unrouted.
	unrouted bool
	// worked is the evidence, and stored what the next start will take for it.
	worked, stored netip.Addr
	nextLook       time.Time

	// mu guards the following fields.
	mu       sync.Mutex
	contacts map[contact]period
	problem  Problem
}

// A contact is a peer's gossip stream to this node, or this node's link to a peer, at one of the machine's addresses.
type contact struct {
	nodeID   string
	local    netip.Addr
	accepted bool
}

type period struct{ first, last time.Time }

// A Problem is a reason why peers can't reach the node. Message follows the node's name, and is empty if there is no problem.
type Problem struct{ Message, Fix string }

// Start chooses the address of a starting node.
func Start(ctx context.Context, cfg Config) (*Watcher, Choice) {
	w := &Watcher{cfg: cfg, current: cfg.Fixed, contacts: map[contact]period{}}
	if cfg.Fixed.IsValid() {
		return w, Choice{Addr: cfg.Fixed}
	}
	w.join = Addrs(Resolve(ctx, cfg.Join))
	if cfg.Dir != "" {
		// Without a readable file, the other evidence decides.
		text, _ := os.ReadFile(filepath.Join(cfg.Dir, addressFile))
		w.stored, _ = netip.ParseAddr(strings.TrimSpace(string(text)))
	}
	members := cfg.Members()
	w.worked = w.stored
	if !w.worked.IsValid() && len(members) > 0 { // a node that is alone registers any guess
		w.worked = cfg.Registered
	}
	n := cfg.Network(ctx)
	choice := Choose(n, w.evidence(members))
	w.current = choice.Addr
	w.unrouted = choice.Basis == Guess && !n.startsDefaultRoute(choice.Addr)
	return w, choice
}

func (w *Watcher) evidence(members map[string]netip.Addr) Evidence {
	return Evidence{
		Join: w.join, Members: slices.SortedFunc(maps.Values(members), netip.Addr.Compare), Worked: w.worked,
		Certified: w.cfg.Certified, Current: w.current, Unrouted: w.unrouted,
	}
}

// Reached records a gossip stream from a peer that has the cluster's key.
func (w *Watcher) Reached(nodeID string, local net.Addr) {
	w.record(contact{nodeID: nodeID, local: IPOf(local.String()), accepted: true})
}

func (w *Watcher) record(c contact) {
	if c.local.IsLoopback() {
		return // it says nothing about other machines
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	p, known := w.contacts[c]
	p.last = time.Now()
	if !known {
		p.first = p.last
	}
	if known || len(w.contacts) < contactsMax {
		w.contacts[c] = p
	}
}

// readLinks returns the IDs of the nodes that have a link to this one, and records this node's own links as contacts.
func (w *Watcher) readLinks(n Network) (linked []string) {
	accepted, dialed := w.cfg.Links()
	// A link outlives a lost address until it times out, and one over loopback proves nothing.
	offered := map[netip.Addr]bool{}
	for nodeID, local := range accepted {
		ip := IPOf(local.String())
		if _, checked := offered[ip]; !checked {
			offered[ip] = n.offers(ip)
		}
		if offered[ip] {
			linked = append(linked, nodeID)
		}
	}
	for nodeID, local := range dialed {
		w.record(contact{nodeID: nodeID, local: IPOf(local.String())})
	}
	return linked
}

// lasting returns the contacts that have gone on without a link, in a fixed order.
func (w *Watcher) lasting(linked []string) (list []contact) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for c, p := range w.contacts {
		switch {
		case slices.Contains(linked, c.nodeID) || time.Since(p.last) > contactLasts:
			delete(w.contacts, c)
		case p.last.Sub(p.first) >= linkPatience:
			list = append(list, c)
		}
	}
	slices.SortFunc(list, func(a, b contact) int { return a.local.Compare(b.local) })
	return list
}

// Problem returns the result of the last check.
func (w *Watcher) Problem() Problem {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.problem
}

// Run checks the address until the context ends.
func (w *Watcher) Run(ctx context.Context) {
	ticker := time.NewTicker(lookInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			w.look(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// look gathers the evidence, and acts on the choice.
func (w *Watcher) look(ctx context.Context) {
	n := w.cfg.Network(ctx)
	linked := w.readLinks(n)
	contacts := w.lasting(linked)
	if w.cfg.Fixed.IsValid() {
		w.report(w.missingLink(contacts))
		return
	}
	settled := len(linked) > 0 && w.worked == w.current && w.Problem() == Problem{} && len(contacts) == 0
	if settled && time.Now().Before(w.nextLook) {
		return
	}
	w.nextLook = time.Now().Add(settledInterval)
	if len(linked) == 0 {
		// A name that fails to resolve has not changed its meaning.
		if join := Addrs(Resolve(ctx, w.cfg.Join)); len(join) > 0 {
			w.join = join
		}
	}
	members := w.cfg.Members()
	e := w.evidence(members)
	e.Linked = len(linked) > 0 && n.offers(w.current)
	for _, c := range contacts {
		switch _, member := members[c.nodeID]; {
		case !member && len(members) > 0: // the members, which may only be down, matter more than a new node on another network
		case c.accepted:
			e.Reached = append(e.Reached, c.local)
		default:
			e.Dialed = append(e.Dialed, c.local)
		}
	}
	choice := Choose(n, e)
	switch {
	case ctx.Err() != nil: // the lookups were cut short
	case choice.Addr != w.current:
		w.move(ctx, choice)
	case !n.Has(w.current):
		w.report(Problem{
			Message: fmt.Sprintf("advertises %s, which its machine no longer has", w.current),
			Fix:     "bring that network back, or restart the node with another --advertise",
		})
	default:
		if e.Linked {
			w.worked = w.current
			_ = w.store(w.current) // the next check tries again, and the table has the address too
		}
		w.report(w.missingLink(contacts))
	}
}

// move has the node restarted, or else tells the operator to do that.
func (w *Watcher) move(ctx context.Context, to Choice) {
	p := Problem{
		Message: fmt.Sprintf("advertises %s, but should use %s: %s", w.current, to.Addr, to.Basis),
		Fix:     fmt.Sprintf("restart the node, or set Advertise (--advertise) to %s", to.Addr),
	}
	var err error
	if to.proven() {
		err = w.store(to.Addr) // the next start has no contacts yet
	}
	switch {
	case err != nil:
		p.Fix = fmt.Sprintf("set --advertise to %s; the node cannot store its address: %v", to.Addr, err)
	case w.cfg.Dir == "":
		p.Fix = fmt.Sprintf("set Advertise (--advertise) to %s", to.Addr)
	case w.cfg.Moves != nil:
		w.cfg.Logger.Warn("the node's address has changed; restarting the node", "was", w.current, "address", to.Addr, "reason", to.Basis)
		select {
		case w.cfg.Moves <- to.Addr:
			<-ctx.Done()
		case <-ctx.Done():
		}
		return
	}
	w.report(p)
}

// missingLink reports a peer that reaches the node only at another address.
func (w *Watcher) missingLink(contacts []contact) Problem {
	if i := slices.IndexFunc(contacts, func(c contact) bool { return c.accepted && c.local != w.current }); i >= 0 {
		return Problem{
			Message: fmt.Sprintf("advertises %s, but a node that reaches it at %s has no link to it", w.current, contacts[i].local),
			Fix:     "open the peer port at the first address, or set --advertise to an address that all nodes reach",
		}
	}
	return Problem{}
}

func (w *Watcher) report(p Problem) {
	w.mu.Lock()
	before := w.problem
	w.problem = p
	w.mu.Unlock()
	if p != before && p.Message != "" {
		w.cfg.Logger.Warn("peers may not reach this node", "cause", "the node "+p.Message, "fix", p.Fix)
	}
}

func (w *Watcher) store(ip netip.Addr) error {
	if w.cfg.Dir == "" || ip == w.stored {
		return nil
	}
	if err := files.Replace(filepath.Join(w.cfg.Dir, addressFile), []byte(ip.String()+"\n"), 0o600); err != nil {
		return err
	}
	w.stored = ip
	return nil
}

type movesKey struct{}

// WithMoves returns a context for cluster.Start, whose caller promises to restart the node when the channel receives an address.
// The node of another program is never restarted or stopped for its address.
func WithMoves(ctx context.Context, moves chan<- netip.Addr) context.Context {
	return context.WithValue(ctx, movesKey{}, moves)
}

// MovesOf returns the channel of [WithMoves], or nil.
func MovesOf(ctx context.Context) chan<- netip.Addr {
	moves, _ := ctx.Value(movesKey{}).(chan<- netip.Addr)
	return moves
}
