package s3

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7/pkg/signer"

	"github.com/ringmaster/ringmaster/internal/dev/s3test"
)

// fakeAWS answers in place of the network. Its bucket is in region, and last is the newest request.
type fakeAWS struct {
	region string
	last   *http.Request
}

func (f *fakeAWS) RoundTrip(r *http.Request) (*http.Response, error) {
	f.last = r
	status, body := http.StatusNoContent, ""
	if r.URL.Query().Has("location") {
		status, body = http.StatusOK, "<LocationConstraint>"+f.region+"</LocationConstraint>"
	}
	return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body)), Request: r}, nil
}

func TestRequestsGoToTheHostOfTheEndpointAndRegion(t *testing.T) {
	for _, test := range []struct{ endpoint, setting, region, want string }{
		{"", "eu-west-1", "eu-west-1", "s3.dualstack.eu-west-1.amazonaws.com"},
		{"", "us-east-1", "us-east-1", "s3.dualstack.us-east-1.amazonaws.com"},
		{"https://s3.eu-west-1.amazonaws.com", "", "eu-west-1", "s3.eu-west-1.amazonaws.com"},
		{"https://s3.dualstack.eu-west-1.amazonaws.com", "", "eu-west-1", "s3.dualstack.eu-west-1.amazonaws.com"},
		{"https://s3.amazonaws.com", "", "eu-west-1", "s3.eu-west-1.amazonaws.com"},
		{"https://s3-fips.us-east-1.amazonaws.com", "us-east-1", "us-east-1", "s3-fips.us-east-1.amazonaws.com"},
		// The library knows none of these regions.
		{"", "xx-new-1", "xx-new-1", "s3.dualstack.xx-new-1.amazonaws.com"},
		{"", "", "xx-new-1", "s3.dualstack.xx-new-1.amazonaws.com"},
		{"https://s3.xx-new-1.amazonaws.com", "", "xx-new-1", "s3.xx-new-1.amazonaws.com"},
		{"", "cn-new-1", "cn-new-1", "s3.cn-new-1.amazonaws.com.cn"},
	} {
		s3test.Setenv(t, append(s3test.Env(test.endpoint), "AWS_REGION="+test.setting, "AWS_DEFAULT_REGION=", "AWS_USE_FIPS_ENDPOINT="))
		b := openBucket(t, "backups", stallMax)
		aws := &fakeAWS{region: test.region}
		b.transport.RegisterProtocol("https", aws)
		b.transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
			return nil, errors.New("this test opens no connection")
		}
		if err := b.Remove(t.Context(), "o"); err != nil {
			t.Fatalf("%+v: %v", test, err)
		}
		got := aws.last
		if want := "backups." + test.want; got.URL.Host != want || got.Host != want {
			t.Errorf("%+v: the request goes to %s, and names %s", test, got.URL.Host, got.Host)
		}
		// A signature covers the current second, so only one of the same second can be compared.
		again := signer.SignV4(*got.Clone(t.Context()), "test-key", "test-secret", "", test.region)
		sameTime := again.Header.Get("X-Amz-Date") == got.Header.Get("X-Amz-Date")
		if sameTime && again.Header.Get("Authorization") != got.Header.Get("Authorization") {
			t.Errorf("%+v: the signature does not fit the request", test)
		}
	}
}
