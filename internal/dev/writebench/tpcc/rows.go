package tpcc

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

// A row stands in for all generated messages. It has numbers, and then filler for the texts of the specification.
type row = *wrapperspb.BytesValue

// A column is the position of a number in a row.
type column int

const numberBytes = 8

// The columns of each table. Money is counted in cents.
const (
	customerBalance column = iota
	customerPaid
	customerPayments
	customerDeliveries
	customerBadCredit
)

const (
	orderCustomer column = iota
	orderCarrier
	orderLines
)

const (
	lineItem column = iota
	_               // the supplying warehouse
	lineQuantity
	lineAmount
	lineDelivered
)

const (
	stockQuantity column = iota
	stockSold
	stockLines
	stockRemoteLines
	stockPrice
)

const historyAmount column = 0

// A site's state has the earnings of the warehouse (W_YTD), those of each district (D_YTD), and then each district's next order
// (D_NEXT_O_ID). A site uses only the columns of what it holds.
const siteColumns = 1 + 2*districts

func earnings(district int) column  { return column(district) }
func nextOrder(district int) column { return column(districts + district) }

// These are the bytes of filler in each table's rows.
const (
	siteText     = 100
	customerText = 600
	historyText  = 32
	orderText    = 8
	lineText     = 24
	stockText    = 360
)

var filler = []byte(strings.Repeat("the quick brown fox jumps over the lazy dog ", 16))

func padded(text int, numbers ...int) row {
	b := make([]byte, 0, numberBytes*len(numbers)+text)
	for _, n := range numbers {
		b = binary.LittleEndian.AppendUint64(b, uint64(n))
	}
	return wrapperspb.Bytes(append(b, filler[:text]...))
}

// list returns a row without filler. Requests and most replies are lists.
func list(numbers ...int) row { return padded(0, numbers...) }

// numbersOf is the inverse of list.
func numbersOf(r row) (numbers []int) {
	for c := range column(len(r.GetValue()) / numberBytes) {
		numbers = append(numbers, get(r, c))
	}
	return numbers
}

func get(r row, c column) int    { return int(binary.LittleEndian.Uint64(r.Value[numberBytes*c:])) }
func set(r row, c column, n int) { binary.LittleEndian.PutUint64(r.Value[numberBytes*c:], uint64(n)) }
func add(r row, c column, n int) { set(r, c, get(r, c)+n) }

// tables has all rows of a site.
var tables = actors.NewBucket[row]("rows")

// A table is the first byte of a key in tables.
type table byte

// The comments name the further parts of the keys.
const (
	customerTable    table = 'c' // district, customer
	customersByName  table = 'n' // district, last name, customer
	historyTable     table = 'h' // district, customer, payment
	orderTable       table = 'o' // district, order
	ordersByCustomer table = 'i' // district, customer, order
	undeliveredTable table = 'q' // district, order
	lineTable        table = 'l' // district, order, line
	stockTable       table = 's' // item
)

// partDigits is the fixed width of a key's parts, which makes keys sort like their numbers.
const partDigits = 7

func (t table) key(parts ...int) string {
	b := []byte{byte(t)}
	for _, p := range parts {
		b = fmt.Appendf(b, "%0*d", partDigits, p)
	}
	return string(b)
}

func lastPart(key string) int {
	n, _ := strconv.Atoi(key[len(key)-partDigits:]) // table.key wrote it
	return n
}
