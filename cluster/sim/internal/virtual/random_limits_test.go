package virtual

import (
	"reflect"
	"testing"
)

// Many settings differ from seed to seed: the engine reaches a limit only if it is low.
func TestManyLimitsAreRandom(t *testing.T) {
	values := map[string]map[any]bool{}
	for seed := range uint64(50) {
		l, c := RandomLimits(Stream(seed, "limits"))
		for _, v := range []reflect.Value{reflect.ValueOf(l), reflect.ValueOf(c)} {
			for i := range v.NumField() {
				name := v.Type().String() + "." + v.Type().Field(i).Name
				if values[name] == nil {
					values[name] = map[any]bool{}
				}
				values[name][v.Field(i).Interface()] = true
			}
		}
	}
	drawn := 0
	for _, seen := range values {
		if len(seen) > 1 {
			drawn++
		}
	}
	t.Logf("%d settings are drawn", drawn)
	if drawn < 40 {
		t.Errorf("%d limits are random, want at least 40", drawn)
	}
}
