package ownaddress

import (
	"net"
	"net/url"
	"strings"
)

// Host returns the name or IP address in what a user has typed for a host, which may have a port or be a URL.
func Host(text string) string {
	text = strings.TrimSpace(text)
	if u, err := url.Parse(text); err == nil && u.Host != "" {
		text = u.Host
	}
	if bare, _, err := net.SplitHostPort(text); err == nil {
		text = bare
	}
	host, _, _ := strings.Cut(strings.Trim(text, "[]"), "%")
	return host
}

// ListensOnAll reports whether a valid host:port to listen on stands for all addresses of the machine.
func ListensOnAll(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return host == "" || net.ParseIP(host).IsUnspecified()
}
