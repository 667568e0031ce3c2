package shared

// Budget limits how much of the store one question reads, because it runs on the loop.
type Budget struct{ Rows, Bytes int }

// Budget returns the budget of one question.
func (n *Node) Budget() *Budget {
	return &Budget{Rows: n.Cfg.Limits.ScanRows, Bytes: n.Cfg.Limits.ScanBytes}
}

// Spend counts a row and its size.
func (b *Budget) Spend(bytes int) {
	b.Rows--
	b.Bytes -= bytes
}

// Spent reports whether nothing is left.
func (b *Budget) Spent() bool { return b.Rows <= 0 || b.Bytes <= 0 }
