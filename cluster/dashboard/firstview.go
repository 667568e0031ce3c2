package dashboard

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"html"
	"regexp"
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
		`<section class="verdict %[1]s" aria-label="Cluster health"><div><p `+
			`class="word"><span class="status %[1]s"><svg class="mark"></svg>%s</span></p>`+
			`<p class="headline" elementtiming="verdict">%s</p><ul>%s</ul></div></section>`,
		levels[v.Word], html.EscapeString(v.Word), html.EscapeString(v.Headline), &reasons), 1)
}

var stylesheetLink = regexp.MustCompile(`<link rel="stylesheet" href="([^"]+)">`)

// inlineStyles replaces the page's link to its stylesheet with the content, so that the browser
// can paint without another request. source allows it in a Content-Security-Policy.
func inlineStyles(page []byte) (inlined []byte, source string, err error) {
	link := stylesheetLink.FindSubmatch(page)
	if link == nil {
		return nil, "", errors.New("the dashboard's page has no stylesheet")
	}
	css, err := dist.ReadFile("dist" + string(link[1]) + ".gz")
	if err == nil {
		css, err = unpack(css)
	}
	if err != nil {
		return nil, "", err
	}
	sum := sha256.Sum256(css)
	return bytes.Replace(page, link[0], fmt.Appendf(nil, "<style>%s</style>", css),
		1), "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'", nil
}
