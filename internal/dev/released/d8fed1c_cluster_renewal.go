// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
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

const _ = cluster_renewal.Path

func _(v *cluster_renewal.Server) {
	var _ *string = &v.Dir
	var _ *func() []string = &v.Names
	var _ func() map[string]net_http.Handler = v.Routes
}
