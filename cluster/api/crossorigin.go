package api

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Any web page in a browser can send requests to this machine, and nodes on loopback have no
// authentication. So a node serves only programs, pages of its own origin, and pages of the
// origins in Config.AllowOrigins.
//
// Three headers distinguish them. Scripts in a page can neither set nor remove them.
//
//   - Sec-Fetch-Site is the relation between page and node. Browsers send it over https and
//     to localhost, but Chromium omits it from the handshake of a WebSocket.
//   - Origin is the page's origin. Only a GET to the same origin lacks it.
//   - Host is the name that the browser used for the node. An attacker can let the name of a
//     page resolve to this machine (DNS rebinding), so that both have the same origin. Such a
//     name always has a domain; see knownHost. [http.CrossOriginProtection] accepts these
//     requests, and every GET.

const (
	headerAllowOrigin    = "Access-Control-Allow-Origin"
	headerRequestMethod  = "Access-Control-Request-Method"
	headerRequestHeaders = "Access-Control-Request-Headers"
	headerRequestPrivate = "Access-Control-Request-Private-Network"
)

// preflightAge is how long a browser caches the answer to a preflight request.
const preflightAge = 10 * time.Minute

// exposedHeaders are the response headers that scripts of allowed pages can read, besides
// the few standard ones.
var exposedHeaders = strings.Join([]string{
	HeaderNode, HeaderPartition, HeaderTerm, HeaderIndex, HeaderVersion, HeaderReplayed, HeaderLag, HeaderExplain,
	HeaderCode, HeaderRejection, HeaderCommitted, apitypes.HeaderPartitions,
	"Allow", "Retry-After", "Grpc-Status", "Grpc-Message", "Grpc-Status-Details-Bin",
}, ", ")

// crossOrigin decides which requests of web pages are served. The zero value allows no
// other origin.
type crossOrigin struct {
	// allowed are origins as browsers write them.
	allowed []string
	// members returns the host:port of all members; nil: none.
	members func() []string
	// hosts are names that are known to be the node's own, in lower case.
	hosts []string
	// refused records a refusal of serve.
	refused func(r *http.Request, why string)
}

func newCrossOrigin(origins, hosts []string) (*crossOrigin, error) {
	c := &crossOrigin{}
	for _, text := range origins {
		origin, err := ParseOrigin(text)
		if err != nil {
			return nil, err
		}
		c.allowed = append(c.allowed, origin)
	}
	for _, host := range hosts {
		c.hosts = append(c.hosts, hostName(host))
	}
	return c, nil
}

// defaultPorts do not appear in origins.
var defaultPorts = map[string]string{"http": "80", "https": "443"}

// ParseOrigin reads the origin of web pages, such as https://app.example, and returns
// it as browsers write it.
func ParseOrigin(text string) (string, error) {
	text = strings.TrimSpace(text)
	invalid := func(format string, args ...any) (string, error) {
		return "", fmt.Errorf("%.100q is not an origin: %s", text, fmt.Sprintf(format, args...))
	}
	u, err := url.Parse(text)
	switch {
	case strings.Contains(text, "*"):
		return invalid("any web page could call and delete actors; name each origin, such as https://app.example")
	case err != nil || !strings.Contains(text, "://") || u.Host == "":
		return invalid("write scheme and host, such as https://app.example")
	case (u.Path != "" && u.Path != "/") || u.RawQuery != "" || u.Fragment != "" || u.User != nil:
		return invalid("it has only a scheme, a host and a port; write %s://%s", u.Scheme, u.Host)
	case strings.ContainsFunc(u.Host, func(r rune) bool { return r > '~' }):
		return invalid("write the host as browsers send it, beginning with xn--")
	}
	port := u.Port()
	if n, err := strconv.Atoi(port); port != "" && (err != nil || n < 1 || n > 65535) {
		return invalid("its port is not between 1 and 65535")
	}
	host := strings.ToLower(u.Host)
	if port == "" || port == defaultPorts[u.Scheme] {
		host = strings.TrimSuffix(strings.TrimSuffix(host, port), ":")
	}
	return u.Scheme + "://" + host, nil
}

// serve answers preflight requests, adds the CORS headers for allowed pages, and refuses
// requests of other pages. It reports whether the request was answered.
func (c *crossOrigin) serve(w http.ResponseWriter, r *http.Request) (answered bool) {
	h := w.Header()
	h.Add("Vary", apitypes.HeaderOrigin)
	origin := r.Header.Get(apitypes.HeaderOrigin)
	preflight := r.Method == http.MethodOptions && origin != "" && r.Header.Get(headerRequestMethod) != ""
	member := c.ofMember(r, origin)
	if !member && !slices.Contains(c.allowed, origin) {
		why := c.refuses(r, preflight || changes(r))
		if why != "" {
			c.refused(r, why)
			httpio.Forbidden(r, why).Write(w)
		}
		return why != ""
	}
	h.Set(headerAllowOrigin, origin)
	if member {
		h.Set("Access-Control-Allow-Credentials", "true") // for client certificates
	}
	if !preflight {
		h.Set("Access-Control-Expose-Headers", exposedHeaders)
		return false
	}
	h.Set("Access-Control-Allow-Methods", "GET, POST, DELETE")
	if requested := r.Header.Get(headerRequestHeaders); requested != "" {
		// An allowed origin may make every call, so any header is harmless.
		h.Set("Access-Control-Allow-Headers", requested)
	}
	if r.Header.Get(headerRequestPrivate) == "true" {
		h.Set("Access-Control-Allow-Private-Network", "true")
	}
	h.Set("Access-Control-Max-Age", strconv.Itoa(int(preflightAge.Seconds())))
	w.WriteHeader(http.StatusNoContent)
	return true
}

// ofMember reports whether a page comes from a member of the cluster, which serves nothing but
// the dashboard. If its node fails, the page continues at another one. A member keeps its
// address until it is removed from the cluster.
func (c *crossOrigin) ofMember(r *http.Request, origin string) bool {
	if origin == "" || c.members == nil {
		return false
	}
	scheme, port := "http://", ":80"
	if r.TLS != nil {
		scheme, port = "https://", ":443"
	}
	address, ok := strings.CutPrefix(origin, scheme)
	if !ok {
		return false
	}
	return slices.ContainsFunc(c.members(), func(member string) bool {
		host, memberPort, err := net.SplitHostPort(member)
		if err != nil {
			return false
		}
		if strings.EqualFold(address, member) || strings.EqualFold(address+port, member) {
			return true
		}
		ip := net.ParseIP(host)
		return ip != nil && ip.IsLoopback() && address == "localhost:"+memberPort
	})
}

// changes reports whether a request may change something or opens a stream.
func changes(r *http.Request) bool {
	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
		return httpio.OpensStream(r) || r.URL.Path == BackupRowsPath || r.URL.Path == apitypes.SocketPath
	}
	return true
}

// refuses returns the reason to refuse a request of a page that is not allowed, or "". A
// read is harmless unless the page uses DNS rebinding: otherwise the browser hides the
// response from it.
func (c *crossOrigin) refuses(r *http.Request, changes bool) string {
	origin := r.Header.Get(apitypes.HeaderOrigin)
	switch r.Header.Get(apitypes.HeaderFetchSite) {
	case "":
	case "same-origin", "none":
		return "" // browsers do not send it to rebound names: those lack https and are not localhost
	default:
		if !changes {
			return ""
		}
		if origin == "" {
			return "cross-origin request rejected"
		}
		return notAllowedOrigin(origin)
	}
	switch {
	case isOwnSecureSocket(r, origin):
	case origin != "" && changes && !isOriginOf(origin, r.Host) && !c.ofProxy(r, origin):
		return notAllowedOrigin(origin) +
			". If the page comes from a proxy in front of this node, let the proxy pass the header Host with its port"
	case c.knownHost(r):
	case origin != "" && changes:
		return notAllowedOrigin(origin) + "; the domain of another site could point to this node"
	case !changes && fromBrowser(r) && overLoopback(r):
		return fmt.Sprintf("%.100q is not known as a name of this machine; use localhost, "+
			"or start the node with --allow-origin http://%.100s", r.Host, r.Host)
	}
	return ""
}

func notAllowedOrigin(origin string) string {
	return fmt.Sprintf("cross-origin request from %.100s rejected; to allow it, start the nodes with --allow-origin %.100s", origin, origin)
}

// isOriginOf reports whether an origin has a host. Proxies may add the default port, which origins lack.
func isOriginOf(origin, host string) bool {
	u, err := url.Parse(origin)
	return err == nil && u.Host != "" && (strings.EqualFold(u.Host, host) || strings.EqualFold(u.Host+":"+defaultPorts[u.Scheme], host))
}

// ofProxy reports whether a page has the origin of a proxy that replaced Host, and that is known as
// the node itself would have to be. A page of another origin cannot forge the header: that needs a
// preflight request, which lacks it.
func (c *crossOrigin) ofProxy(r *http.Request, origin string) bool {
	host := forwardedHost(r)
	return isOriginOf(origin, host) && c.knownHost(&http.Request{Host: host})
}

// forwardedHost returns the host that the client named to the first proxy, or "".
func forwardedHost(r *http.Request) string {
	host, _, _ := strings.Cut(r.Header.Get("X-Forwarded-Host"), ",")
	return strings.TrimSpace(host)
}

// isOwnSecureSocket reports whether an https page opens a WebSocket to its own host. Browsers let such a page open only
// encrypted sockets, so a proxy has proved the name with its certificate. That does not hold for other requests: a form
// of an https page can post to plain http.
func isOwnSecureSocket(r *http.Request, origin string) bool {
	return r.URL.Path == apitypes.SocketPath && strings.HasPrefix(origin, "https://") &&
		(isOriginOf(origin, r.Host) || isOriginOf(origin, forwardedHost(r)))
}

// knownHost reports whether a request names the node in a way that no foreign domain
// can: by an address, a name without a dot, or one of its own names. Over TLS the
// certificate proves it.
func (c *crossOrigin) knownHost(r *http.Request) bool {
	host := hostName(r.Host)
	return r.TLS != nil || !strings.Contains(host, ".") || strings.HasSuffix(host, ".localhost") || net.ParseIP(host) != nil ||
		slices.Contains(c.hosts, host) || slices.ContainsFunc(c.allowed, func(origin string) bool { return isOriginOf(origin, r.Host) })
}

// hostName is a host without its port, in lower case.
func hostName(address string) string {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.Trim(address, "[]")
	}
	return strings.TrimSuffix(strings.ToLower(host), ".")
}

// fromBrowser reports whether a request may come from a browser. Browsers send
// Accept-Language; other programs seldom do.
func fromBrowser(r *http.Request) bool {
	_, hasLanguage := r.Header["Accept-Language"]
	return hasLanguage || r.Header.Get(apitypes.HeaderOrigin) != ""
}

// overLoopback reports whether a request came over a loopback address.
func overLoopback(r *http.Request) bool {
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return ok && local.IP.IsLoopback()
}

// SameOriginOnly restricts a handler to programs and to pages of its own origin.
func SameOriginOnly(next http.Handler) http.Handler {
	none := &crossOrigin{}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if none.refuses(r, true) != "" || none.refuses(r, false) != "" {
			httpio.Forbidden(r, "cross-origin request rejected").Write(w)
			return
		}
		next.ServeHTTP(w, r)
	})
}
