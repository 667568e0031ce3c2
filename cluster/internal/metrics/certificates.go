package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// certificateCollector exports when the node's certificates expire, and problems with access.
type certificateCollector struct{ cfg *Config }

var (
	certificateExpiryDesc = desc("certificate_expiry_timestamp_seconds",
		"When the node's certificate, its CA and its public certificate expire.", "certificate")
	certificateWarningDesc = desc("certificate_warning_timestamp_seconds",
		"When the renewal of the node's certificate, its CA or its public certificate is overdue.", "certificate")
	accessProblemsDesc = desc("access_problems", "Problems with certificates, the access file and OIDC issuers that this node sees.",
		"problem")
)

// Describe implements prometheus.Collector.
func (c *certificateCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- certificateExpiryDesc
	ch <- certificateWarningDesc
	ch <- accessProblemsDesc
}

// Collect implements prometheus.Collector.
func (c *certificateCollector) Collect(ch chan<- prometheus.Metric) {
	for _, e := range c.cfg.TLS.Expiries() {
		ch <- gaugeOf(certificateExpiryDesc, float64(e.Expires.Unix()), e.Certificate)
		ch <- gaugeOf(certificateWarningDesc, float64(e.Warning.Unix()), e.Certificate)
	}
	for name, count := range c.cfg.Certificates.Problems(time.Now()) {
		ch <- gaugeOf(accessProblemsDesc, float64(count), name)
	}
}
