package tracing

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
)

// connection has the settings for requests to the collector, which only the standard variables give.
type connection struct {
	headers http.Header
	// tls is nil if no variable names a certificate.
	tls *tls.Config
	// timeout limits the delivery of one batch; 0: only the batch processor does.
	timeout    time.Duration
	json, gzip bool
}

// setting reads one setting of the exporter. It passes the variable for traces to use, and then the one for all signals,
// until use accepts a value. want describes a valid one.
func (e environment) setting(suffix, want string, use func(name, value string) bool) {
	for _, name := range []string{"OTEL_EXPORTER_OTLP_TRACES_" + suffix, "OTEL_EXPORTER_OTLP_" + suffix} {
		value := e.get(name)
		if value == "" {
			continue
		}
		if use(name, value) {
			return
		}
		e.ignore(name, want)
	}
}

func (e environment) connection() connection {
	c := connection{headers: http.Header{"User-Agent": {"ringmaster/" + e.cfg.Version}}, timeout: exportTimeout}
	protocol := cmp.Or(e.get("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL"), e.get("OTEL_EXPORTER_OTLP_PROTOCOL"))
	c.json = strings.EqualFold(protocol, "http/json") // WithEnvironment reports invalid values
	e.setting("COMPRESSION", "gzip, none", func(_, value string) bool {
		c.gzip = strings.EqualFold(value, "gzip")
		return c.gzip || strings.EqualFold(value, "none")
	})
	e.setting("TIMEOUT", "a number of milliseconds", func(_, value string) bool {
		milliseconds, err := strconv.ParseUint(value, 10, 32)
		if err == nil {
			c.timeout = time.Duration(milliseconds) * time.Millisecond
		}
		return err == nil
	})
	e.setting("HEADERS", "", func(name, value string) bool {
		e.addHeaders(c.headers, name, value)
		return true
	})
	c.tls = e.certificates()
	return c
}

// addHeaders adds the valid headers in a variable. Their values may be secrets, so they are never logged.
func (e environment) addHeaders(to http.Header, name, list string) {
	for pair := range strings.SplitSeq(list, ",") {
		key, escaped, found := strings.Cut(pair, "=")
		key = strings.TrimSpace(key)
		value, err := url.PathUnescape(strings.TrimSpace(escaped))
		if e.cfg.grpc && strings.HasSuffix(strings.ToLower(key), "-bin") { // gRPC's mark of a binary value
			value = base64.RawStdEncoding.EncodeToString([]byte(value))
		}
		value = strings.TrimSpace(value)
		if !found || err != nil || !httpguts.ValidHeaderFieldName(key) || !httpguts.ValidHeaderFieldValue(value) {
			e.cfg.Logger.Warn("ignoring an invalid header", "variable", name, "want", "key=value,key=value")
			continue
		}
		to.Set(key, value)
	}
}

func (e environment) certificates() *tls.Config {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	e.setting("CERTIFICATE", "a PEM file with certificates", func(_, file string) bool {
		text, err := os.ReadFile(file)
		roots := x509.NewCertPool()
		if err == nil && roots.AppendCertsFromPEM(text) {
			config.RootCAs = roots
		}
		return config.RootCAs != nil
	})
	e.setting("CLIENT_CERTIFICATE", "a PEM file with the certificate for the matching CLIENT_KEY", func(name, file string) bool {
		pair, err := tls.LoadX509KeyPair(file, e.get(strings.TrimSuffix(name, "CERTIFICATE")+"KEY"))
		if err == nil {
			config.Certificates = []tls.Certificate{pair}
		}
		return err == nil
	})
	if config.RootCAs == nil && config.Certificates == nil {
		return nil
	}
	return config
}
