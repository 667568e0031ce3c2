package audit

import (
	"strings"
	"testing"
)

// Joining files without a final newline puts two receipts on one line.
func TestTextAfterAReceiptIsRejected(t *testing.T) {
	const receipt = `{"partition":1,"term":2,"index":3}`
	for _, rest := range []string{receipt, receipt + "\n", " " + receipt, "}", `{"part`} {
		_, err := ReadReceipts(strings.NewReader(receipt+"\n"+receipt+rest), nil)
		if err == nil || !strings.Contains(err.Error(), "line 2") {
			t.Errorf("with %q after a receipt: got %v, want an error for line 2", rest, err)
		}
	}
	if got, err := ReadReceipts(strings.NewReader(receipt+" \r\n"+receipt), nil); err != nil || len(got) != 2 {
		t.Errorf("got %d receipts, %v; want 2", len(got), err)
	}
}
