package rowfile

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"google.golang.org/protobuf/reflect/protoreflect"
)

var (
	// englishTotals are the labels of Config.Legacy.
	englishTotals = []string{"Total", "TOTAL", "Totals", "Grand Total", "Grand total", "Subtotal", "Sum", "SUM"}
	// totalLabels mark a row of totals by themselves.
	totalLabels = setOf("total,totals,grand total,subtotal,sum,summe,gesamt,gesamtsumme,gesamtergebnis,zwischensumme,insgesamt,ergebnis," +
		"total général,sous-total,totaux,total general,total geral,totale,totale complessivo,totaal,eindtotaal,subtotaal,totalt," +
		"totalsumma,i alt,yhteensä,razem,ogółem,suma końcowa," +
		"celkem,součet,celkový součet,spolu,összesen,végösszeg,ukupno,skupaj," +
		"toplam,genel toplam,итого,итог,всего,общий итог,разом,всього,общо,σύνολο,合計,合计,総計,总计,總計,小計,小计,합계,총계,المجموع,الإجمالي")
	// sumWords are also names, so they mark only a row whose numbers are sums.
	sumWords = setOf("suma,soma,somma,somme,summa,som,сумма,jumlah,all,overall")
)

func setOf(list string) map[string]bool {
	set := map[string]bool{}
	for word := range strings.SplitSeq(list, ",") {
		set[word] = true
	}
	return set
}

// totals holds each column's sum over the rows so far.
type totals []struct {
	sum      float64
	summands int
	// gaps means that a row has no value in the column.
	gaps bool
}

// NewTotals returns a mapper that is only good for [Mapper.IsTotal]. The columns that are fields of t may have sums.
func NewTotals(t protoreflect.MessageType, header []string) *Mapper {
	m, _ := NewMapper(MapperConfig{Request: t}) // only Fields can be wrong
	for _, name := range header {
		m.header = append(m.header, column{name: name, field: find(t.Descriptor(), name)})
	}
	return m
}

// TotalProblem is the problem of a row for which [Mapper.IsTotal] is true.
const TotalProblem = "the row looks like a spreadsheet's total" + IfData

// IsTotal reports whether a row is a total, which a spreadsheet adds below its table. Call IsTotal for each
// row in turn. A row is a total if its label says so. A row is also a total if it holds the sum of a column,
// and either its label contains a word for a sum or the row lacks a value that all other rows have.
func (m *Mapper) IsTotal(cells []string) bool {
	if m.cfg.Legacy {
		return slices.Contains(englishTotals, cells[0])
	}
	if m.totals == nil {
		m.totals = make(totals, len(m.header))
	}
	label := cells[max(0, slices.IndexFunc(cells, isFilled))]
	lower := strings.ToLower(strings.TrimRight(label, ": "))
	// Programs write keys such as "total" in small letters, and people write labels with a capital.
	if totalLabels[lower] && (lower != label || label[0] > unicode.MaxASCII) {
		return true
	}
	var summands int
	var lacks bool
	m.amounts = m.amounts[:0]
	for i, c := range m.header {
		t := &m.totals[i]
		amount := m.amount(c, cells[i])
		if amount != 0 && math.Abs(amount-t.sum) <= 1e-9*math.Abs(amount) {
			summands = max(summands, t.summands)
		}
		lacks = lacks || (cells[i] == "" && !t.gaps)
		m.amounts = append(m.amounts, amount)
	}
	if (summands >= 3 && lacks) || (summands >= 2 && namesSum(lower)) {
		return true
	}
	for i, amount := range m.amounts {
		t := &m.totals[i]
		t.gaps = t.gaps || cells[i] == ""
		if amount != 0 {
			t.sum, t.summands = t.sum+amount, t.summands+1
		}
	}
	return false
}

func namesSum(label string) bool {
	words := strings.FieldsFunc(label, func(r rune) bool { return !unicode.IsLetter(r) })
	return slices.ContainsFunc(words, func(word string) bool { return totalLabels[word] || sumWords[word] })
}

// amount returns the number in a cell of a numeric column, else 0.
func (m *Mapper) amount(c column, text string) float64 {
	if c.field == nil || c.isKey || text == "" || !isNumeric(scalarKind(c.field.last())) {
		return 0
	}
	if !isDigits(text) {
		text, _ = m.withoutSeparators(m.conventionsOf(c.field.last()), typographic.Replace(text), false) // Cells reports the error
	}
	amount, _ := strconv.ParseFloat(text, 64)
	return amount
}
