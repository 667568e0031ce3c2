package analyzer

// Page documents the rules.
const Page = page

// Messages returns one message for each rule.
func Messages() []string {
	all := []string{page + "#" + suppressionsSection}
	for _, s := range []*scope{inTurns, inWorkflows} {
		for name := range s.rules {
			all = append(all, s.message(name, "something"))
		}
	}
	return all
}
