package sierradb

import (
	"errors"
	"fmt"
	"math/big"
	"testing"
)

type private struct{ amount int }

func TestDataThatWouldBeStoredEmptyIsRejected(t *testing.T) {
	for _, data := range []any{
		private{7},
		[]*private{{7}},
		struct{ private }{private{7}},
		struct{ Inner private }{private{7}},
		struct{ Cause error }{errors.New("declined")},
		map[string]any{"amount": *big.NewInt(7)},
		struct {
			Note   string `json:",omitempty"`
			amount int
		}{amount: 7},
	} {
		_, err := encode(data)
		contains(t, fmt.Sprint(err), "as {}")
	}
}

func TestDataThatJSONKeepsIsAccepted(t *testing.T) {
	type cached struct {
		private
		Tags map[string]struct{}
	}
	type omitted struct {
		Secret private `json:"-"`
		Items  []int   `json:",omitempty"`
	}
	type ring struct {
		*ring
		Unset private
	}
	cycle := &ring{}
	cycle.ring = cycle

	for want, data := range map[string]any{
		`{"Amount":7}`:      struct{ Amount big.Int }{*big.NewInt(7)},
		`{"Tags":{"a":{}}}`: cached{private{7}, map[string]struct{}{"a": {}}},
		`{}`:                omitted{private{7}, []int{}},
		`{"Unset":{}}`:      cycle,
		`null`:              (*big.Int)(nil),
	} {
		equal(t, must(encode(data)), want)
	}
}
