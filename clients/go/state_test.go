package sierradb

import (
	"math"
	"math/big"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"
)

func stateError[S any](state S) error {
	_, _, err := roundTripState(state)
	return err
}

type panicking struct{}

func (panicking) MarshalJSON() ([]byte, error) { panic("boom") }

func TestStatesThatReadBack(t *testing.T) {
	type item struct{ Größe int64 }
	type cart struct {
		Items  map[string]*item
		Empty  []int
		None   []int
		Total  big.Int
		Seen   []time.Time
		Hosts  [2]netip.Addr
		Any    any
		unused int
	}
	host := netip.MustParseAddr("192.0.2.1")
	errorIs(t, stateError(cart{
		Items: map[string]*item{"客户": {math.MaxInt64}, "b": {1}},
		Empty: []int{},
		Total: *big.NewInt(7),
		Seen:  []time.Time{{}, time.UnixMilli(1).UTC(), time.UnixMilli(1).In(time.FixedZone("UTC", 0)), time.UnixMilli(1)},
		Hosts: [2]netip.Addr{host, host},
		Any:   map[string]any{"a": []any{1.5, "b", nil}},
	}), nil)
	errorIs(t, stateError((*cart)(nil)), nil)
	errorIs(t, stateError(map[int]struct{}{1: {}, 2: {}}), nil)
}

func TestStatesThatDoNotReadBack(t *testing.T) {
	type private struct{ balance int }
	type omitted struct {
		Cache int   `json:"-"`
		List  []int `json:",omitempty"`
	}
	type ring struct{ Next *ring }
	cycle := &ring{}
	cycle.Next = cycle
	number, numbers, counts := new(1), []int{1, 2, 3}, map[string]int{}

	for _, test := range []struct {
		err  error
		says string
	}{
		{stateError(private{1}), "unexported field balance"},
		{stateError(omitted{Cache: 1}), "field Cache"},
		{stateError(omitted{List: []int{}}), "field List"},
		{stateError(map[string]any{"secret": 1}), "type int changes its type"},
		{stateError[any](private{}), "changes its type"},
		{stateError("secret\xff"), "type string changes"},
		{stateError(map[string]int{"secret\xff": 1}), "its key"},
		{stateError(math.NaN()), "NaN"},
		{stateError(time.UnixMilli(0).In(time.FixedZone("XYZ", 1800))), "UTC()"},
		{stateError([]*int{number, number}), "share"},
		{stateError([]map[string]int{counts, counts}), "share"},
		{stateError([][]int{numbers[:1], numbers[1:]}), "share"},
		{stateError(cycle), "cycle"},
		{stateError(panicking{}), "boom"},
	} {
		if test.err == nil || !strings.Contains(test.err.Error(), test.says) || strings.Contains(test.err.Error(), "secret") {
			t.Errorf("got the error %v, want %q and no value", test.err, test.says)
		}
	}
}

func TestUnreadableStates(t *testing.T) {
	for _, encoded := range []string{"", "{", `{"Old":1}`, `{"New":"1"}`, `{"New":1}}`} {
		if _, err := decodeState[struct{ New int }](encoded); err == nil {
			t.Errorf("decoded %q", encoded)
		}
	}
}

func TestStateTypesWithUnexportedFieldsAreRejected(t *testing.T) {
	type private struct{ balance int }
	type base struct{ Balance int }
	type tree struct {
		base
		Children []*tree
		Seen     map[string]time.Time
		Total    big.Int
		Cache    private `json:"-"`
	}
	errorIs(t, checkStateType(reflect.TypeFor[tree]()), nil)
	for _, state := range []any{private{}, &private{}, map[string][]private{}, struct{ private }{}} {
		contains(t, errorAs[*Error](t, checkStateType(reflect.TypeOf(state))).Message, "unexported field balance")
	}
}
