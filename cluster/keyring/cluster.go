package keyring

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

const (
	// askTimeout limits one request to another member, and responseMax its response.
	askTimeout  = 5 * time.Second
	responseMax = 1 << 20
)

// Peer is a member of the cluster.
type Peer struct {
	Name   string
	NodeID string
	// Address is where its API listens.
	Address string
	Self    bool
	// Down means that it does not run, as far as this node knows.
	Down bool
}

// Cluster changes the keys of all members.
type Cluster struct {
	// Own has the keys of this node.
	Own *Node
	// Peers returns all members, this node included.
	Peers func(ctx context.Context) ([]Peer, error)
	// Do sends a request to another member, over TLS if the nodes use it.
	Do func(*http.Request) (*http.Response, error)
	// TLS means that the API of the members needs https.
	TLS bool
}

// List returns the keys of all members.
func (c *Cluster) List(ctx context.Context) (*View, error) {
	members, err := c.ask(ctx, nil)
	if err != nil {
		return nil, err
	}
	v := &View{Node: selfOf(members), Members: members}
	v.Complete, v.Message = summary(members)
	return v, nil
}

// Change applies one of the changes to all members.
func (c *Cluster) Change(ctx context.Context, change string, m *Request) (*View, error) {
	if len(c.Own.IDs()) == 0 {
		return nil, conflict("%v", ErrNotEncrypted)
	}
	id, err := idOf(m.Key)
	if err != nil {
		return nil, err
	}
	members, err := c.ask(ctx, nil)
	if err != nil {
		return nil, err
	}
	order := &Request{Change: change, Key: id}
	if change == Add {
		order.Key, err = c.keyText(m.Key, id, members)
	} else {
		err = check(members, change, id, m.Force)
	}
	if err != nil {
		return nil, err
	}
	members, err = c.ask(ctx, order)
	if err != nil {
		return nil, err
	}
	v := &View{Node: selfOf(members), Key: id, Members: members}
	v.Complete, v.Message = outcome(members, change, id)
	return v, nil
}

func selfOf(members []Member) string {
	for _, m := range members {
		if m.self {
			return m.Name
		}
	}
	return ""
}

// idOf returns the ID of a key that was given as such or by its ID.
func idOf(text string) (string, error) {
	if gossip.IsKeyID(text) {
		return strings.ToLower(text), nil
	}
	key, err := gossip.DecodeKey(text)
	if err != nil {
		return "", invalid("%v; an ID from 'ringmaster keyring list' works, too", err)
	}
	return gossip.KeyID(key), nil
}

// keyText returns a key in full, for members that do not have it.
func (c *Cluster) keyText(text, id string, members []Member) (string, error) {
	if !gossip.IsKeyID(text) {
		return text, nil
	}
	if key := c.Own.Key(id); key != nil {
		return gossip.EncodeKey(key), nil
	}
	for _, m := range members {
		if slices.Contains(m.Keys, id) {
			return "", conflict("this node does not have key %s, but %s does: add --addr %s", id, m.Name, m.address)
		}
	}
	return "", notFound(id, members)
}

// check returns an error if a change would exclude a member from gossip.
func check(members []Member, change, id string, force bool) error {
	if !slices.ContainsFunc(members, func(m Member) bool { return slices.Contains(m.Keys, id) }) {
		return notFound(id, members)
	}
	if force {
		return nil
	}
	for _, m := range members {
		switch {
		case m.Problem != "" && change == Use:
			return conflict("%s has not confirmed key %s: %s. Start it, run 'ringmaster keyring add %s' and then this command again. "+
				"With --force, %s must get the gossip.key of another node before it starts", m.Name, id, m.Problem, id, m.Name)
		case m.Problem != "":
			return conflict("%s has not confirmed the newer key: %s. Start it, then run this command again. "+
				"With --force, %s must get the gossip.key of another node before it starts", m.Name, m.Problem, m.Name)
		case change == Use && !slices.Contains(m.Keys, id):
			return conflict("%s does not have key %s; first run 'ringmaster keyring add %s'", m.Name, id, id)
		case change == Remove && m.encrypts(id):
			other := "KEY"
			if len(m.Keys) == 2 {
				other = m.Keys[1]
			}
			return conflict("%s encrypts with key %s; first run 'ringmaster keyring use %s'", m.Name, id, other)
		}
	}
	return nil
}

// ask sends a change to all members, or only reads their keys if it is nil.
func (c *Cluster) ask(ctx context.Context, change *Request) ([]Member, error) {
	peers, err := c.Peers(ctx)
	if err != nil {
		return nil, err
	}
	members := make([]Member, len(peers))
	var running sync.WaitGroup
	for i, p := range peers {
		running.Go(func() {
			m, err := c.askPeer(ctx, p, change)
			if err != nil {
				m.Problem = err.Error()
			}
			if m.Keys == nil {
				m.Keys = []string{}
			}
			m.Name = p.Name
			m.NodeID = p.NodeID
			m.address = p.Address
			m.self = p.Self
			members[i] = m
		})
	}
	running.Wait()
	return members, nil
}

func (c *Cluster) askPeer(ctx context.Context, p Peer, change *Request) (Member, error) {
	switch {
	case p.Self:
		var err error
		if change != nil {
			err = c.Own.apply(change)
		}
		return c.Own.member(), err
	case p.Down:
		return Member{}, errors.New("it is down")
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	r := nodehttp.Request{Method: http.MethodGet, Address: p.Address, Path: NodePath}
	var body any
	if change != nil {
		r.Method, body = http.MethodPost, change
	}
	var m Member
	err := nodehttp.Client{Do: c.Do, Secure: c.TLS, BytesMax: responseMax}.JSON(ctx, r, body, &m)
	if _, ok := errors.AsType[*nodehttp.NoAnswerError](err); ok {
		return m, fmt.Errorf("it does not answer: %w", err)
	}
	if e, ok := errors.AsType[*nodehttp.Error](err); ok && e.StatusCode == http.StatusNotFound {
		return m, errors.New("its version cannot change gossip keys; upgrade it")
	}
	return m, err
}
