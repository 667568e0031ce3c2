package rowfile

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
)

// ParseEncoding returns the encoding with a name that browsers or IANA know. For UTF-8 and UTF-16, it
// returns encoding.Nop, because the reader tells them apart by itself.
func ParseEncoding(name string) (encoding.Encoding, error) {
	if lower := strings.ReplaceAll(strings.ToLower(name), "-", ""); strings.HasPrefix(lower, "utf8") || strings.HasPrefix(lower, "utf16") {
		return encoding.Nop, nil
	}
	for _, find := range []func(string) (encoding.Encoding, error){htmlindex.Get, ianaindex.IANA.Encoding} {
		if e, err := find(name); err == nil && e != nil && e != encoding.Replacement {
			return e, nil
		}
	}
	return nil, fmt.Errorf("unknown encoding %.40q; use a name such as windows-1250, iso-8859-2, cp850, macintosh, shift_jis or gbk", name)
}

// A decoder converts the lines of one file to UTF-8.
type decoder struct {
	// named is the encoding that the user has named, or nil.
	named encoding.Encoding
	// isUTF8 means that the file is UTF-8, so other lines are damaged or come from another file.
	isUTF8 bool
	legacy bool
	note   func(string)

	// surveying means that a line in an unknown code page is recorded in unknown, and is no error.
	surveying bool
	unknown   error
	// valid and invalid count the lines beyond ASCII that are UTF-8, and that are not.
	valid, invalid int64
}

// decode converts a line. Without a named encoding, it accepts Windows-1252 for Western words.
func (d *decoder) decode(number int64, text []byte) (line, error) {
	l := line{number: number, text: string(text)}
	valid := utf8.Valid(text)
	switch {
	case !valid:
		d.invalid++
	case utf8.RuneCount(text) == len(text):
		return l, nil
	default:
		d.valid++
	}
	switch {
	case d.named != nil && d.named != encoding.Nop && (!valid || !d.isUTF8):
		decoded, err := d.named.NewDecoder().String(l.text)
		if err != nil || strings.ContainsFunc(decoded, isUndefined) {
			l.problem = "the row has bytes that are no characters in the encoding of --encoding"
		} else {
			l.text = decoded
		}
	case valid:
		d.isUTF8 = d.isUTF8 || !d.surveying
	case d.isUTF8 || d.named != nil:
		l.problem = "the row is not UTF-8, although other rows are"
	default:
		return d.guess(l)
	}
	return l, nil
}

// guess reads a line as Windows-1252, unless a word speaks against it.
func (d *decoder) guess(l line) (line, error) {
	decoded, _ := charmap.Windows1252.NewDecoder().String(l.text) // undefined bytes become U+FFFD
	if d.legacy && undecodable.MatchString(decoded) {
		l.problem = "the row is neither UTF-8 nor Windows-1252; save the file as UTF-8"
		return l, nil
	}
	var sample string
	for word := range strings.FieldsFuncSeq(decoded, endsWord) {
		switch {
		case utf8.RuneCountInString(word) == len(word):
		case d.legacy || isWestern(word):
			sample = word
		case !d.surveying:
			return l, unknownCodePage(l)
		case d.unknown == nil:
			d.unknown = unknownCodePage(l)
		}
	}
	if d.invalid == 1 {
		d.note(fmt.Sprintf("line %d is not UTF-8; reading the file as Windows-1252: %q. If that is wrong, use --encoding",
			l.number, sample))
	}
	l.text = decoded
	return l, nil
}

func isUndefined(r rune) bool {
	return r == utf8.RuneError || (r >= utf8.RuneSelf && unicode.IsControl(r))
}

func endsWord(r rune) bool { return (r < utf8.RuneSelf && !unicode.IsLetter(r)) || r == '\u00a0' }

// unknownCodePage shows a line's words in the most common code pages, so that the user can choose.
func unknownCodePage(l line) error {
	var words []string
	for word := range strings.FieldsFuncSeq(l.text, endsWord) {
		if len(words) < 3 && !utf8.ValidString(word) {
			words = append(words, word)
		}
	}
	var choices strings.Builder
	for _, name := range []string{
		"windows-1252", "windows-1250", "windows-1251", "windows-1254", "macintosh", "cp850", "shift_jis", "gbk",
	} {
		e, _ := ParseEncoding(name) // the names are known
		if text, err := e.NewDecoder().String(strings.Join(words, " ")); err == nil && !strings.ContainsFunc(text, isUndefined) {
			fmt.Fprintf(&choices, "\n  --encoding %-12s  reads %.40q", name, text)
		}
	}
	return fmt.Errorf("line %d is not UTF-8, and the file does not name its code page; save it as UTF-8, or name it with --encoding%s",
		l.number, choices.String())
}

// The other code pages use the bytes of Western letters for their own: Czech ř is ø, and Polish ń is
// ñ. Their words, read as Windows-1252, have such letters where no Western language has them.
const (
	vowel     = `[aeiouyáâäéëíîóôöúü]`
	consonant = `[b-df-hj-np-tv-zç]`
)

var (
	// undecodable matches undefined bytes, and the words of scripts that have no ASCII letters.
	undecodable = regexp.MustCompile(`[\x{80}-\x{9f}\x{fffd}]|[^\x00-\x7f]{4}`)
	// punctuation matches the signs around and within words that the Windows code pages share.
	punctuation = regexp.MustCompile(`^[„“‘«¡]+|[”“’»…®™©°]+$|[’´—…·€]|–\p{Lu}`)
	// sign matches what may stand without a word, and units.
	sign = regexp.MustCompile(`^([€£¥¢§©®™°±×÷•·–—…«»“”„‘’½¼¾²³ºª]{1,2}|[kcdm]?m[²³]|[Nn][º°]|[°º][CFNSEW]|µ[a-zA-Z]{0,3}|¿\p{Lu}.*)$`)
	// westernUse matches the letters that differ between code pages, where Western languages use them.
	westernUse = regexp.MustCompile(`(^|` + consonant + `|[iu])[àèìòù]$|où|` + // Italian, French
		`(` + consonant + `|[iu])è(s$|[b-df-hj-np-tv-z][hlnru]?e)|ê(t|m|n|l|s|v|p|ch|qu)|[aeou]ï|û(t|l|r|n|ch)|œ[ui]|` + // French
		vowel + `ñ` + vowel + `|ã[oe]|[çhm]ãs?$|õe|` + // Spanish, Portuguese
		`å|(^|` + consonant + `)[øæ](` + consonant + `|$)`) // Danish, Norwegian, Swedish
	// plainWord matches a word with only those accented letters that Central Europe writes alike.
	plainWord = regexp.MustCompile(`^[a-záâäçéëíîóôöúüß]*$`)
	// foreignShape matches words without ASCII letters, and capitals after small letters.
	foreignShape = regexp.MustCompile(`^[^\x00-\x7f]{2,}$|\p{Ll}[À-Þ]`)
)

// isWestern reports whether a word that was decoded as Windows-1252 looks right.
func isWestern(word string) bool {
	if sign.MatchString(word) {
		return true
	}
	if undecodable.MatchString(word) {
		return false
	}
	for part := range strings.FieldsSeq(punctuation.ReplaceAllString(word, " ")) {
		if foreignShape.MatchString(part) {
			return false
		}
		// Matches overlap in their context, so each pass removes only the letter itself.
		rest := strings.ToLower(part)
		for range 3 {
			rest = westernUse.ReplaceAllStringFunc(rest, withoutAccents.Replace)
		}
		if !plainWord.MatchString(rest) {
			return false
		}
	}
	return true
}

var withoutAccents = strings.NewReplacer(
	"à", "a", "è", "e", "ì", "i", "ò", "o", "ù", "u", "ê", "e", "ï", "i", "û", "u", "œ", "o",
	"ñ", "n", "ã", "a", "õ", "o", "å", "a", "ø", "o", "æ", "a")
