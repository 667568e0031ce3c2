package bench

import (
	"fmt"
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

// The checks of bench must detect errors.
func TestBenchVerifiesCounter(t *testing.T) {
	for _, test := range []struct {
		value, acked, unknown, lost, duplicated int64
	}{
		{10, 10, 0, 0, 0},
		{12, 10, 2, 0, 0},
		{11, 10, 2, 0, 0},
		{9, 10, 2, 1, 0},
		{13, 10, 2, 0, 1},
		{0, 0, 0, 0, 0},
	} {
		key := &keyState{acked: test.acked, unknown: test.unknown}
		lost, duplicated, err := checkCounter(fmt.Appendf(nil, `{"value":"%d"}`, test.value), key)
		if lost != test.lost || duplicated != test.duplicated || err != nil {
			t.Errorf("%+v: got %d lost, %d twice, %v", test, lost, duplicated, err)
		}
	}
	if _, _, err := checkCounter([]byte(`{"value":true}`), &keyState{}); err == nil {
		t.Error("no number: no error")
	}
}

func TestBenchVerifiesRegister(t *testing.T) {
	const size = 32
	read := func(n, version int64) []byte {
		value := ""
		if n > 0 {
			value = string(appendValue(nil, n, size))
		}
		return fmt.Appendf(nil, `{"value":%q,"version":"%d","found":true}`, value, version)
	}
	key := &keyState{}
	for n := range int64(5) { // 1, 2, 3 acknowledged, 4 unknown, 5 acknowledged
		code := messages.Code_CODE_OK
		if n == 3 {
			code = messages.Code_CODE_OUTCOME_UNKNOWN
		}
		key.ended(n+1, n*10, n*10+5, code)
	}
	if key.acked != 4 || key.unknown != 1 || key.last != 5 {
		t.Fatalf("got %+v", key)
	}
	for name, test := range map[string]struct {
		reply            []byte
		lost, duplicated int64
	}{
		"the last one":              {read(5, 5), 0, 0},
		"the last one, 4 not run":   {read(5, 4), 0, 0},
		"the unknown one, run late": {read(4, 5), 0, 0},
		"an older one":              {read(3, 5), 1, 0},
		"a write is missing":        {read(5, 3), 1, 0},
		"a write too many":          {read(5, 6), 0, 1},
		"nothing":                   {read(0, 0), 4, 0},
		"a value that nobody wrote": {read(77, 5), 1, 0},
	} {
		lost, duplicated, err := checkRegister(test.reply, key, size)
		if lost != test.lost || duplicated != test.duplicated || err != nil {
			t.Errorf("%s: %d lost, %d twice, %v", name, lost, duplicated, err)
		}
	}
	fresh := &keyState{}
	fresh.ended(1, 0, 1, messages.Code_CODE_UNAVAILABLE)
	if lost, duplicated, err := checkRegister(read(0, 0), fresh, size); lost != 0 || duplicated != 0 || err != nil {
		t.Errorf("never written: %d, %d, %v", lost, duplicated, err)
	}
	if lost, _, _ := checkRegister(read(1, 0), fresh, size); lost != 1 {
		t.Errorf("a refused write that took effect is not noticed")
	}
}

func TestBenchMeasuresOutages(t *testing.T) {
	k := &keyState{}
	k.ended(1, 0, 10, messages.Code_CODE_OK)    // waited 10
	k.ended(2, 100, 105, messages.Code_CODE_OK) // nobody waited in between
	k.ended(3, 100, 120, messages.Code_CODE_OK) // waited 15 since the last success
	k.ended(4, 130, 190, messages.Code_CODE_UNAVAILABLE)
	if k.gap != 60 {
		t.Errorf("gap %d, want 60", k.gap)
	}
}

func TestBenchVerifiesTransfers(t *testing.T) {
	// The first account has paid the second twice, and perhaps a third time.
	transfers := &Transfers{accounts: make([]account, 2)}
	transfers.accounts[0].known.Store(-2)
	transfers.accounts[0].unsureOut.Store(1)
	transfers.accounts[1].known.Store(2)
	transfers.accounts[1].unsureIn.Store(1)
	for name, test := range map[string]struct{ paid, got, lost, duplicated, change int64 }{
		"two":                   {2, 2, 0, 0, 0},
		"three":                 {3, 3, 0, 0, 0},
		"half of the third":     {3, 2, 0, 0, -1},
		"one is lost":           {1, 1, 1, 1, 0},
		"a receiver has a gift": {2, 4, 0, 1, 2},
	} {
		r := &Report{}
		transfers.compare([]int64{deposit - test.paid, deposit + test.got}, r)
		if r.Lost != test.lost || r.Duplicated != test.duplicated || r.Total-r.ExpectedTotal != test.change {
			t.Errorf("%s: got %+v", name, r)
		}
	}
}
