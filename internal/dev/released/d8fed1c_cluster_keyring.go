// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster_keyring "github.com/ringmaster/ringmaster/cluster/keyring"
	log_slog "log/slog"
	net_http "net/http"
)

const _ = cluster_keyring.Add

func _(v *cluster_keyring.Cluster) {
	var _ **cluster_keyring.Node = &v.Own
	var _ *func(ctx context.Context) ([]cluster_keyring.Peer, error) = &v.Peers
	var _ *func(*net_http.Request) (*net_http.Response, error) = &v.Do
	var _ *bool = &v.TLS
	var _ func(ctx context.Context, change string, m *cluster_keyring.Request) (*cluster_keyring.View, error) = v.Change
	var _ func(ctx context.Context) (*cluster_keyring.View, error) = v.List
	var _ func() map[string]net_http.Handler = v.Routes
}

var _ = &cluster_keyring.ErrNoKey
var _ = &cluster_keyring.ErrNotEncrypted

func _(v cluster_keyring.Keys) {
	var _ func() [][]byte = v.Keys
	var _ func(keys [][]byte) error = v.SetKeys
	var _ cluster_keyring.Keys = interface {
		Keys() [][]byte
		SetKeys(keys [][]byte) error
	}(nil)
}
func _(v *cluster_keyring.Member) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *[]string = &v.Keys
	var _ *string = &v.NotStored
	var _ *string = &v.Problem
}

var _ func(keys cluster_keyring.Keys, file string, logger *log_slog.Logger) *cluster_keyring.Node = cluster_keyring.NewNode

func _(v *cluster_keyring.Node) {
	var _ func(key []byte) error = v.Add
	var _ func(ctx context.Context) = v.Follow
	var _ func() []string = v.IDs
	var _ func(id string) []byte = v.Key
	var _ func() string = v.NotStored
	var _ func() (changed bool, err error) = v.Reload
	var _ func(id string) error = v.Remove
	var _ func(id string) error = v.Use
}

const _ = cluster_keyring.NodePath
const _ = cluster_keyring.Path

func _(v *cluster_keyring.Peer) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *string = &v.Address
	var _ *bool = &v.Self
	var _ *bool = &v.Down
}

const _ = cluster_keyring.Remove

func _(v *cluster_keyring.Request) {
	var _ *string = &v.Key
	var _ *bool = &v.Force
	var _ *string = &v.Change
}

const _ = cluster_keyring.Use

func _(v *cluster_keyring.View) {
	var _ *string = &v.Node
	var _ *string = &v.Key
	var _ *bool = &v.Complete
	var _ *[]cluster_keyring.Member = &v.Members
	var _ *string = &v.Message
}
