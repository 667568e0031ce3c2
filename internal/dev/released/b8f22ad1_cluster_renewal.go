// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
	crypto_x509 "crypto/x509"
	cluster_renewal "github.com/ringmaster/ringmaster/cluster/renewal"
	net_http "net/http"
)

func _(v *cluster_renewal.Client) {
	var _ *string = &v.Dir
	var _ *func() *crypto_tls.Config = &v.Current
	var _ *string = &v.Name
	var _ *func() []string = &v.Members
	var _ *net_http.RoundTripper = &v.HTTP
	var _ func(ctx context.Context) (changed bool, err error) = v.Renew
}

var _ = &cluster_renewal.ErrNoIssuer
var _ func(dir string, leaf *crypto_x509.Certificate) (changed bool, err error) = cluster_renewal.Own

const _ = cluster_renewal.Path

func _(v *cluster_renewal.Server) {
	var _ *string = &v.Dir
	var _ *func() []string = &v.Names
	var _ func() map[string]net_http.Handler = v.Routes
}
