package s3

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/s3test"
)

// useProfile leaves the endpoint and the keys to a config file.
func useProfile(t *testing.T, config string) {
	s3test.Setenv(t, s3test.Env(""))
	s3test.Setenv(t,
		[]string{"AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_WEB_IDENTITY_TOKEN_FILE=", "AWS_CONFIG_FILE=" + writeFile(t, config)})
}

// The test only reads settings, and sends no request.
func TestProfileNamesItsEndpointOrIsRefused(t *testing.T) {
	const keys, right, wrong = "[default]\naws_access_key_id = a\naws_secret_access_key = b\n", "http://127.0.0.1:1", "http://127.0.0.1:2"
	for config, want := range map[string]string{
		"endpoint_url = " + wrong + "\nservices = own\n[services own]\ns3 =\n  endpoint_url = " +
			right + "\nsts =\n  endpoint_url = " + wrong: right,
		"endpoint_url = " + right + " # ours\ndynamodb =\n  endpoint_url = " +
			wrong: right,
		"s3 =\r\n\tendpoint_url = " + right +
			"/\r\n": right,
		"[profile  default]\nendpoint_url = \"" + right +
			"\"": right,
		"services = typo\n":          "[services typo], which AWS's config file lacks",
		"hunter2\n":                  "has a line that is neither",
		"endpoint_url = 127.0.0.1:1": "invalid endpoint_url of the AWS profile",
	} {
		useProfile(t, keys+config)
		s, err := readSettings()
		if (err == nil && s.endpoint.String() != want) ||
			(err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2"))) {
			t.Errorf("%q: got %+v, %v; want %s", config, s, err, want)
		}
	}
	s3test.Setenv(t, append(s3test.Env(""), "AWS_PROFILE=typo"))
	if _, err := readSettings(); err == nil || !strings.Contains(err.Error(), "no such profile") {
		t.Errorf("keys in variables, and a profile that does not exist: %v", err)
	}
}

func TestCredentialProcess(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the process is a shell script")
	}
	s := s3test.New(t)
	dir := t.TempDir()
	t.Chdir(dir)
	const plain = "./keys" // the directory may have a space
	spaced := filepath.Join(dir, "my keys")
	runs := filepath.Join(dir, "runs")
	for _, path := range []string{plain, spaced} {
		script := "#!/bin/sh\necho >>'" + runs + "'\n[ \"$1\" = fail ] && echo 'log in first' >&2 && exit 1\n" +
			`echo '{"Version":1,"AccessKeyId":"id'"$1"'","SecretAccessKey":"secret"}'`
		if err := os.WriteFile(path, []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for command, want := range map[string]string{
		plain: "id", `"` + spaced + `"`: "id", `"` + spaced + `" "a;b"`: "ida;b", plain + " fail": "",
	} {
		os.Remove(runs)
		useProfile(t, "[default]\nendpoint_url = "+s.URL+"\ncredential_process = "+command+"\n")
		s.SetFault(func(_ http.ResponseWriter, r *http.Request) bool {
			if got := r.Header.Get("Authorization"); !strings.Contains(got, "="+want+"/") {
				t.Errorf("%s: signed with %s", command, got)
			}
			return false
		})
		b := openBucket(t, s3test.Bucket, stallMax)
		if err := b.Put(t.Context(), "o", nil); want == "" {
			wantError(t, err, Denied, "log in first")
		} else {
			find(t, b, "o")
			if err != nil {
				t.Errorf("%s: %v", command, err)
			}
		}
		if lines, _ := os.ReadFile(runs); len(lines) != 1 {
			t.Errorf("%s ran %d times", command, len(lines))
		}
	}
}

func TestKeysWithLineBreaks(t *testing.T) {
	s3test.Start(t)
	s3test.Setenv(t, []string{"AWS_ACCESS_KEY_ID=test-key\n", "AWS_SESSION_TOKEN=token\r\n", "AWS_REGION=us-east-1\n"})
	if err := openBucket(t, s3test.Bucket, stallMax).Put(t.Context(), "o", nil); err != nil {
		t.Error(err)
	}
	t.Setenv("AWS_SESSION_TOKEN", "wrapped\ntoken")
	wantError(t, openBucket(t, s3test.Bucket, stallMax).Put(t.Context(), "o", nil), Denied, "contains a line break")
}

// roundTrip writes an object with two parts and a small one, and reads the first.
func roundTrip(t *testing.T, b *Bucket) {
	t.Helper()
	content := randomBytes(PartBytes + 1)
	u := b.Upload(t.Context(), "a b+c")
	if _, err := u.Write(content); err != nil {
		t.Fatal(err)
	}
	if err := u.Complete(); err != nil {
		t.Fatal(err)
	}
	if err := b.Put(t.Context(), "small", nil); err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(b.Read(t.Context(), find(t, b, "a b+c"), 0, 10)); err != nil || !bytes.Equal(got, content[:10]) {
		t.Errorf("read %x, %v", got, err)
	}
}

// signedRight checks Signature Version 4 as a store does.
func signedRight(r *http.Request) bool {
	parts := regexp.MustCompile(`Credential=[^/]+/(\S+), SignedHeaders=(\S+), Signature=(\S+)`).FindStringSubmatch(
		r.Header.Get("Authorization"),
	)
	canonical := fmt.Sprintf("%s\n%s\n%s\n", r.Method, r.URL.EscapedPath(), strings.ReplaceAll(r.URL.Query().Encode(), "+", "%20"))
	r.Header.Set("Host", r.Host)
	for name := range strings.SplitSeq(parts[2], ";") {
		canonical += name + ":" + r.Header.Get(name) + "\n"
	}
	canonical += "\n" + parts[2] + "\n" + r.Header.Get("X-Amz-Content-Sha256")
	text := fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", r.Header.Get("X-Amz-Date"), parts[1], sha256.Sum256([]byte(canonical)))
	key := []byte("AWS4test-secret")
	for _, step := range append(strings.Split(parts[1], "/"), text) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(step))
		key = mac.Sum(nil)
	}
	return fmt.Sprintf("%x", key) == parts[3]
}

func TestEndpointWithPath(t *testing.T) {
	s := s3test.New(t)
	s.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
		if !signedRight(r) {
			return s3test.Reject(403, "SignatureDoesNotMatch")(w, r)
		}
		http.StripPrefix("/storage/v1/s3", s.Store).ServeHTTP(w, r)
		return true
	})
	s3test.Setenv(t, s3test.Env(s.URL+"/storage/v1/s3/"))
	roundTrip(t, openBucket(t, s3test.Bucket, stallMax))
}

func TestVirtualHost(t *testing.T) {
	s := s3test.New(t)
	s.SetFault(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Host != "backups.localhost" {
			t.Errorf("the host is %s", r.Host)
		}
		r.URL.Path, r.URL.RawPath = "/backups"+r.URL.Path, ""
		return false
	})
	s3test.Setenv(t,
		append(s3test.Env("http://localhost"), "AWS_CONFIG_FILE="+writeFile(t, "[default]\ns3 =\n  addressing_style = virtual\n")))
	b := openBucket(t, s3test.Bucket, stallMax)
	b.transport.Proxy, b.transport.DialContext = nil, func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(s.URL, "http://"))
	}
	roundTrip(t, b)
}

func TestPolicyThatRequiresEncryption(t *testing.T) {
	s := s3test.Start(t)
	s.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
		creates := r.Method != http.MethodGet && !r.URL.Query().Has("uploadId")
		asks := r.Header.Get("X-Amz-Server-Side-Encryption") == "aws:kms" &&
			r.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id") == "k"
		return creates != asks && s3test.Reject(403, "AccessDenied")(w, r)
	})
	wantError(t, openBucket(t, s3test.Bucket, stallMax).Put(t.Context(), "o", nil), Denied, "set AWS_SERVER_SIDE_ENCRYPTION")
	s3test.Setenv(t, []string{"AWS_SERVER_SIDE_ENCRYPTION=aws:kms", "AWS_SSE_KMS_KEY_ID=k"})
	roundTrip(t, openBucket(t, s3test.Bucket, stallMax))
}

func TestRegionWithoutTheBucketsLocation(t *testing.T) {
	s := s3test.Start(t)
	s3test.Setenv(t, []string{"AWS_REGION=", "AWS_DEFAULT_REGION=", "AWS_MAX_ATTEMPTS=1"})
	for _, faults := range [][2]s3test.Fault{
		{s3test.Reject(403, "AccessDenied"), s3test.Reject(400, "AuthorizationHeaderMalformed")},
		{s3test.Reject(501, "NotImplemented"), s3test.Reject(301, "PermanentRedirect")},
	} {
		s.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Query().Has("location") {
				return faults[0](w, r)
			}
			w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
			return !strings.Contains(r.Header.Get("Authorization"), "/eu-west-1/") && faults[1](w, r)
		})
		if err := openBucket(t, s3test.Bucket, stallMax).Put(t.Context(), "o", nil); err != nil {
			t.Error(err)
		}
	}
}

// The test only reads settings, and sends no request.
func TestPartsOfOneSize(t *testing.T) {
	for change, want := range map[string][]int{
		"AWS_S3_PART_MIB=":   {5, 80},
		"AWS_S3_PART_MIB=16": {16, 16},
		"AWS_ENDPOINT_URL_S3=https://account.eu.r2.cloudflarestorage.com": {8, 8},
	} {
		s3test.Setenv(t, append(s3test.Env("http://127.0.0.1:1"), change))
		s, err := readSettings()
		if err != nil {
			t.Fatal(err)
		}
		if got := []int{s.partSize(0) >> 20, s.partSize(partsMax-1) >> 20}; !slices.Equal(got, want) {
			t.Errorf("with %s, the first and last parts have %v MiB, want %v", change, got, want)
		}
	}
}
