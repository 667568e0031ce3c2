package analyzer

// Messages returns one message for each rule.
func Messages() []string {
	var all []string
	for name := range rules {
		all = append(all, message(name, "something"))
	}
	return append(all, page+"#"+suppressionsSection)
}
