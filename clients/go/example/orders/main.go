// Pays an order, builds a read model and sends emails.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"
	"os/signal"

	_ "github.com/mattn/go-sqlite3"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

const order = "order-17"

func place(tx *sierradb.Tx) (string, error) {
	events, err := tx.Read(order)
	if err != nil {
		return "", err
	}
	if len(events) > 0 {
		return "the order exists", nil
	}
	tx.Append(order, sierradb.NewEvent{Name: "OrderPlaced", Data: map[string]int{"total": 12}})
	return "placed", nil
}

func pay(tx *sierradb.Tx) (string, error) {
	events, err := tx.Read(order)
	if err != nil {
		return "", err
	}
	if len(events) != 1 || events[0].Name != "OrderPlaced" {
		return "the order is not open", nil
	}
	tx.Append(order, sierradb.NewEvent{Name: "OrderPaid"})
	return "paid", nil
}

func setStatus(ctx context.Context, tx *sql.Tx, event sierradb.Event) error {
	_, err := tx.ExecContext(ctx, "REPLACE INTO orders VALUES (?, ?)", event.Stream, event.Name)
	return err
}

func sendEmail(_ context.Context, event sierradb.Event) error {
	_, err := fmt.Println("email for", event.Stream)
	return err
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	store, err := sierradb.Connect("redis://127.0.0.1:9090")
	check(err)
	defer store.Close()

	// Decide: however many processes try, the order is paid once.
	_, err = sierradb.Decide(ctx, store, place)
	check(err)
	for range 2 {
		result, err := sierradb.Decide(ctx, store, pay)
		check(err)
		fmt.Println(result)
	}

	// Project: build a SQL read model, to which each event is applied once.
	db, err := sql.Open("sqlite3", "orders.db")
	check(err)
	defer db.Close()
	_, err = db.Exec("CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY, status TEXT)")
	check(err)
	changes := sierradb.Filter{Prefixes: []string{"order-"}, Names: []string{"OrderPlaced", "OrderPaid"}}
	options := sierradb.ProjectOptions{Filter: changes, Tables: []string{"orders"}, UntilCaughtUp: true}
	check(store.Project(ctx, "orders", db, options, setStatus))
	var status string
	check(db.QueryRow("SELECT status FROM orders WHERE id = ?", order).Scan(&status))
	fmt.Println(order, status)

	// Work: handle each payment at least once, until you press Ctrl-C.
	payments := sierradb.Filter{Prefixes: []string{"order-"}, Names: []string{"OrderPaid"}}
	check(store.WorkWith(ctx, "emails", sierradb.WorkOptions{Filter: payments}, sendEmail))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
