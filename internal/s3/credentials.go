package s3

import (
	"cmp"
	"errors"
	"net/http"
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/minio/minio-go/v7/pkg/credentials"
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

// chooseSource returns the first source that is configured. If it fails later, no other one takes
// its place: that would hide the mistake, and act as someone else.
func chooseSource(p profile) (source, error) {
	profile := p.values
	id := variable("AWS_ACCESS_KEY_ID")
	secret := variable("AWS_SECRET_ACCESS_KEY")
	switch {
	case id != "" && secret != "":
		return fromVariables, nil
	case id != "" || secret != "":
		return "", errors.New("only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; set both")
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		return fromWebIdentity, nil
	case p.err != nil:
		return "", p.err
	case profile["role_arn"] != "":
		return "", errors.New("the AWS profile has a role_arn, which is not supported; " +
			"set the variables that 'aws configure export-credentials --format env' prints")
	case cmp.Or(profile["aws_access_key_id"], profile["aws_secret_access_key"], profile["credential_process"]) != "", p.usesSSO():
		return fromProfile, nil
	case cmp.Or(os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"), os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")) != "":
		return fromContainer, nil
	case strings.EqualFold(variable("AWS_EC2_METADATA_DISABLED"), "true"):
		return "", errors.New("no credentials for the store: " + setCredentials)
	}
	return fromInstance, nil
}

// credentials returns the provider of the chosen source.
func (s *settings) credentials(transport *http.Transport) credentials.Provider {
	// The services of containers and instances are on the local link, which no proxy reaches.
	local := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 3 * time.Second}
	p := &provider{client: &http.Client{Transport: transport, Timeout: s.stall}}
	switch s.source {
	case fromVariables:
		p.Provider = staticKeys(variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN"))
	case fromWebIdentity:
		endpoint, _ := s.profile.endpoint("sts")
		p.Provider = &credentials.IAM{Region: s.region, Endpoint: endpoint}
	case fromProfile:
		p.Provider = s.profile.credentials()
	case fromContainer:
		p.Provider = &credentials.IAM{Client: local}
	case fromInstance:
		p.Provider = &credentials.IAM{Client: local, Endpoint: strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")}
	}
	return p
}

func (p *profile) usesSSO() bool {
	return cmp.Or(p.values["sso_role_name"], p.values["sso_session"], p.values["sso_start_url"]) != ""
}

// credentials returns the provider of a profile. Keys come before single sign-on, and that before a process.
func (p *profile) credentials() credentials.Provider {
	switch id, secret := p.values["aws_access_key_id"], p.values["aws_secret_access_key"]; {
	case id != "" || secret != "":
		return staticKeys(id, secret, p.values["aws_session_token"])
	case p.usesSSO():
		return &credentials.FileAWSCredentials{Profile: p.name}
	}
	return &process{command: p.values["credential_process"]}
}

func staticKeys(id, secret, token string) *credentials.Static {
	return &credentials.Static{Value: credentials.Value{
		AccessKeyID: strings.TrimSpace(id), SecretAccessKey: strings.TrimSpace(secret), SessionToken: strings.TrimSpace(token),
		SignerType: credentials.SignatureV4,
	}}
}

// provider marks the errors of a provider, which would otherwise look like errors of the store.
type provider struct {
	credentials.Provider
	client *http.Client
}

// credentialsError is a failure to get credentials.
type credentialsError struct{ error }

// RetrieveWithCredContext implements credentials.Provider.
func (p *provider) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	value, err := p.Provider.RetrieveWithCredContext(&credentials.CredContext{Client: p.client})
	switch {
	case err != nil:
	case value.AccessKeyID == "" || value.SecretAccessKey == "":
		err = errors.New("the access key or the secret key is missing")
	case strings.ContainsFunc(value.AccessKeyID+value.SecretAccessKey+value.SessionToken, unicode.IsControl):
		err = errors.New("a key or the session token contains a line break or another control character; remove it")
	default:
		return value, nil
	}
	return value, credentialsError{err}
}
