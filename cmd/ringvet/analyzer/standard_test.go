package analyzer

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Turns and workflows may use all of these packages. Some have entries in mutators, encoders or listsMap.
const allowedPackages = `
archive/tar bufio bytes cmp compress/bzip2 compress/flate compress/gzip compress/lzw compress/zlib
container/heap container/list container/ring
crypto/aes crypto/des crypto/elliptic crypto/fips140 crypto/hkdf crypto/hmac crypto/md5 crypto/mlkem/mlkemtest crypto/pbkdf2 crypto/rc4
crypto/sha1 crypto/sha256 crypto/sha3 crypto/sha512 crypto/subtle crypto/x509/pkix debug/dwarf debug/gosym embed
encoding encoding/ascii85 encoding/asn1 encoding/base32 encoding/base64 encoding/binary encoding/csv encoding/gob encoding/hex
encoding/json encoding/json/jsontext encoding/json/v2 encoding/pem encoding/xml errors
go/ast go/build/constraint go/constant go/doc go/doc/comment go/format go/printer go/scanner go/token go/types go/version
hash hash/adler32 hash/crc32 hash/crc64 hash/fnv html image image/color image/color/palette image/draw image/gif image/jpeg image/png
index/suffixarray iter maps math math/big math/bits math/cmplx mime/quotedprintable net/http/httptrace net/mail net/netip net/url
path reflect regexp regexp/syntax runtime/cgo runtime/race slices sort strconv strings structs sync/atomic
text/scanner text/tabwriter text/template/parse time/tzdata unicode unicode/utf16 unicode/utf8 unique unsafe
` + // Logs and counters do no harm if they repeat.
	"expvar log/slog " +
	// The files may be embedded. Those of a disk come from package os.
	"io/fs " +
	// Test files are not checked.
	"testing testing/cryptotest testing/fstest testing/iotest testing/slogtest testing/synctest"

// A new release of Go fails this test until someone has read its new packages.
func TestEveryStandardPackageHasADecision(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-f", "{{.ImportPath}} {{.Dir}}", "std").Output()
	if err != nil {
		t.Fatal(err)
	}
	private := regexp.MustCompile(`(^|/)(internal|vendor)(/|$)`)
	for line := range strings.Lines(string(out)) {
		path, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
		p, hasRules := standardPackages[path]
		if !private.MatchString(path) && hasRules == slices.Contains(strings.Fields(allowedPackages), path) {
			t.Errorf("%s must be either in standardPackages or in allowedPackages", path)
		}
		names := slices.AppendSeq(slices.Clone(p.harmless), maps.Keys(p.names))
		for _, table := range []map[string]int{mutators, encoders} {
			for function := range table {
				if name, ok := strings.CutPrefix(function, path+"."); ok {
					names = append(names, name)
				}
			}
		}
		if len(names) == 0 {
			continue
		}
		declared := declarations(t, dir)
		for _, name := range names {
			if !declared[name] {
				t.Errorf("%s has no %s", path, name)
			}
		}
	}
}

// declarations returns the names in a package, in the form of localName.
func declarations(t *testing.T, dir string) map[string]bool {
	names := map[string]bool{}
	files, _ := filepath.Glob(filepath.Join(dir, "*.go"))
	for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				names[receiverOf(n)+n.Name.Name] = true
				return false
			case *ast.ValueSpec:
				for _, id := range n.Names {
					names[id.Name] = true
				}
			case *ast.TypeSpec:
				names[n.Name.Name] = true
				if methods, ok := n.Type.(*ast.InterfaceType); ok {
					for _, m := range methods.Methods.List {
						for _, id := range m.Names {
							names[n.Name.Name+"."+id.Name] = true
						}
					}
				}
			}
			return true
		})
	}
	return names
}

// receiverOf returns the type of a method with a dot, or "" for a function.
func receiverOf(fn *ast.FuncDecl) string {
	if fn.Recv != nil {
		for n := range ast.Preorder(fn.Recv.List[0].Type) {
			if id, ok := n.(*ast.Ident); ok {
				return id.Name + "."
			}
		}
	}
	return ""
}
