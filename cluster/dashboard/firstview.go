package dashboard

import (
	"bytes"
	"fmt"
	"html"
	"strings"
)

// Verdict is the health of a cluster, as the overview shows it before its script runs.
type Verdict struct {
	Word, Headline string
	Reasons        []string
}

// verdictMark is the verdict's place in the page.
const verdictMark = "<!--verdict-->"

// levels are the CSS classes of verdicts.
var levels = map[string]string{"HEALTHY": "ok", "DEGRADED": "warn", "UNAVAILABLE": "bad", "FORMING": "note"}

// insertInto returns the page with the verdict, in the markup of pages/overview.tsx.
func (v *Verdict) insertInto(page []byte) []byte {
	var reasons strings.Builder
	for _, reason := range v.Reasons {
		reasons.WriteString("<li>" + html.EscapeString(reason) + "</li>")
	}
	return bytes.Replace(page, []byte(verdictMark), fmt.Appendf(nil,
		`<section class="verdict %[1]s" aria-label="Cluster health"><div><p class="word"><span class="status %[1]s"><svg class="mark"></svg>%s</span></p>`+
			`<p class="headline" elementtiming="verdict">%s</p><ul>%s</ul></div></section>`,
		levels[v.Word], html.EscapeString(v.Word), html.EscapeString(v.Headline), &reasons), 1)
}
