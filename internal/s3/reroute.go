package s3

import (
	"net/http"
	"net/url"
	"regexp"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
	"github.com/minio/minio-go/v7/pkg/signer"
)

// reroute corrects the URLs of minio-go, which supports no path in an endpoint, and sends the requests for a region that
// it does not know to us-east-1. The signature covers the host and the path, so reroute signs a changed request again.
type reroute struct {
	next     http.RoundTripper
	endpoint *url.URL
	keys     *credentials.Credentials
}

var (
	signedRegion = regexp.MustCompile(`/\d{8}/([^/]+)/s3/aws4_request`)
	// fallbackHost matches the hosts of us-east-1. Its groups are the bucket, if the host names it, and the service.
	fallbackHost = regexp.MustCompile(`^(.+\.)?(s3\.(?:dualstack\.)?)us-east-1\.amazonaws\.com$`)
)

// RoundTrip implements http.RoundTripper.
func (r *reroute) RoundTrip(request *http.Request) (*http.Response, error) {
	var region string
	if match := signedRegion.FindStringSubmatch(request.Header.Get("Authorization")); match != nil {
		region = match[1]
	}
	host := r.hostIn(region, request.URL.Host)
	if host == request.URL.Host && r.endpoint.Path == "" {
		return r.next.RoundTrip(request)
	}
	keys, err := r.keys.GetWithContext(nil)
	if err != nil {
		if request.Body != nil {
			request.Body.Close()
		}
		return nil, err
	}
	moved := request.Clone(request.Context())
	moved.Host, moved.URL.Host = host, host
	moved.URL.RawPath = r.endpoint.EscapedPath() + request.URL.EscapedPath()
	moved.URL.Path = r.endpoint.Path + request.URL.Path
	if region != "" {
		moved = signer.SignV4(*moved, keys.AccessKeyID, keys.SecretAccessKey, keys.SessionToken, region)
	}
	return r.next.RoundTrip(moved)
}

// hostIn returns the host for a request to a region, given the one that minio-go has chosen.
func (r *reroute) hostIn(region, chosen string) string {
	parts := fallbackHost.FindStringSubmatch(chosen)
	switch {
	case parts == nil || region == "" || region == "us-east-1":
		return chosen
	case s3utils.GetRegionFromURL(*r.endpoint) == region: // its domain may be another one, as in China
		return parts[1] + r.endpoint.Hostname()
	}
	return parts[1] + parts[2] + region + ".amazonaws.com"
}
