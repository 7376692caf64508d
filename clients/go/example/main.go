// An account service over HTTP, with request keys, ETags, a read model and a concurrent worker.
//
// STORE_URL lists the nodes, separated by commas, and PORT is the port to listen on. DATABASE_URL is a
// postgres:// URL or the path of a SQLite file. The default is a temporary file.
//
// With the argument reset, the program empties the read model, which the running instances then rebuild.
package main

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"
	_ "github.com/mattn/go-sqlite3"
	"golang.org/x/sync/errgroup"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

const (
	requestTimeout      = 30 * time.Second
	startTimeout        = time.Minute
	databaseTimeout     = 5 * time.Second
	databaseConnections = 10

	// Raise the version with each change of the read model's handler, so that older instances stop applying events.
	balancesVersion = 1
)

var (
	errInsufficientFunds = errors.New("insufficient funds")
	errAccountChanged    = errors.New("the account has changed")
	errDatabase          = errors.New("the database is unavailable")
	errNotShown          = errors.New("the movement is stored, but the balances do not show it yet: repeat the request")

	accounts = sierradb.Filter{Prefixes: []string{"account:"}}
)

type movement struct {
	Amount int64 `json:"amount"`
}

type account struct {
	Balance int64 `json:"balance"`
}

func streamOf(id string) string { return "account:{" + id + "}" }

func idOf(stream string) string {
	return strings.TrimSuffix(strings.TrimPrefix(stream, "account:{"), "}")
}

// balanceOf sums the deposits and withdrawals.
func balanceOf(events ...sierradb.Event) (int64, error) {
	var balance int64
	for _, event := range events {
		if sign := signOf(event.Name); sign != 0 {
			var m movement
			if err := event.Decode(&m); err != nil {
				return 0, err
			}
			balance += sign * m.Amount
		}
	}
	return balance, nil
}

func signOf(eventName string) int64 {
	switch eventName {
	case "Deposited":
		return 1
	case "Withdrawn":
		return -1
	default: // such as an erased event
		return 0
	}
}

func versionOf(events []sierradb.Event) int64 {
	if len(events) == 0 {
		return sierradb.Empty
	}
	return events[len(events)-1].Version
}

func etag(version int64) string { return fmt.Sprintf(`"%d"`, version) }

// move decides on a deposit or a withdrawal.
func move(tx *sierradb.Tx, stream, eventName string, m movement, ifMatch string) (account, error) {
	events, err := tx.Read(stream)
	if err != nil {
		return account{}, err
	}
	if ifMatch != "" && ifMatch != etag(versionOf(events)) {
		return account{}, errAccountChanged
	}
	balance, err := balanceOf(events...)
	if err != nil {
		return account{}, err
	}
	balance += signOf(eventName) * m.Amount
	if balance < 0 {
		return account{}, errInsufficientFunds
	}
	tx.Append(stream, sierradb.NewEvent{Name: eventName, Data: m})
	return account{Balance: balance}, nil
}

type service struct {
	store *sierradb.Store
	db    *sql.DB // holds the read model
}

func (s *service) postMovement(eventName string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		id, key := r.PathValue("id"), r.Header.Get("Idempotency-Key")
		var m movement
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil || m.Amount <= 0 || key == "" {
			http.Error(w, "expected an Idempotency-Key and a positive amount", http.StatusBadRequest)
			return
		}
		options := sierradb.ExecuteOptions{
			Key:         "request:{" + id + "}:" + key,
			Fingerprint: fmt.Appendf(nil, "%s %d", eventName, m.Amount),
			Metadata:    map[string]string{"correlation_id": key},
		}
		outcome, err := sierradb.Execute(r.Context(), s.store, options, func(tx *sierradb.Tx) (account, error) {
			return move(tx, streamOf(id), eventName, m, r.Header.Get("If-Match"))
		})
		if err == nil {
			err = s.awaitBalances(r.Context(), outcome)
		}
		if err != nil {
			fail(w, err)
			return
		}
		w.Header().Set("ETag", etag(outcome.Versions[streamOf(id)]))
		respond(w, outcome.Result)
	}
}

func (s *service) awaitBalances(ctx context.Context, outcome sierradb.Outcome[account]) error {
	err := s.store.WaitForWith(ctx, "balances", s.db, outcome, sierradb.WaitOptions{})
	if err != nil {
		return errors.Join(errNotShown, err)
	}
	return nil
}

func (s *service) getAccount(w http.ResponseWriter, r *http.Request) {
	events, err := s.store.Read(r.Context(), streamOf(r.PathValue("id")))
	if err != nil {
		fail(w, err)
		return
	}
	balance, err := balanceOf(events...)
	if err != nil {
		fail(w, err)
		return
	}
	w.Header().Set("ETag", etag(versionOf(events)))
	respond(w, account{Balance: balance})
}

func (s *service) getBalances(w http.ResponseWriter, r *http.Request) {
	balances, err := s.queryBalances(r.Context())
	if err != nil {
		fail(w, errors.Join(errDatabase, err))
		return
	}
	respond(w, balances)
}

func (s *service) queryBalances(ctx context.Context) (map[string]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, databaseTimeout)
	defer cancel()
	rows, err := s.db.QueryContext(ctx, "SELECT account, balance FROM balances")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	balances := map[string]int64{}
	for rows.Next() {
		var id string
		var balance int64
		if err := rows.Scan(&id, &balance); err != nil {
			return nil, err
		}
		balances[id] = balance
	}
	return balances, rows.Err()
}

func respond(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(body); err != nil {
		log.Print(err)
	}
}

func fail(w http.ResponseWriter, err error) {
	status, message := statusOf(err), err.Error()
	if status >= http.StatusInternalServerError {
		log.Print(err)
		message = publicMessage(err, status)
	}
	http.Error(w, message, status)
}

// publicMessage omits the details of a failure, such as addresses.
func publicMessage(err error, status int) string {
	for _, known := range []error{errDatabase, errNotShown} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	return http.StatusText(status)
}

func statusOf(err error) int {
	var timeout *sierradb.RetryTimeoutError
	var reply *sierradb.Error
	switch {
	case errors.Is(err, errInsufficientFunds):
		return http.StatusConflict
	case errors.Is(err, errAccountChanged):
		return http.StatusPreconditionFailed
	case errors.Is(err, sierradb.ErrKeyReused):
		return http.StatusUnprocessableEntity
	case errors.As(err, &timeout), errors.Is(err, sierradb.ErrDiskFull),
		errors.Is(err, errNotShown), errors.Is(err, errDatabase):
		return http.StatusServiceUnavailable
	case errors.As(err, &reply) && reply.Code == "INVALIDARG": // such as an overlong id
		return http.StatusBadRequest
	default:
		return http.StatusInternalServerError
	}
}

func (s *service) project(ctx context.Context) error {
	options := sierradb.ProjectOptions{Filter: accounts, RequireTable: true}
	options.Filter.Version = balancesVersion
	return s.store.Project(ctx, "balances", s.db, options, addMovement)
}

func addMovement(ctx context.Context, tx *sql.Tx, event sierradb.Event) error {
	change, err := balanceOf(event)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, `INSERT INTO balances VALUES ($1, $2) ON CONFLICT (account)
		DO UPDATE SET balance = balances.balance + excluded.balance`, idOf(event.Stream), change)
	return err
}

func (s *service) reset(ctx context.Context) error {
	return s.store.Reset(ctx, "balances", s.db, func(ctx context.Context, tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, "DELETE FROM balances")
		return err
	})
}

func (s *service) notify(ctx context.Context) error {
	options := sierradb.WorkOptions{Filter: accounts, Concurrency: 8, Timeout: time.Minute, MaxDeliveries: 5}
	return s.store.WorkWith(ctx, "notifications", options, func(_ context.Context, event sierradb.Event) error {
		_, err := fmt.Println("notified", event.Stream, event.Version)
		return err
	})
}

func (s *service) serve(ctx context.Context) error {
	routes := http.NewServeMux()
	routes.HandleFunc("POST /accounts/{id}/deposits", s.postMovement("Deposited"))
	routes.HandleFunc("POST /accounts/{id}/withdrawals", s.postMovement("Withdrawn"))
	routes.HandleFunc("GET /accounts/{id}", s.getAccount)
	routes.HandleFunc("GET /balances", s.getBalances)
	server := &http.Server{
		Addr:        "127.0.0.1:" + cmp.Or(os.Getenv("PORT"), "8000"),
		Handler:     http.TimeoutHandler(routes, requestTimeout, "the store is unavailable"),
		ReadTimeout: requestTimeout,
	}
	failed := make(chan error, 1)
	go func() { failed <- server.ListenAndServe() }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return server.Shutdown(context.Background())
	}
}

// run runs the tasks until ctx ends or one of them fails, and then stops them all.
func (s *service) run(ctx context.Context) error {
	tasks, ctx := errgroup.WithContext(ctx)
	projecting, stopProjecting := context.WithCancel(context.Background())
	tasks.Go(func() error {
		defer stopProjecting() // the last requests still wait for the read model
		return s.serve(ctx)
	})
	tasks.Go(func() error { return s.project(projecting) })
	tasks.Go(func() error { return s.notify(ctx) })
	return tasks.Wait()
}

func openDatabase(url string) (*sql.DB, error) {
	if !strings.HasPrefix(url, "postgres://") && !strings.HasPrefix(url, "postgresql://") {
		return sql.Open("sqlite3", url+"?_journal_mode=WAL")
	}
	config, err := pgx.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	// After a failover, the old primary may accept connections, and show old balances.
	config.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, databaseTimeout)
	return stdlib.OpenDB(*config), nil
}

// migrate stands in for a migration tool. It creates the checkpoint table only together with the read model's table,
// because a new checkpoint would apply all events to the old balances again.
func migrate(db *sql.DB) error {
	if _, err := db.Exec("SELECT 1 FROM balances LIMIT 1"); err == nil {
		return nil
	}
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	_, err = tx.Exec(`CREATE TABLE balances (account TEXT PRIMARY KEY, balance BIGINT NOT NULL);
		CREATE TABLE IF NOT EXISTS sierradb_read_models (name TEXT NOT NULL PRIMARY KEY, token TEXT NOT NULL)`)
	if err != nil {
		return err
	}
	return tx.Commit()
}

// createTables tries repeatedly, because the database may be starting, or another instance may be creating the tables.
func createTables(db *sql.DB) error {
	for start := time.Now(); ; time.Sleep(time.Second) {
		err := migrate(db)
		if err == nil || time.Since(start) > startTimeout {
			return err
		}
		log.Print(err)
	}
}

func start() error {
	isReset := slices.Equal(os.Args[1:], []string{"reset"})
	if len(os.Args) > 1 && !isReset {
		return fmt.Errorf("expected no argument or reset, got %q", os.Args[1:])
	}
	urls := strings.Split(cmp.Or(os.Getenv("STORE_URL"), "redis://127.0.0.1:9090"), ",")
	store, err := sierradb.Connect(urls...)
	if err != nil {
		return err
	}
	defer store.Close()

	databaseURL := os.Getenv("DATABASE_URL")
	if databaseURL == "" {
		directory, err := os.MkdirTemp("", "accounts")
		if err != nil {
			return err
		}
		defer os.RemoveAll(directory)
		databaseURL = filepath.Join(directory, "balances.db")
	}
	db, err := openDatabase(databaseURL)
	if err != nil {
		return err
	}
	defer db.Close()
	db.SetMaxOpenConns(databaseConnections)
	db.SetMaxIdleConns(databaseConnections)
	if err := createTables(db); err != nil {
		return err
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	s := &service{store: store, db: db}
	if isReset {
		return s.reset(ctx)
	}
	return s.run(ctx)
}

func main() {
	if err := start(); err != nil {
		log.Fatal(err)
	}
}
