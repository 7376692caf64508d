// Seat reservations: a rule across entities, a payment deadline, a SQLite read model and a worker.
package main

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"
	"time"

	_ "github.com/mattn/go-sqlite3"
	"github.com/redis/go-redis/v9"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

// holder returns the customer who holds a seat, or "".
func holder(tx *sierradb.Tx, seat string) (customer string, err error) {
	events, err := tx.Read(seat)
	if last := len(events) - 1; last >= 0 && events[last].Name != "SeatExpired" {
		err = events[last].Decode(&customer)
	}
	return customer, err
}

func hasSeat(tx *sierradb.Tx, customer string) (bool, error) {
	chosen, err := tx.Read(customer)
	if len(chosen) == 0 {
		return false, err
	}
	var seat string
	if err := chosen[len(chosen)-1].Decode(&seat); err != nil {
		return false, err
	}
	owner, err := holder(tx, seat)
	return owner == customer, err
}

func reserve(ctx context.Context, store *sierradb.Store, seat, customer string, due time.Duration) (string, error) {
	return sierradb.Decide(ctx, store, func(tx *sierradb.Tx) (string, error) {
		if owner, err := holder(tx, seat); owner != "" || err != nil {
			return "seat taken", err
		}
		if seated, err := hasSeat(tx, customer); seated || err != nil {
			return "one seat per customer", err
		}
		tx.Append(customer, sierradb.NewEvent{Name: "SeatChosen", Data: seat})
		tx.Append(seat, sierradb.NewEvent{Name: "SeatReserved", Data: customer})
		tx.SetDeadline(seat, due, sierradb.NewEvent{Name: "SeatExpired", Data: customer})
		return "reserved", nil
	})
}

func pay(ctx context.Context, store *sierradb.Store, seat, customer string) (string, error) {
	return sierradb.Decide(ctx, store, func(tx *sierradb.Tx) (string, error) {
		if owner, err := holder(tx, seat); owner != customer || err != nil {
			return "no reservation", err
		}
		tx.Append(seat, sierradb.NewEvent{Name: "SeatPaid", Data: customer}) // cancels the deadline
		return "paid", nil
	})
}

func sendNotice(ctx context.Context, store *sierradb.Store) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	notify := func(_ context.Context, event sierradb.Event) error {
		var customer string
		if err := event.Decode(&customer); err != nil {
			return err
		}
		fmt.Println(customer, "lost", event.Stream)
		stop() // a service would keep working
		return nil
	}
	return store.Work(ctx, "notices", "worker-1", sierradb.Filter{Names: []string{"SeatExpired"}}, notify)
}

func project(ctx context.Context, store *sierradb.Store, db *sql.DB) {
	var token string
	check(db.QueryRow("SELECT token FROM checkpoint").Scan(&token))
	for page, err := range store.Follow(ctx, token, sierradb.Filter{Prefixes: []string{"seat-"}}) {
		check(err)
		tx := must(db.Begin())
		for _, event := range page.Events {
			must(tx.Exec("REPLACE INTO seats VALUES (?, ?)", event.Stream, event.Name))
		}
		must(tx.Exec("UPDATE checkpoint SET token = ?", page.Token))
		check(tx.Commit())
		if page.CaughtUp {
			return
		}
	}
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	options := must(redis.ParseURL(cmp.Or(os.Getenv("STORE_URL"), "redis://127.0.0.1:9090")))
	store := sierradb.New(redis.NewClient(options))

	fmt.Println(must(reserve(ctx, store, "seat-1:{gala}", "ada:{gala}", 15*time.Minute)))
	fmt.Println(must(reserve(ctx, store, "seat-1:{gala}", "bob:{gala}", 15*time.Minute)))
	fmt.Println(must(reserve(ctx, store, "seat-2:{gala}", "ada:{gala}", 15*time.Minute)))
	fmt.Println(must(reserve(ctx, store, "seat-2:{gala}", "bob:{gala}", 100*time.Millisecond)))
	fmt.Println(must(pay(ctx, store, "seat-1:{gala}", "ada:{gala}")))
	check(sendNotice(ctx, store))

	db := must(sql.Open("sqlite3", "seats.db"))
	must(db.Exec(`
		CREATE TABLE IF NOT EXISTS seats (seat TEXT PRIMARY KEY, state TEXT);
		CREATE TABLE IF NOT EXISTS checkpoint AS SELECT '' AS token`))
	project(ctx, store, db)
	rows := must(db.Query("SELECT seat, state FROM seats ORDER BY seat"))
	for rows.Next() {
		var seat, state string
		check(rows.Scan(&seat, &state))
		fmt.Println(seat, state)
	}
	check(rows.Err())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
