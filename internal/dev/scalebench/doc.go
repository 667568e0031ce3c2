// Package scalebench has the benchmarks behind docs/scale.md and docs/operating/capacity.md. They
// run a built program as real processes, on Linux. Run them with "make scalebench".
package scalebench
