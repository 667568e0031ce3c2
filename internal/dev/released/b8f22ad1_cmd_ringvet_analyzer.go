// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cmd_ringvet_analyzer "github.com/ringmaster/ringmaster/cmd/ringvet/analyzer"
)

var _ = &cmd_ringvet_analyzer.Analyzer
