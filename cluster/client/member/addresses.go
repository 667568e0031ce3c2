package member

import (
	"fmt"
	"net/url"
	"strings"
	"unicode"

	"github.com/ringmaster/ringmaster/cluster/hostport"
)

// addresses is [hostport.List] for addresses that may have the path of a proxy. Each result is host:port and that path.
func addresses(texts []string, secure bool) ([]string, error) {
	var list []string
	separates := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`,;"'`, r) }
	for text := range strings.FieldsFuncSeq(strings.Join(texts, ","), separates) {
		node, path, err := cutPath(text)
		if err != nil {
			return nil, err
		}
		nodes, err := hostport.List([]string{node}, secure)
		if err != nil {
			return nil, err
		}
		list = append(list, nodes[0]+path)
	}
	return list, nil
}

// cutPath splits an address before its path. A URL without a port gets that of its scheme.
func cutPath(address string) (node, path string, err error) {
	scheme, rest, isURL := strings.Cut(address, "://")
	if !isURL {
		rest = address
	}
	node, path, _ = strings.Cut(rest, "/")
	if _, err := url.PathUnescape(path); err != nil || node == "" || strings.ContainsAny(path, "?#") {
		return "", "", fmt.Errorf("%q is not host:port with an optional path", address)
	}
	if isURL {
		if strings.LastIndex(node, ":") <= strings.LastIndex(node, "]") {
			node += map[string]string{"http": ":80", "https": ":443"}[strings.ToLower(scheme)]
		}
		node = scheme + "://" + node
	}
	return node, strings.TrimRight("/"+path, "/"), nil
}
