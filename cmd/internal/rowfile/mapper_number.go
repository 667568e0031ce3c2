package rowfile

import (
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

var (
	// rounded is how spreadsheets show long numbers. They also save them that way.
	rounded = regexp.MustCompile(`^-?\d([.,]\d+)?E\+\d\d$`)
	// withPoint and withComma match numbers by their decimal separator.
	withPoint = regexp.MustCompile(`^[+-]?([1-9]\d{0,2}((,\d{3})+|( \d{3})+|('\d{3})+)(\.\d+)?|(\d+\.?\d*|\.\d+)([eE][+-]?\d{1,3})?)$`)
	withComma = regexp.MustCompile(`^[+-]?([1-9]\d{0,2}((\.\d{3})+|( \d{3})+|('\d{3})+)(,\d+)?|(\d+,?\d*|,\d+)([eE][+-]?\d{1,3})?)$`)

	typographic = strings.NewReplacer("\u00a0", " ", "\u202f", " ", "\u2019", "'", "\u2212", "-")
	fromPoint   = strings.NewReplacer(",", "", " ", "", "'", "")
	fromComma   = strings.NewReplacer(".", "", " ", "", "'", "", ",", ".")
)

// checkRounded rejects an ID or a phone number that a spreadsheet has destroyed.
func checkRounded(text string) error {
	if strings.Contains(text, "E+") && rounded.MatchString(text) {
		return errors.New("is a long number that a spreadsheet has rounded; format the column as text, and fill it again from the source")
	}
	return nil
}

func isDigits(text string) bool {
	return text != "" && !strings.ContainsFunc(text, func(r rune) bool { return r < '0' || r > '9' })
}

func (m *Mapper) number(field protoreflect.FieldDescriptor, text string, from origin) (value protoreflect.Value, err error) {
	kind := scalarKind(field)
	whole := kind != protoreflect.DoubleKind && kind != protoreflect.FloatKind
	if !isDigits(strings.TrimPrefix(text, "-")) {
		text, err = m.plainNumber(m.conventionsOf(field), text, whole, from)
		if err != nil {
			return value, err
		}
	}
	var i int64
	var u uint64
	var f float64
	switch kind {
	case protoreflect.DoubleKind:
		f, err = strconv.ParseFloat(text, 64)
		value = protoreflect.ValueOfFloat64(f)
	case protoreflect.FloatKind:
		f, err = strconv.ParseFloat(text, 32)
		value = protoreflect.ValueOfFloat32(float32(f))
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		i, err = strconv.ParseInt(text, 10, 32)
		value = protoreflect.ValueOfInt32(int32(i))
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		u, err = strconv.ParseUint(text, 10, 32)
		value = protoreflect.ValueOfUint32(uint32(u))
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		u, err = strconv.ParseUint(text, 10, 64)
		value = protoreflect.ValueOfUint64(u)
	default:
		i, err = strconv.ParseInt(text, 10, 64)
		value = protoreflect.ValueOfInt64(i)
	}
	if err != nil {
		return value, fmt.Errorf("is out of the range of %s", kind)
	}
	return value, nil
}

// plainNumber rewrites a number for package strconv.
func (m *Mapper) plainNumber(c *conventions, text string, whole bool, from origin) (plain string, err error) {
	switch {
	case !whole && (text == "NaN" || text == "Infinity" || text == "-Infinity"):
		return text, nil
	case from == inJSON && (text == "true" || text == "false"):
		return "", errNoNumber
	case from == inJSON:
		plain = text
	case whole && checkRounded(text) != nil:
		return "", checkRounded(text)
	default:
		plain, err = m.withoutSeparators(c, typographic.Replace(text), whole)
		if err != nil {
			return "", err
		}
	}
	if !whole {
		return plain, nil
	}
	// The exact arithmetic below must not get a huge exponent.
	if f, err := strconv.ParseFloat(plain, 64); err != nil || len(plain) > 100 || (f == 0 && strings.ContainsAny(plain, "eE")) {
		return "", errFraction
	}
	exact, ok := new(big.Rat).SetString(plain)
	if !ok || !exact.IsInt() {
		return "", errFraction
	}
	return exact.Num().String(), nil
}

var (
	errNoNumber = errors.New("is not a number")
	errFraction = errors.New("is not a whole number")
)

// withoutSeparators returns a number with a decimal point and without groups.
func (m *Mapper) withoutSeparators(c *conventions, text string, whole bool) (string, error) {
	var point, comma string
	if m.cfg.Decimal != ',' && withPoint.MatchString(text) {
		point = fromPoint.Replace(text)
	}
	if m.cfg.Decimal != '.' && withComma.MatchString(text) {
		comma = fromComma.Replace(text)
	}
	switch {
	case point == "" && comma == "" && m.cfg.Decimal != 0:
		return "", fmt.Errorf("is not a number with the decimal separator %q", m.cfg.Decimal)
	case point == "" && comma == "":
		return "", errNoNumber
	case point == "":
		return comma, m.proveDecimal(c, ',')
	case comma == "":
		return point, m.proveDecimal(c, '.')
	case comma == point:
		return point, nil
	}
	hasPoint := strings.Contains(text, ".")
	c.hasTrailingZero = c.hasTrailingZero || (hasPoint && strings.HasSuffix(text, "0") && m.survey != nil)
	var fallback byte
	if hasPoint && !whole && !m.pointMayGroup && (!c.hasTrailingZero || !c.hasInteger) {
		fallback = '.' // 1.234, as every program writes it
	}
	separator := decide(&c.decimal, &m.file.decimal, fallback)
	if separator == 0 || m.survey != nil {
		const advice = "may mean %s or %s; use --decimal point or --decimal comma"
		if m.cfg.Legacy {
			return "", fmt.Errorf(advice, point, comma)
		}
		return "", ambiguous(fmt.Sprint("decimal ", hasPoint), advice, point, comma)
	}
	c.decimal.assumed = separator
	if separator == ',' {
		return comma, nil
	}
	return point, nil
}

func (m *Mapper) proveDecimal(c *conventions, separator byte) error {
	if m.cfg.Legacy {
		return nil
	}
	return errors.Join(c.decimal.prove(separator, "--decimal"), m.file.decimal.prove(separator, "--decimal"))
}
