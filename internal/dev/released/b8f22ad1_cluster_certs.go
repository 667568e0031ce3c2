// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	crypto_tls "crypto/tls"
	crypto_x509 "crypto/x509"
	cluster_certs "github.com/ringmaster/ringmaster/cluster/certs"
	log_slog "log/slog"
	time "time"
)

var _ func(current *crypto_tls.Config, name string, certificate []byte, ca []byte, key []byte) error = cluster_certs.AcceptRenewal

func _(v *cluster_certs.Authority) {
	var _ func() *crypto_x509.Certificate = v.Certificate
	var _ func(name string, roles []string, lifetime time.Duration) (*cluster_certs.Pair, error) = v.Client
	var _ func(name string, hosts []string, lifetime time.Duration) (*cluster_certs.Pair, error) = v.Node
	var _ func(old *crypto_x509.Certificate, lifetime time.Duration) (*cluster_certs.Pair, error) = v.Renew
	var _ func() []byte = v.Roots
	var _ func() bool = v.Rotating
	var _ func(request []byte, name string, hosts []string, lifetime time.Duration) ([]byte, error) = v.Sign
	var _ func(request []byte, old *crypto_x509.Certificate, lifetime time.Duration) ([]byte, error) = v.SignRenewal
}

const _ = cluster_certs.CAFile
const _ = cluster_certs.CAKeyFile
const _ = cluster_certs.CALifetime
const _ = cluster_certs.ClientOwner

var _ func(dir string, o cluster_certs.Options) (*cluster_certs.Authority, error) = cluster_certs.Create
var _ = &cluster_certs.ErrRotating
var _ func(c *crypto_tls.Config) []cluster_certs.Expiry = cluster_certs.Expiries

func _(v *cluster_certs.Expiry) {
	var _ *string = &v.Certificate
	var _ *string = &v.Subject
	var _ *string = &v.Issuer
	var _ *time.Time = &v.Expires
	var _ *time.Time = &v.Warning
}

var _ func(dir string) (*cluster_certs.Authority, error) = cluster_certs.FinishRotation
var _ func(cert *crypto_x509.Certificate) string = cluster_certs.Hash

const _ = cluster_certs.LeafLifetime

var _ func(dir string, owner string) (*crypto_tls.Config, error) = cluster_certs.Load
var _ func(dir string, owner string, logger *log_slog.Logger) (*cluster_certs.Source, error) = cluster_certs.NewSource

const _ = cluster_certs.NoOwner
const _ = cluster_certs.NodeOwner

var _ func(dir string) (*cluster_certs.Authority, error) = cluster_certs.Open

func _(v *cluster_certs.Options) {
	var _ *string = &v.Name
	var _ *time.Duration = &v.Lifetime
}
func _(v *cluster_certs.Pair) {
	var _ *[]byte = &v.Certificate
	var _ *[]byte = &v.Key
	var _ func(dir string, owner string) error = v.Write
}

var _ func(file string) ([]*crypto_x509.Certificate, error) = cluster_certs.Read
var _ func(name string) (request []byte, key []byte, err error) = cluster_certs.Request
var _ func(cert *crypto_x509.Certificate) []string = cluster_certs.Roles
var _ func(dir string, o cluster_certs.Options) (*cluster_certs.Authority, error) = cluster_certs.Rotate
var _ func(file string, text []byte) (bool, error) = cluster_certs.SameCertificates

func _(v *cluster_certs.Source) {
	var _ func() *crypto_tls.Config = v.Config
	var _ func() string = v.Dir
	var _ func() (changed bool, err error) = v.Reload
	var _ func(auth crypto_tls.ClientAuthType) *crypto_tls.Config = v.Server
}

var _ func(c *crypto_x509.Certificate) time.Time = cluster_certs.WarningTime
var _ func(file string, text []byte) error = cluster_certs.WriteFile
