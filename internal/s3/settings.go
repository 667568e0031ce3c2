package s3

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/encrypt"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// settings are what the environment says about the store.
type settings struct {
	profile profile
	// endpoint has no slash at the end of its path.
	endpoint *url.URL
	// dualStack selects the hosts of AWS that also have IPv6 addresses. Other stores ignore it.
	dualStack bool
	// region is empty if the store must be asked.
	region string
	source source
	// roots is nil for the system's certificates.
	roots *x509.CertPool
	// lookup says whether the bucket is part of the host's name or of the path.
	lookup minio.BucketLookupType
	// encryption is nil if uploads leave it to the bucket.
	encryption encrypt.ServerSide
	// partBytes is the size of all parts of an upload; 0 if they may grow.
	partBytes int
	// attempts is 0 if only time limits them.
	attempts int
	stall    time.Duration
}

func readSettings() (*settings, error) {
	p := readProfile()
	s := &settings{profile: p, region: cmp.Or(variable("AWS_REGION"), p.setting("AWS_DEFAULT_REGION", "region"))}
	err := s.readEndpoint()
	if err != nil {
		return nil, err
	}
	if text := variable("AWS_MAX_ATTEMPTS"); text != "" {
		s.attempts, err = strconv.Atoi(text)
		if err != nil || s.attempts < 1 {
			return nil, fmt.Errorf("AWS_MAX_ATTEMPTS is %.20q, not a positive number", text)
		}
	}
	if file := p.setting("AWS_CA_BUNDLE", "ca_bundle"); file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("read AWS_CA_BUNDLE: %w", err)
		}
		s.roots = x509.NewCertPool()
		if !s.roots.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("AWS_CA_BUNDLE: %s has no certificate in PEM format", file)
		}
	}
	if err := cmp.Or(s.readEncryption(), s.readPartBytes()); err != nil {
		return nil, err
	}
	s.source, err = chooseSource(p)
	return s, err
}

var regionName = regexp.MustCompile(`^[\w.:-]*$`)

func (s *settings) readEndpoint() (err error) {
	address, origin := s.profile.endpoint("s3")
	s.dualStack = address == "" || strings.Contains(address, ".dualstack.")
	switch {
	case s.profile.err != nil && !strings.HasPrefix(origin, "AWS_"):
		return s.profile.err // the profile may have meant another store than AWS
	case !regionName.MatchString(s.region):
		return fmt.Errorf("%.40q is not the name of a region; check AWS_REGION", s.region)
	case address != "":
	case s.profile.enabled("AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint"):
		address = "https://s3-fips." + cmp.Or(s.region, "us-east-1") + ".amazonaws.com"
	case strings.HasPrefix(s.region, "cn-"):
		address = "https://s3." + s.region + ".amazonaws.com.cn"
	default:
		address = "https://s3.amazonaws.com" // the client replaces it by that of the bucket's region
	}
	s.endpoint, err = url.Parse(strings.TrimRight(address, "/"))
	if u := s.endpoint; err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" || u.User != nil || u.RawQuery != "" {
		// The value may have a password.
		return fmt.Errorf("invalid %s: write https://HOST or http://HOST:PORT, without a bucket or a user", origin)
	}
	switch style := s.profile.setting("AWS_S3_ADDRESSING_STYLE", "s3.addressing_style"); strings.ToLower(style) {
	case "", "auto":
	case "path":
		s.lookup = minio.BucketLookupPath
	case "virtual":
		s.lookup = minio.BucketLookupDNS
	default:
		return fmt.Errorf("AWS_S3_ADDRESSING_STYLE or the profile's addressing_style is %.20q; use auto, path or virtual", style)
	}
	return nil
}

// serverSide asks the store to encrypt an object.
type serverSide struct{ algorithm, key string }

// Type implements encrypt.ServerSide.
func (s serverSide) Type() encrypt.Type {
	if s.algorithm == "AES256" {
		return encrypt.S3
	}
	return encrypt.KMS
}

// Marshal implements encrypt.ServerSide.
func (s serverSide) Marshal(h http.Header) {
	h.Set(encrypt.SseGenericHeader, s.algorithm)
	if s.key != "" {
		h.Set(encrypt.SseKmsKeyID, s.key)
	}
}

func (s *settings) readEncryption() error {
	e := serverSide{variable("AWS_SERVER_SIDE_ENCRYPTION"), variable("AWS_SSE_KMS_KEY_ID")}
	switch {
	case e == serverSide{}:
		return nil
	case e.algorithm == "":
		e.algorithm = "aws:kms"
	case e.algorithm == "AES256" && e.key != "":
		return errors.New("AWS_SSE_KMS_KEY_ID needs AWS_SERVER_SIDE_ENCRYPTION=aws:kms")
	case e.algorithm != "AES256" && e.algorithm != "aws:kms" && e.algorithm != "aws:kms:dsse":
		return fmt.Errorf("AWS_SERVER_SIDE_ENCRYPTION is %.20q; use AES256, aws:kms or aws:kms:dsse", e.algorithm)
	}
	s.encryption = e
	return nil
}

// partVariable sets the size of all parts. The profile's multipart_chunksize is not used: people raise
// it for the speed of AWS's CLI, but here each part is a buffer in the memory of a node.
const partVariable = "AWS_S3_PART_MIB"

func (s *settings) readPartBytes() error {
	text := variable(partVariable)
	if text == "" {
		if strings.HasSuffix(s.endpoint.Hostname(), ".r2.cloudflarestorage.com") { // it needs parts of one size
			s.partBytes = 8 << 20
		}
		return nil
	}
	mib, err := strconv.Atoi(text)
	if err != nil || mib < PartBytes>>20 || mib > 1024 {
		return fmt.Errorf("%s is %.20q, not a number from %d to 1024", partVariable, text, PartBytes>>20)
	}
	s.partBytes = mib << 20
	return nil
}

func (s *settings) transport() *http.Transport {
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: sched.Dial, TLSClientConfig: &tls.Config{RootCAs: s.roots},
		MaxIdleConnsPerHost: 16, IdleConnTimeout: 30 * time.Second, TLSHandshakeTimeout: s.stall, DisableCompression: true,
	}
}
