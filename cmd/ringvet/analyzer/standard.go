package analyzer

// standardPackages has the rules for the standard library, by import path. TestEveryStandardPackageHasADecision lists the
// packages that need none.
var standardPackages = map[string]knownPackage{
	"time": {names: map[string]ruleName{
		"Now": clock, "Since": clock, "Until": clock, "Sleep": waiting,
		"After": timers, "AfterFunc": timers, "NewTimer": timers, "NewTicker": timers, "Tick": timers,
	}},
	"context": {names: map[string]ruleName{
		"WithTimeout": timers, "WithTimeoutCause": timers, "WithDeadline": timers, "WithDeadlineCause": timers, "AfterFunc": goroutines,
	}},
	"net/http/cookiejar": only(clock, "Jar.Cookies", "Jar.SetCookies"),

	"math/rand": {rule: randomness, harmless: []string{"New", "NewSource", "NewZipf", "Rand", "Zipf", "Source", "Source64"}},
	"math/rand/v2": {
		rule: randomness, harmless: []string{"New", "NewPCG", "NewChaCha8", "NewZipf", "Rand", "PCG", "ChaCha8", "Zipf", "Source"},
	},
	"uuid":           only(randomness, "New", "NewV4", "NewV7"),
	"hash/maphash":   {rule: randomness}, // even a seed that is made once differs from process to process
	"testing/quick":  {rule: randomness},
	"mime/multipart": {names: map[string]ruleName{"NewWriter": randomness, "Reader.ReadForm": networkAndFiles}},
	// These functions draw from the system's source, some even if they get another one.
	"crypto/rand":    {rule: randomness},
	"crypto":         only(randomness, "Encapsulator.Encapsulate"),
	"crypto/cipher":  only(randomness, "NewGCMWithRandomNonce"),
	"crypto/dsa":     only(randomness, "GenerateKey", "Sign"),
	"crypto/ecdh":    only(randomness, "Curve.GenerateKey"),
	"crypto/ecdsa":   only(randomness, "GenerateKey", "Sign", "SignASN1"),
	"crypto/ed25519": only(randomness, "GenerateKey"),
	"crypto/hpke":    only(randomness, "Seal", "NewSender", "KEM.GenerateKey"),
	"crypto/mldsa":   only(randomness, "GenerateKey", "PrivateKey.Sign"),
	"crypto/mlkem": only(randomness,
		"GenerateKey768", "GenerateKey1024", "EncapsulationKey768.Encapsulate", "EncapsulationKey1024.Encapsulate"),
	"crypto/rsa": only(randomness, "GenerateKey", "GenerateMultiPrimeKey", "EncryptPKCS1v15"),

	"net": {rule: networkAndFiles, harmless: []string{
		"IP", "IPMask", "IPNet", "HardwareAddr", "Flags", "ParseIP", "ParseCIDR", "ParseMAC", "IPv4", "IPv4Mask", "CIDRMask",
		"JoinHostPort", "SplitHostPort", "ErrClosed", "IPv4zero", "IPv6zero", "IPv6loopback",
	}},
	"net/http": {rule: networkAndFiles, harmless: []string{
		"Header", "Cookie", "ConnState", "SameSite", "StatusText", "CanonicalHeaderKey",
		"DetectContentType", "ParseTime", "ParseCookie", "ParseSetCookie",
	}},
	"net/http/cgi":      {rule: networkAndFiles},
	"net/http/fcgi":     {rule: networkAndFiles},
	"net/http/httptest": {rule: networkAndFiles, harmless: []string{"NewRecorder", "ResponseRecorder"}},
	"net/http/httputil": {rule: networkAndFiles, harmless: []string{"NewChunkedReader", "NewChunkedWriter", "ErrLineTooLong"}},
	"net/http/pprof":    {rule: networkAndFiles},
	"net/rpc":           {rule: networkAndFiles},
	"net/rpc/jsonrpc":   {rule: networkAndFiles},
	"net/smtp":          {rule: networkAndFiles, harmless: []string{"PlainAuth", "CRAMMD5Auth"}},
	"net/textproto":     only(networkAndFiles, "Dial", "Conn.Cmd"),
	"crypto/tls": {rule: networkAndFiles, harmless: []string{
		"X509KeyPair", "CipherSuiteName", "CipherSuites", "InsecureCipherSuites", "VersionName", "CurveID", "SignatureScheme",
	}},
	"log/syslog": {rule: networkAndFiles},
	"database/sql": {rule: networkAndFiles, harmless: []string{
		"Null", "NullString", "NullInt64", "NullInt32", "NullInt16", "NullByte", "NullBool",
		"NullFloat64", "NullTime", "Named", "ErrNoRows", "ErrTxDone", "ErrConnDone",
	}},
	"database/sql/driver": only(networkAndFiles, "Driver.Open", "Connector.Connect"),

	"os": {rule: networkAndFiles, names: map[string]ruleName{"Stdout": printing, "Stderr": printing}, harmless: []string{
		"IsExist", "IsNotExist", "IsPermission", "IsTimeout", "IsPathSeparator", "ErrNotExist", "ErrExist", "ErrPermission", "ErrInvalid",
		"ErrClosed", "ErrDeadlineExceeded", "FileMode", "PathError", "Expand",
	}},
	"os/exec":   {rule: networkAndFiles, harmless: []string{"Error", "ExitError", "ErrNotFound"}},
	"os/signal": {rule: networkAndFiles},
	"os/user":   {rule: networkAndFiles},
	"plugin":    {rule: networkAndFiles},
	"syscall":   {rule: networkAndFiles, harmless: []string{"Errno", "Signal"}},
	"io/ioutil": {rule: networkAndFiles, harmless: []string{"ReadAll", "NopCloser", "Discard"}},
	"fmt": {names: map[string]ruleName{
		"Print": printing, "Printf": printing, "Println": printing,
		"Scan": networkAndFiles, "Scanf": networkAndFiles, "Scanln": networkAndFiles,
	}},
	// These end the process, like os.Exit.
	"log":             only(networkAndFiles, "Fatal", "Fatalf", "Fatalln", "Logger.Fatal", "Logger.Fatalf", "Logger.Fatalln"),
	"path/filepath":   only(networkAndFiles, "Walk", "WalkDir", "Glob", "EvalSymlinks", "Abs"),
	"archive/zip":     only(networkAndFiles, "OpenReader"),
	"crypto/x509":     only(networkAndFiles, "SystemCertPool"),
	"mime":            only(networkAndFiles, "TypeByExtension", "ExtensionsByType", "AddExtensionType"), // the machine's tables
	"html/template":   only(networkAndFiles, "ParseFiles", "ParseGlob", "Template.ParseFiles", "Template.ParseGlob"),
	"text/template":   only(networkAndFiles, "ParseFiles", "ParseGlob", "Template.ParseFiles", "Template.ParseGlob"),
	"debug/buildinfo": only(networkAndFiles, "ReadFile"),
	"debug/elf":       only(networkAndFiles, "Open"),
	"debug/macho":     only(networkAndFiles, "Open", "OpenFat"),
	"debug/pe":        only(networkAndFiles, "Open"),
	"debug/plan9obj":  only(networkAndFiles, "Open"),
	"go/build":        {rule: networkAndFiles, harmless: []string{"IsLocalImport"}},
	"go/importer":     {rule: networkAndFiles},
	"go/parser":       only(networkAndFiles, "ParseDir"),

	"runtime": {
		rule: process, names: map[string]ruleName{"SetFinalizer": goroutines, "AddCleanup": goroutines},
		harmless: []string{"KeepAlive", "Gosched", "Error", "Caller", "Callers", "CallersFrames", "Frames", "FuncForPC", "Func", "Stack"},
	},
	"runtime/coverage": {rule: process},
	"runtime/debug":    {rule: process, harmless: []string{"Stack", "ParseBuildInfo"}},
	"runtime/metrics":  only(process, "Read"),
	"runtime/pprof":    {rule: process, harmless: []string{"Do", "Label", "Labels", "WithLabels", "ForLabels"}},
	"runtime/trace":    only(process, "Start", "Stop", "FlightRecorder.Start", "FlightRecorder.Stop", "FlightRecorder.WriteTo"),
	"weak":             only(process, "Pointer.Value"),
	"flag":             only(process, "Parse", "Set", "Arg", "Args", "NArg"),

	"sync": {names: map[string]ruleName{
		"WaitGroup.Wait": waiting, "WaitGroup.Go": goroutines, "Cond.Wait": waiting,
		"Mutex.Lock": waiting, "RWMutex.Lock": waiting, "RWMutex.RLock": waiting, "Locker.Lock": waiting,
	}},
	"io": only(waiting, "Pipe"),
}

// only returns a package in which some functions break one rule.
func only(rule ruleName, names ...string) knownPackage {
	p := knownPackage{names: map[string]ruleName{}}
	for _, name := range names {
		p.names[name] = rule
	}
	return p
}
