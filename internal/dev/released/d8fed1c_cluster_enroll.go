// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster_access "github.com/ringmaster/ringmaster/cluster/access"
	cluster_enroll "github.com/ringmaster/ringmaster/cluster/enroll"
	log_slog "log/slog"
	net_http "net/http"
	time "time"
)

func _(v *cluster_enroll.CreateRequest) {
	var _ *int64 = &v.TTLMillis
	var _ *int = &v.Uses
}

var _ func(dir string) error = cluster_enroll.Finish
var _ func(ctx context.Context, t *cluster_enroll.Token, o cluster_enroll.Options) (*cluster_enroll.Joined, error) = cluster_enroll.Join

const _ = cluster_enroll.JoinPath

func _(v *cluster_enroll.Joined) {
	var _ *string = &v.Name
	var _ *[]string = &v.Join
	var _ *string = &v.Listen
	var _ *string = &v.TokenID
	var _ *string = &v.CAHash
	var _ func(dir string) error = v.Write
}
func _(v *cluster_enroll.MemberInfo) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *string = &v.Address
	var _ *bool = &v.Running
}
func _(v *cluster_enroll.NodeInfo) {
	var _ *string = &v.Name
	var _ *string = &v.Address
	var _ *[]string = &v.Gossip
	var _ *[][]byte = &v.GossipKeys
	var _ *[]cluster_enroll.MemberInfo = &v.Members
}
func _(v *cluster_enroll.Options) {
	var _ *string = &v.Dir
	var _ *string = &v.Name
	var _ *[]string = &v.Hosts
}

var _ func(text string) (*cluster_enroll.Token, error) = cluster_enroll.ParseToken
var _ func(o cluster_enroll.Options, t *cluster_enroll.Token) (*cluster_enroll.Joined, error) = cluster_enroll.ReadJoined

const _ = cluster_enroll.RevokePath

func _(v *cluster_enroll.RevokeRequest) {
	var _ *string = &v.ID
}
func _(v *cluster_enroll.Server) {
	var _ *string = &v.Dir
	var _ *func() cluster_enroll.NodeInfo = &v.Node
	var _ *func(r *net_http.Request, body []byte, accept func(*net_http.Response) bool) error = &v.Peers
	var _ **cluster_access.AuditLog = &v.Audit
	var _ *bool = &v.Secure
	var _ *bool = &v.Open
	var _ *string = &v.AccessFile
	var _ **log_slog.Logger = &v.Logger
	var _ func() map[string]net_http.Handler = v.Routes
}

const _ = cluster_enroll.StateExpired
const _ = cluster_enroll.StateRevoked
const _ = cluster_enroll.StateUsed
const _ = cluster_enroll.StateValid

func _(v *cluster_enroll.Token) {
	var _ *string = &v.Address
	var _ *string = &v.ID
	var _ *string = &v.Secret
	var _ *string = &v.CAHash
	var _ func() string = v.String
}
func _(v *cluster_enroll.TokenView) {
	var _ *string = &v.ID
	var _ *string = &v.Token
	var _ *string = &v.State
	var _ *time.Time = &v.Created
	var _ *time.Time = &v.Expires
	var _ *int = &v.Uses
	var _ *[]string = &v.UsedBy
}

const _ = cluster_enroll.TokensPath

func _(v *cluster_enroll.TokensView) {
	var _ *string = &v.Node
	var _ *[]cluster_enroll.TokenView = &v.Tokens
}
