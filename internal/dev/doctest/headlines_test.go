package doctest

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/load"
)

var (
	// headline is a row of the README's table of speeds. Its groups are the cells that name the comparison, and the ratio.
	headline = regexp.MustCompile(`(?m)^(\|.*\|) \**([\d.]+)×\** \|$`)
	// pairOfRates is Ringmaster's rate and the other system's in one pair of runs.
	pairOfRates = regexp.MustCompile(`([\d,]+) / ([\d,]+) =`)
)

func TestReadmeFiguresCanBeRecomputed(t *testing.T) {
	all := pages(t)
	headlines := headline.FindAllStringSubmatch(all["README.md"], -1)
	if len(headlines) == 0 {
		t.Fatal("the README has no table of speeds")
	}
	for _, h := range headlines {
		comparison := h[1]
		stated := parseFigure(t, h[2])
		_, row, _ := strings.Cut(all[scalePage], "\n"+comparison)
		row, _, _ = strings.Cut(row, "\n")
		var ratios []float64
		for _, pair := range pairOfRates.FindAllStringSubmatch(row, -1) {
			ratios = append(ratios, parseFigure(t, pair[1])/parseFigure(t, pair[2]))
		}
		if len(ratios) == 0 {
			t.Errorf("%s has no pairs of rates for %s", scalePage, comparison)
			continue
		}
		// A figure has two significant digits.
		lastDigit := math.Pow10(int(math.Floor(math.Log10(stated))) - 1)
		if median := load.Median(ratios); math.Abs(median-stated) > lastDigit/2 {
			t.Errorf("%s: the README says %v, but the pairs in %s give %.3g", comparison, stated, scalePage, median)
		}
	}
}

func parseFigure(t *testing.T, text string) float64 {
	t.Helper()
	f, err := strconv.ParseFloat(strings.ReplaceAll(text, ",", ""), 64)
	if err != nil {
		t.Fatal(err)
	}
	return f
}
