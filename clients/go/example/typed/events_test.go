// Package typed shows typed events, of which one has changed.
package typed

import (
	"testing"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	"example.invalid/owner/sierradb.git/clients/go/sierradbtest"
)

type Deposited struct {
	Amount   int64  `json:"amount"`
	Currency string `json:"currency"`
}

type Closed struct{}

func parse(event sierradb.Event) (any, error) {
	switch event.Name {
	case "Deposited":
		deposited := Deposited{Currency: "EUR"} // older events have no currency
		err := event.Decode(&deposited)
		return deposited, err
	case "Closed":
		return Closed{}, nil
	}
	return nil, nil
}

func evolve(balances map[string]int64, event sierradb.Event) (map[string]int64, error) {
	parsed, err := parse(event)
	switch e := parsed.(type) {
	case Deposited:
		balances[e.Currency] += e.Amount
	case Closed:
		clear(balances)
	}
	return balances, err
}

func TestOldAndNewEvents(t *testing.T) {
	store, _ := sierradbtest.NewStore()
	_, err := store.Append(t.Context(), "wallet-1", sierradb.Empty,
		sierradb.NewEvent{Name: "Deposited", Data: Deposited{Amount: 1, Currency: "USD"}},
		sierradb.NewEvent{Name: "Closed"},
		sierradb.NewEvent{Name: "Deposited", Data: map[string]int{"amount": 2}},
		sierradb.NewEvent{Name: "Deposited", Data: Deposited{Amount: 3, Currency: "USD"}},
	)
	if err != nil {
		t.Fatal(err)
	}
	balances, err := sierradb.FoldStore(t.Context(), store, "wallet-1", func() map[string]int64 { return map[string]int64{} }, evolve)
	if err != nil || balances["EUR"] != 2 || balances["USD"] != 3 {
		t.Errorf("got %v and the error %v, want 2 EUR and 3 USD", balances, err)
	}
}
