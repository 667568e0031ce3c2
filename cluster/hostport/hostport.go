// Package hostport is part of the engine: it parses node addresses as humans type them.
package hostport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"unicode"
)

// List returns the addresses in texts, each as host:port. A text may have several,
// separated by commas or spaces, and an address may be quoted or a URL without a path. An
// address that can never be reached is an error. So is an address with https://, unless
// secure is set because connections use TLS.
func List(texts []string, secure bool) ([]string, error) {
	var list []string
	for _, text := range texts {
		for _, address := range strings.FieldsFunc(text, separates) {
			one, err := parse(address, secure)
			if err != nil {
				return nil, fmt.Errorf("%q is not host:port: %w", address, err)
			}
			list = append(list, one)
		}
	}
	return list, nil
}

// separates reports whether a character separates addresses. Files with environment
// variables may keep quotes.
func separates(r rune) bool {
	return unicode.IsSpace(r) || strings.ContainsRune(`,;"'`, r)
}

func parse(address string, secure bool) (string, error) {
	if scheme, rest, found := strings.Cut(address, "://"); found {
		switch strings.ToLower(scheme) {
		case "http":
		case "https":
			if !secure {
				return "", errors.New("https needs TLS certificates")
			}
		default:
			return "", fmt.Errorf("%s:// is not supported; leave it out", scheme)
		}
		address = strings.TrimSuffix(rest, "/")
	}
	if strings.Contains(address, "/") {
		return "", errors.New("leave the path out")
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return "", explain(address, err)
	}
	if strings.ContainsAny(host, `@?#\`) {
		return "", errors.New("a host name consists of letters, digits, dots and hyphens")
	}
	// The machine knows the names of services, such as http.
	if n, err := net.DefaultResolver.LookupPort(context.Background(), "tcp", port); err != nil || n == 0 {
		return "", fmt.Errorf("port %q is not a number from 1 to 65535", port)
	}
	if host == "" {
		host = "localhost"
	}
	return net.JoinHostPort(host, port), nil
}

// explain describes how to fix an address without a port, or with too many colons.
func explain(address string, err error) error {
	if net.ParseIP(address) != nil && strings.Contains(address, ":") {
		return fmt.Errorf("write an IPv6 address in brackets, followed by the port: [%s]:PORT", address)
	}
	if !strings.Contains(address, ":") {
		return fmt.Errorf("the port is missing; write %s:PORT", address)
	}
	return err
}
