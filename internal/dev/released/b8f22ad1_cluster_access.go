// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_x509 "crypto/x509"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_access "github.com/ringmaster/ringmaster/cluster/access"
	log_slog "log/slog"
	time "time"
)

var _ func(name string, t cluster_access.Token) error = cluster_access.AddToken

func _(v *cluster_access.Config) {
	var _ *string = &v.File
	var _ *string = &v.HistoryFile
	var _ *string = &v.OIDCCAFile
	var _ *func(*crypto_x509.Certificate) bool = &v.IsNode
	var _ *string = &v.NodeToken
	var _ **log_slog.Logger = &v.Logger
}

var _ = &cluster_access.ErrIssuerUnavailable

func _(v *cluster_access.File) {
	var _ *uint64 = &v.Revision
	var _ *[]cluster_access.Token = &v.Tokens
	var _ *[]cluster_access.CertificateRule = &v.Certificates
	var _ *[]cluster_access.OIDCConfig = &v.OIDC
	var _ *[]cluster_access.UserRule = &v.Users
}
func _(v *cluster_access.Grant) {
	var _ *cluster_access.RoleList = &v.Roles
	var _ *[]string = &v.Kinds
	var _ *[]string = &v.Methods
	var _ *[]string = &v.Keys
	var _ *bool = &v.ReadState
}
func _(v *cluster_access.Identity) {
	var _ *string = &v.Name
	var _ *[]string = &v.Roles
	var _ *[]string = &v.Kinds
	var _ *[]string = &v.Methods
	var _ *bool = &v.ReadState
	var _ *bool = &v.Node
	var _ *map[string][]string = &v.Claims
	var _ *string = &v.User
	var _ *[]string = &v.Keys
	var _ *[]string = &v.KeyPrefixes
	var _ *string = &v.TicketKey
	var _ func(p cluster_access.Permission, kind string, method string) bool = v.Allows
	var _ func(p cluster_access.Permission, id actors.ActorID, method string) bool = v.AllowsActor
	var _ func() bool = v.EndUser
	var _ func(p cluster_access.Permission) bool = v.Has
	var _ func() string = v.HeaderText
	var _ func(p cluster_access.Permission, kind string, method string) string = v.Lacks
	var _ func(p cluster_access.Permission, id actors.ActorID, method string) string = v.LacksActor
	var _ func() cluster_access.Permission = v.Permissions
	var _ func(now time.Time) bool = v.Valid
}
func _(v *cluster_access.OIDCConfig) {
	var _ *string = &v.Issuer
	var _ *string = &v.Audience
	var _ *string = &v.Name
	var _ *string = &v.Claim
	var _ *[]string = &v.Claims
	var _ *[]cluster_access.OIDCGrant = &v.Grants
}
func _(v *cluster_access.Policy) {
	var _ func(text []byte) (adopted bool, err error) = v.Adopt
	var _ func(ctx context.Context, c cluster_access.Credentials) (*cluster_access.Identity, error) = v.Authenticate
	var _ func() = v.Close
	var _ func(c cluster_access.Credentials, i *cluster_access.Identity, changed func(*cluster_access.Identity)) (stop func()) = v.Follow
	var _ func() []error = v.IssuerProblems
	var _ func() error = v.Problem
	var _ func() (changed bool, err error) = v.Reload
	var _ func(cert *crypto_x509.Certificate) bool = v.Revoked
	var _ func() (text []byte, revision uint64) = v.Shared
}

var _ func(file string, name string) error = cluster_access.RevokeUser

const _ = cluster_access.RoleUser

var _ func(secret string) string = cluster_access.TicketKeyOf

func _(v *cluster_access.Token) {
	var _ *string = &v.Name
	var _ *cluster_access.Hash = &v.Hash
	var _ *cluster_access.Grant = &v.Grant
	var _ *cluster_access.Date = &v.Expires
	var _ *bool = &v.Revoked
	var _ *string = &v.TicketKey
}
func _(v *cluster_access.UserRule) {
	var _ *string = &v.Name
	var _ *bool = &v.Revoked
}
