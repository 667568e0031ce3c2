// Package listing sorts the rows of reports.
//
// [slices.SortFunc] adds a copy of its algorithm to the program for each struct type. Reports have many types, and need no speed.
package listing

import (
	"iter"
	"slices"
	"sort"
)

// Sort is [slices.SortStableFunc], with one copy of the algorithm for all types.
func Sort[Row any](rows []Row, compare func(a, b Row) int) {
	sort.SliceStable(rows, func(i, j int) bool { return compare(rows[i], rows[j]) < 0 })
}

// Sorted collects rows and sorts them like [Sort].
func Sorted[Row any](all iter.Seq[Row], compare func(a, b Row) int) []Row {
	rows := slices.Collect(all)
	Sort(rows, compare)
	return rows
}
