package health

import "slices"

// brokenLinks are the pairs of members without a working link, the smaller ID first.
type brokenLinks map[[2]string]bool

// brokenLinksOf collects the broken links that members report. Members that do not report are
// left out, since they count as silent.
func brokenLinksOf(in *Input) brokenLinks {
	links := brokenLinks{}
	for node, report := range in.Reports {
		for _, other := range report.GetUnreachable() {
			if in.Reports[other] != nil {
				links[pair(node, other)] = true
			}
		}
	}
	return links
}

func pair(a, b string) [2]string { return [2]string{min(a, b), max(a, b)} }

func (l brokenLinks) between(a, b string) bool { return l[pair(a, b)] }

// of returns the members without a link to the given member.
func (l brokenLinks) of(id string) []string {
	var others []string
	for p := range l {
		switch id {
		case p[0]:
			others = append(others, p[1])
		case p[1]:
			others = append(others, p[0])
		}
	}
	slices.Sort(others)
	return others
}
