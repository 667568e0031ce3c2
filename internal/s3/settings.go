package s3

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"
)

// source is where credentials come from. Its value names it in errors.
type source string

// The sources, in the order of AWS's SDK for Go.
const (
	fromVariables   source = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
	fromWebIdentity source = "AWS_WEB_IDENTITY_TOKEN_FILE"
	fromProfile     source = "the AWS profile"
	fromContainer   source = "the container's role"
	fromInstance    source = "the instance's role"
)

const setCredentials = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE"

// settings are what the environment says about the store.
type settings struct {
	endpoint *url.URL
	// region is empty if the store must be asked.
	region string
	source source
	// roots is nil for the system's certificates.
	roots *x509.CertPool
	// attempts is 0 if only time limits them.
	attempts int
	stall    time.Duration
}

func readSettings() (*settings, error) {
	profile := readProfile()
	s := &settings{region: cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"), profile["region"])}
	endpoint := cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), profile["endpoint_url"], defaultEndpoint(s.region))
	var err error
	s.endpoint, err = url.Parse(strings.TrimSpace(endpoint))
	if u := s.endpoint; err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || strings.Trim(u.Path, "/") != "" {
		// The value may have a password.
		return nil, errors.New("invalid AWS_ENDPOINT_URL or AWS_ENDPOINT_URL_S3: write https://HOST or http://HOST:PORT, without a bucket or a user")
	}
	if text := os.Getenv("AWS_MAX_ATTEMPTS"); text != "" {
		if s.attempts, err = strconv.Atoi(text); err != nil || s.attempts < 1 {
			return nil, fmt.Errorf("AWS_MAX_ATTEMPTS is %.20q, not a positive number", text)
		}
	}
	if file := cmp.Or(os.Getenv("AWS_CA_BUNDLE"), profile["ca_bundle"]); file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("read AWS_CA_BUNDLE: %w", err)
		}
		if s.roots = x509.NewCertPool(); !s.roots.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("AWS_CA_BUNDLE: %s has no certificate in PEM format", file)
		}
	}
	s.source, err = chooseSource(profile)
	return s, err
}

func defaultEndpoint(region string) string {
	if strings.HasPrefix(region, "cn-") {
		return "https://s3." + region + ".amazonaws.com.cn"
	}
	return "https://s3.amazonaws.com" // the client replaces it by that of the bucket's region
}

// readProfile returns the settings of the AWS profile; none if its files are missing or invalid.
func readProfile() map[string]string {
	name := cmp.Or(os.Getenv("AWS_PROFILE"), "default")
	home, _ := os.UserHomeDir()
	profile := map[string]string{}
	for _, f := range []struct{ variable, base string }{{"AWS_CONFIG_FILE", "config"}, {"AWS_SHARED_CREDENTIALS_FILE", "credentials"}} {
		path := os.Getenv(f.variable)
		if path == "" && home != "" {
			path = filepath.Join(home, ".aws", f.base)
		}
		if file, err := ini.Load(path); err == nil {
			maps.Copy(profile, file.Section(name).KeysHash())
			maps.Copy(profile, file.Section("profile "+name).KeysHash())
		}
	}
	return profile
}

// chooseSource returns the first source that is configured. If it fails later, no other one takes
// its place: that would hide the mistake, and act as someone else.
func chooseSource(profile map[string]string) (source, error) {
	id, secret := os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY")
	switch {
	case id != "" && secret != "":
		return fromVariables, nil
	case id != "" || secret != "":
		return "", errors.New("only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; set both")
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		return fromWebIdentity, nil
	case profile["role_arn"] != "":
		return "", errors.New("the AWS profile has a role_arn, which is not supported; set the variables that 'aws configure export-credentials --format env' prints")
	case cmp.Or(profile["aws_access_key_id"], profile["aws_secret_access_key"], profile["sso_role_name"], profile["credential_process"]) != "":
		return fromProfile, nil
	case os.Getenv("AWS_PROFILE") != "" && len(profile) == 0:
		return "", fmt.Errorf("AWS_PROFILE is %.80q, but AWS's config and credentials files have no such profile or cannot be read", os.Getenv("AWS_PROFILE"))
	case cmp.Or(os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"), os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")) != "":
		return fromContainer, nil
	case strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true"):
		return "", errors.New("no credentials for the store: " + setCredentials)
	}
	return fromInstance, nil
}

func (s *settings) transport() *http.Transport {
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: s.roots},
		MaxIdleConnsPerHost: 16, IdleConnTimeout: 30 * time.Second, TLSHandshakeTimeout: s.stall, DisableCompression: true,
	}
}

// credentials returns the provider of the chosen source.
func (s *settings) credentials(transport *http.Transport) credentials.Provider {
	// The services of containers and instances are on the local link, which no proxy reaches.
	local := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 3 * time.Second}
	p := &provider{client: &http.Client{Transport: transport, Timeout: s.stall}}
	switch s.source {
	case fromVariables:
		p.Provider = &credentials.EnvAWS{}
	case fromWebIdentity:
		p.Provider = &credentials.IAM{Region: s.region, Endpoint: cmp.Or(os.Getenv("AWS_ENDPOINT_URL_STS"), os.Getenv("AWS_ENDPOINT_URL"))}
	case fromProfile:
		p.Provider = &credentials.FileAWSCredentials{}
	case fromContainer:
		p.Provider = &credentials.IAM{Client: local}
	case fromInstance:
		p.Provider = &credentials.IAM{Client: local, Endpoint: strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")}
	}
	return p
}

// provider marks the errors of a provider, which would look like those of the store.
type provider struct {
	credentials.Provider
	client *http.Client
}

// credentialsError is a failure to get credentials.
type credentialsError struct{ error }

// RetrieveWithCredContext implements credentials.Provider.
func (p *provider) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	value, err := p.Provider.RetrieveWithCredContext(&credentials.CredContext{Client: p.client})
	if err != nil {
		return value, credentialsError{err}
	}
	return value, nil
}
