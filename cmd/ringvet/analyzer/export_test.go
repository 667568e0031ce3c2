package analyzer

// Messages returns one message for each rule, by the page that documents it.
func Messages() map[string][]string {
	all := map[string][]string{page: {page + "#" + suppressionsSection}}
	for _, s := range []*scope{inTurns, inWorkflows} {
		for name := range s.rules {
			all[s.page] = append(all[s.page], s.message(name, "something"))
		}
	}
	return all
}
