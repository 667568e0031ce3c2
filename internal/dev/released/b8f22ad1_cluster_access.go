// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_x509 "crypto/x509"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_access "github.com/ringmaster/ringmaster/cluster/access"
	go_yaml_in_yaml_v3 "go.yaml.in/yaml/v3"
	log_slog "log/slog"
	net_http "net/http"
	time "time"
)

var _ func(name string, t cluster_access.Token) error = cluster_access.AddToken

const _ = cluster_access.Admin

func _(v *cluster_access.AuditLog) {
	var _ func() error = v.Close
	var _ func(since time.Time) []cluster_access.Entry = v.Newest
	var _ func(e cluster_access.Entry) = v.Record
	var _ func() error = v.Reopen
	var _ func() uint64 = v.Revision
}

const _ = cluster_access.Call

func _(v *cluster_access.CertificateRule) {
	var _ *string = &v.Name
	var _ *cluster_access.Grant = &v.Grant
	var _ *bool = &v.Revoked
}

var _ func(names []string) error = cluster_access.CheckRoles
var _ func(transport net_http.RoundTripper, token string) *net_http.Client = cluster_access.Client

func _(v *cluster_access.Config) {
	var _ *string = &v.File
	var _ *string = &v.HistoryFile
	var _ *string = &v.OIDCCAFile
	var _ *func(*crypto_x509.Certificate) bool = &v.IsNode
	var _ *string = &v.NodeToken
	var _ **log_slog.Logger = &v.Logger
}

var _ func(name string) error = cluster_access.Create

func _(v *cluster_access.Credentials) {
	var _ *string = &v.Token
	var _ **crypto_x509.Certificate = &v.Certificate
	var _ *string = &v.Behalf
	var _ *bool = &v.Forwarded
}

var _ func(r *net_http.Request) cluster_access.Credentials = cluster_access.CredentialsOf

func _(v *cluster_access.Date) {
	var _ *time.Time = &v.Time
	var _ func(d time.Duration) time.Time = v.Add
	var _ func(years int, months int, days int) time.Time = v.AddDate
	var _ func(u time.Time) bool = v.After
	var _ func(b []byte) ([]byte, error) = v.AppendBinary
	var _ func(b []byte, layout string) []byte = v.AppendFormat
	var _ func(b []byte) ([]byte, error) = v.AppendText
	var _ func(u time.Time) bool = v.Before
	var _ func() (hour int, min int, sec int) = v.Clock
	var _ func(u time.Time) int = v.Compare
	var _ func() (year int, month time.Month, day int) = v.Date
	var _ func() int = v.Day
	var _ func(u time.Time) bool = v.Equal
	var _ func(layout string) string = v.Format
	var _ func() string = v.GoString
	var _ func(data []byte) error = v.GobDecode
	var _ func() ([]byte, error) = v.GobEncode
	var _ func() int = v.Hour
	var _ func() (year int, week int) = v.ISOWeek
	var _ func(loc *time.Location) time.Time = v.In
	var _ func() bool = v.IsDST
	var _ func() bool = v.IsZero
	var _ func() time.Time = v.Local
	var _ func() *time.Location = v.Location
	var _ func() ([]byte, error) = v.MarshalBinary
	var _ func() ([]byte, error) = v.MarshalJSON
	var _ func() ([]byte, error) = v.MarshalText
	var _ func() (any, error) = v.MarshalYAML
	var _ func() int = v.Minute
	var _ func() time.Month = v.Month
	var _ func() int = v.Nanosecond
	var _ func(d time.Duration) time.Time = v.Round
	var _ func() int = v.Second
	var _ func() string = v.String
	var _ func(u time.Time) time.Duration = v.Sub
	var _ func(d time.Duration) time.Time = v.Truncate
	var _ func() time.Time = v.UTC
	var _ func() int64 = v.Unix
	var _ func() int64 = v.UnixMicro
	var _ func() int64 = v.UnixMilli
	var _ func() int64 = v.UnixNano
	var _ func(data []byte) error = v.UnmarshalBinary
	var _ func(data []byte) error = v.UnmarshalJSON
	var _ func(data []byte) error = v.UnmarshalText
	var _ func(n *go_yaml_in_yaml_v3.Node) error = v.UnmarshalYAML
	var _ func() time.Weekday = v.Weekday
	var _ func() int = v.Year
	var _ func() int = v.YearDay
	var _ func() (name string, offset int) = v.Zone
	var _ func() (start time.Time, end time.Time) = v.ZoneBounds
}

const _ = cluster_access.Describe

func _(v *cluster_access.Entry) {
	var _ *time.Time = &v.Time
	var _ *string = &v.Identity
	var _ *string = &v.Address
	var _ *string = &v.Action
	var _ *string = &v.Target
	var _ *string = &v.Result
	var _ *string = &v.Cause
	var _ *int = &v.Omitted
}

var _ = &cluster_access.ErrExpired
var _ = &cluster_access.ErrIssuerUnavailable
var _ = &cluster_access.ErrNoCredentials
var _ = &cluster_access.ErrRevoked
var _ = &cluster_access.ErrUnknownToken
var _ func() *cluster_access.Identity = cluster_access.Everyone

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
func _(v *cluster_access.Hash) {
	var _ func() (any, error) = v.MarshalYAML
	var _ func() string = v.String
	var _ func(n *go_yaml_in_yaml_v3.Node) error = v.UnmarshalYAML
}

var _ func(secret string) cluster_access.Hash = cluster_access.HashOf

const _ = cluster_access.HeaderIdentity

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

var _ func(cfg cluster_access.Config) (*cluster_access.Policy, error) = cluster_access.New
var _ func() (secret string, hash cluster_access.Hash) = cluster_access.NewToken
var _ func() *cluster_access.Identity = cluster_access.Nobody

func _(v *cluster_access.OIDCConfig) {
	var _ *string = &v.Issuer
	var _ *string = &v.Audience
	var _ *string = &v.Name
	var _ *string = &v.Claim
	var _ *[]string = &v.Claims
	var _ *[]cluster_access.OIDCGrant = &v.Grants
}
func _(v *cluster_access.OIDCGrant) {
	var _ *string = &v.Value
	var _ *cluster_access.Grant = &v.Grant
}

const _ = cluster_access.Open

var _ func(name string, logger *log_slog.Logger) (*cluster_access.AuditLog, error) = cluster_access.OpenAuditLog

const _ = cluster_access.Operate

var _ func(role string) string = cluster_access.Organization
var _ func(text []byte) (*cluster_access.File, error) = cluster_access.Parse

func _(v *cluster_access.Permission) {
	var _ func() []string = v.Names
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

var _ func(name string, t cluster_access.Token) error = cluster_access.PutToken
var _ func(name string) (*cluster_access.File, error) = cluster_access.ReadFile

const _ = cluster_access.ReadState
const _ = cluster_access.ResultFailed
const _ = cluster_access.ResultOK
const _ = cluster_access.ResultRejected

var _ func(name string, revoked string) (what string, err error) = cluster_access.Revoke
var _ func(file string, name string) error = cluster_access.RevokeUser

func _(v *cluster_access.Role) {
	var _ *string = &v.Name
	var _ *cluster_access.Permission = &v.Permissions
	var _ *string = &v.About
}

const _ = cluster_access.RoleAdmin
const _ = cluster_access.RoleCaller

func _(v *cluster_access.RoleList) {
	var _ func() (any, error) = v.MarshalYAML
	var _ func(n *go_yaml_in_yaml_v3.Node) error = v.UnmarshalYAML
}

var _ func() []string = cluster_access.RoleNames

const _ = cluster_access.RoleOperator
const _ = cluster_access.RoleUser
const _ = cluster_access.RoleViewer

var _ func() []cluster_access.Role = cluster_access.Roles

const _ = cluster_access.RouteDebug
const _ = cluster_access.RouteForward
const _ = cluster_access.RouteKnown
const _ = cluster_access.RouteLinkCall
const _ = cluster_access.RouteLinkList
const _ = cluster_access.RouteLinkOutcome
const _ = cluster_access.RouteLinkRead
const _ = cluster_access.RouteLinkWatch
const _ = cluster_access.RouteReadyVerbose

func _(v *cluster_access.Rule) {
	var _ *string = &v.Route
	var _ *cluster_access.Permission = &v.Needs
	var _ *string = &v.Action
}

var _ func(route string) (r cluster_access.Rule, ok bool) = cluster_access.RuleOf
var _ func() []cluster_access.Rule = cluster_access.Rules
var _ func(secret string) string = cluster_access.TicketKeyOf

func _(v *cluster_access.Token) {
	var _ *string = &v.Name
	var _ *cluster_access.Hash = &v.Hash
	var _ *cluster_access.Grant = &v.Grant
	var _ *cluster_access.Date = &v.Expires
	var _ *bool = &v.Revoked
	var _ *string = &v.TicketKey
}
func _(v *cluster_access.Transport) {
	var _ *net_http.RoundTripper = &v.RoundTripper
	var _ *string = &v.Token
	var _ func() = v.CloseIdleConnections
	var _ func(r *net_http.Request) (*net_http.Response, error) = v.RoundTrip
}
func _(v *cluster_access.UserRule) {
	var _ *string = &v.Name
	var _ *bool = &v.Revoked
}

const _ = cluster_access.View
