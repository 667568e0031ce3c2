// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	encoding_json "encoding/json"
	cluster_webhook "github.com/ringmaster/ringmaster/cluster/webhook"
	net_http "net/http"
	time "time"
)

const _ = cluster_webhook.ContentType

func _(v *cluster_webhook.Event) {
	var _ *string = &v.SpecVersion
	var _ *string = &v.ID
	var _ *string = &v.Source
	var _ *string = &v.Subject
	var _ *string = &v.Type
	var _ *time.Time = &v.Time
	var _ *string = &v.DataContentType
	var _ *encoding_json.RawMessage = &v.Data
	var _ *[]byte = &v.Binary
}

var _ func() cluster_webhook.Secret = cluster_webhook.NewSecret
var _ func(text string) (cluster_webhook.Secret, error) = cluster_webhook.ParseSecret
var _ func(r *net_http.Request, s cluster_webhook.Secret) (*cluster_webhook.Event, error) = cluster_webhook.Receive

func _(v *cluster_webhook.Secret) {
	var _ func(h net_http.Header, id string, now time.Time, body []byte) = v.Sign
	var _ func() string = v.Text
}
