package s3

import (
	"net/http"
	"net/url"
	"regexp"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"
)

// basePath moves requests below the path of an endpoint, which minio-go does not support. The
// signature covers the path, so it signs each request again.
type basePath struct {
	next     http.RoundTripper
	endpoint *url.URL
	keys     *credentials.Credentials
}

var signedRegion = regexp.MustCompile(`/\d{8}/([^/]+)/s3/aws4_request`)

// RoundTrip implements http.RoundTripper.
func (b *basePath) RoundTrip(request *http.Request) (*http.Response, error) {
	keys, err := b.keys.GetWithContext(nil)
	if err != nil {
		if request.Body != nil {
			request.Body.Close()
		}
		return nil, err
	}
	moved := request.Clone(request.Context())
	moved.URL.RawPath = b.endpoint.EscapedPath() + request.URL.EscapedPath()
	moved.URL.Path = b.endpoint.Path + request.URL.Path
	if region := signedRegion.FindStringSubmatch(request.Header.Get("Authorization")); region != nil {
		moved = signer.SignV4(*moved, keys.AccessKeyID, keys.SecretAccessKey, keys.SessionToken, region[1])
	}
	return b.next.RoundTrip(moved)
}
