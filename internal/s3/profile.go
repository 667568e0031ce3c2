package s3

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gopkg.in/ini.v1"
)

// variable returns an environment variable without the line break that a secret's file often ends with.
func variable(name string) string { return strings.TrimSpace(os.Getenv(name)) }

// A profile has the settings of an AWS profile.
type profile struct {
	name string
	// values stores a nested setting under a key like "s3.addressing_style", and a setting of the profile's
	// services section under a key like "services.s3.endpoint_url".
	values map[string]string
	// err is why the settings are incomplete.
	err error
}

// readProfile reads AWS's config and credentials files. They need not exist.
func readProfile() profile {
	named := cmp.Or(variable("AWS_PROFILE"), variable("AWS_DEFAULT_PROFILE"))
	p := profile{name: cmp.Or(named, "default"), values: map[string]string{}}
	config, configErr := loadFile("AWS_CONFIG_FILE", "config")
	keys, keysErr := loadFile("AWS_SHARED_CREDENTIALS_FILE", "credentials")
	var found bool
	for _, file := range []*ini.File{config, keys} {
		for _, section := range []string{p.name, "profile " + p.name} {
			found = p.add(file, section, "") || found
		}
	}
	switch services := p.values["services"]; {
	case configErr != nil || keysErr != nil:
		p.err = cmp.Or(configErr, keysErr)
	case named != "" && !found:
		p.err = fmt.Errorf("AWS_PROFILE is %.80q, but AWS's config and credentials files have no such profile or cannot be read", named)
	case services != "" && !p.add(config, "services "+services, "services."):
		p.err = fmt.Errorf("the AWS profile %.80q names the section [services %.80s], which AWS's config file lacks", p.name, services)
	}
	return p
}

// loadFile returns an empty file after an error.
func loadFile(name, base string) (*ini.File, error) {
	named := variable(name)
	path := cmp.Or(named, "~/.aws/"+base)
	if rest, ok := strings.CutPrefix(path, "~/"); ok {
		home, _ := os.UserHomeDir()
		if home == "" {
			return ini.Empty(), nil
		}
		path = filepath.Join(home, rest)
	}
	text, err := os.ReadFile(path)
	switch {
	case err != nil && (named == "" || errors.Is(err, fs.ErrNotExist)): // a service may have the home of another user
		return ini.Empty(), nil
	case err != nil:
		return ini.Empty(), fmt.Errorf("read %s: %w", name, err)
	}
	file, err := ini.LoadSources(ini.LoadOptions{
		AllowNestedValues: true, SpaceBeforeInlineComment: true, PreserveSurroundedQuote: true,
		IgnoreContinuation: true, InsensitiveKeys: true,
	}, text)
	if err != nil { // the error quotes the line, which may have a secret
		return ini.Empty(), fmt.Errorf("%s has a line that is neither [SECTION] nor NAME = VALUE; fix it", path)
	}
	return file, nil
}

// add copies the settings of a section, and reports whether the file has it.
func (p *profile) add(file *ini.File, name, prefix string) (found bool) {
	for _, section := range file.Sections() {
		if strings.Join(strings.Fields(strings.ReplaceAll(section.Name(), `"`, "")), " ") != name {
			continue
		}
		found = true
		for _, key := range section.Keys() {
			value := key.Value()
			if key.Name() != "credential_process" {
				value = strings.Trim(value, `"'`)
			}
			p.values[prefix+key.Name()] = value
			for _, line := range key.NestedValues() {
				inner, value, _ := strings.Cut(line, "=")
				value, _, _ = strings.Cut(value, " #")
				p.values[prefix+key.Name()+"."+strings.ToLower(strings.TrimSpace(inner))] = strings.Trim(value, " \t\"'")
			}
		}
	}
	return found
}

// setting returns an environment variable or else a setting of the profile.
func (p *profile) setting(name, key string) string { return cmp.Or(variable(name), p.values[key]) }

func (p *profile) enabled(name, key string) bool {
	return strings.EqualFold(p.setting(name, key), "true")
}

// endpoint returns the endpoint of a service such as "s3", and the setting that has it. Both are empty
// for AWS's own endpoint.
func (p *profile) endpoint(service string) (address, origin string) {
	if p.enabled("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls") {
		return "", ""
	}
	for _, name := range []string{"AWS_ENDPOINT_URL_" + strings.ToUpper(service), "AWS_ENDPOINT_URL"} {
		if address := variable(name); address != "" {
			return address, name
		}
	}
	// The second and third are the forms of a plugin for AWS's CLI, which the guides of some stores show.
	for _, key := range []string{"services." + service + ".", service + ".", service + "api.", ""} {
		if address := p.values[key+"endpoint_url"]; address != "" {
			return address, "endpoint_url of the AWS profile"
		}
	}
	return "", ""
}
