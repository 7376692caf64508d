// An account service over HTTP, with snapshots, request keys, ETags, a read model, a concurrent worker and tracing.
//
// STORE_URL lists the nodes, separated by commas, and PORT is the port to listen on. DATABASE_URL is a
// postgres:// URL or the path of a SQLite file. The default is a temporary file. If OTEL_EXPORTER_OTLP_ENDPOINT
// is set, the service exports its traces there.
//
// With the argument reset, the program empties the read model, which the running instances then rebuild.
package main

import (
	"bytes"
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
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/propagation"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	"example.invalid/owner/sierradb.git/clients/go/sierraotel"
)

const (
	requestTimeout      = 30 * time.Second
	startTimeout        = time.Minute
	databaseTimeout     = 5 * time.Second
	exportTimeout       = 5 * time.Second
	databaseConnections = 10

	// Raise the version with each change of how events count. Older instances then stop applying events to the read
	// model, and older snapshots are ignored.
	balancesVersion = 1
)

var (
	errInsufficientFunds = errors.New("insufficient funds")
	errAccountChanged    = errors.New("the account has changed")
	errDatabase          = errors.New("the database is unavailable")
	errNotShown          = errors.New("the movement is stored, but the balances do not show it yet: repeat the request")

	accounts  = sierradb.Filter{Prefixes: []string{"account:"}}
	movements = sierradb.Filter{Prefixes: accounts.Prefixes, Names: []string{"Deposited", "Withdrawn"}, Version: balancesVersion}
	snapshots = sierradb.Snapshots{Name: "ledger", Every: 1000, Version: balancesVersion}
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

// A ledger is the state of an account.
type ledger struct {
	Balance int64
	Version int64 // of the last event
}

func newLedger() ledger { return ledger{Version: sierradb.Empty} }

func evolve(state ledger, event sierradb.Event) (ledger, error) {
	change, err := changeOf(event)
	return ledger{Balance: state.Balance + change, Version: event.Version}, err
}

// changeOf returns the amount that an event adds to the balance.
func changeOf(event sierradb.Event) (int64, error) {
	sign := signOf(event.Name)
	if sign == 0 {
		return 0, nil
	}
	var m movement
	err := event.Decode(&m)
	return sign * m.Amount, err
}

func signOf(eventName string) int64 {
	switch eventName {
	case "Deposited":
		return 1
	case "Withdrawn":
		return -1
	default:
		return 0
	}
}

func etag(version int64) string { return fmt.Sprintf(`"%d"`, version) }

// move decides on a deposit or a withdrawal.
func move(tx *sierradb.Tx, stream, eventName string, m movement, ifMatch string) (account, error) {
	state, err := sierradb.Fold(tx, stream, newLedger, evolve, snapshots)
	if err != nil {
		return account{}, err
	}
	if ifMatch != "" && ifMatch != etag(state.Version) {
		return account{}, errAccountChanged
	}
	balance := state.Balance + signOf(eventName)*m.Amount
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
	err := s.store.WaitFor(ctx, "balances", s.db, outcome)
	if err != nil {
		return errors.Join(errNotShown, err)
	}
	return nil
}

func (s *service) getAccount(w http.ResponseWriter, r *http.Request) {
	stream := streamOf(r.PathValue("id"))
	state, err := sierradb.FoldStore(r.Context(), s.store, stream, newLedger, evolve, snapshots)
	if err != nil {
		fail(w, err)
		return
	}
	w.Header().Set("ETag", etag(state.Version))
	respond(w, account{Balance: state.Balance})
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
	if status >= http.StatusInternalServerError || status == http.StatusGone {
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
	case errors.Is(err, sierradb.ErrErasedEvent), errors.Is(err, sierradb.ErrReceiptErased):
		return http.StatusGone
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
	options := sierradb.ProjectOptions{Filter: movements, Tables: []string{"balances"}}
	return s.store.Project(ctx, "balances", s.db, options, addMovement)
}

func addMovement(ctx context.Context, tx *sql.Tx, event sierradb.Event) error {
	change, err := changeOf(event)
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

func (s *service) routes() *http.ServeMux {
	routes := http.NewServeMux()
	routes.HandleFunc("POST /accounts/{id}/deposits", s.postMovement("Deposited"))
	routes.HandleFunc("POST /accounts/{id}/withdrawals", s.postMovement("Withdrawn"))
	routes.HandleFunc("GET /accounts/{id}", s.getAccount)
	routes.HandleFunc("GET /balances", s.getBalances)
	return routes
}

func (s *service) serve(ctx context.Context) error {
	server := &http.Server{
		Addr:        "127.0.0.1:" + cmp.Or(os.Getenv("PORT"), "8000"),
		Handler:     http.TimeoutHandler(traced(s.routes()), requestTimeout, "the store is unavailable"),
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

// traced runs each request in a span, which continues the caller's trace.
func traced(routes *http.ServeMux) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_, pattern := routes.Handler(r)
		ctx := propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header))
		ctx, span := otel.Tracer("accounts").Start(ctx, cmp.Or(pattern, "HTTP"), trace.WithSpanKind(trace.SpanKindServer))
		defer span.End()
		routes.ServeHTTP(w, r.WithContext(ctx))
	}
}

// exportTraces installs the global tracer provider, and returns a function that exports the remaining spans.
func exportTraces(endpoint string) (flush func()) {
	exporter := otlptrace.NewUnstarted(collector{url: strings.TrimSuffix(endpoint, "/") + "/v1/traces"})
	provider := sdktrace.NewTracerProvider(sdktrace.WithBatcher(exporter))
	otel.SetTracerProvider(provider)
	return func() {
		ctx, cancel := context.WithTimeout(context.Background(), exportTimeout)
		defer cancel()
		if err := provider.Shutdown(ctx); err != nil {
			log.Print(err)
		}
	}
}

// A collector receives OTLP over HTTP. For retries and authentication, use the package otlptracehttp, which also
// compiles gRPC.
type collector struct{ url string }

func (collector) Start(context.Context) error { return nil }

func (collector) Stop(context.Context) error { return nil }

func (c collector) UploadTraces(_ context.Context, spans []*tracepb.ResourceSpans) error {
	body, err := proto.Marshal(&tracepb.TracesData{ResourceSpans: spans})
	if err != nil {
		return err
	}
	client := http.Client{Timeout: exportTimeout}
	response, err := client.Post(c.url, "application/x-protobuf", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("exporting traces: %s", response.Status)
	}
	return nil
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

// migrate stands in for a migration tool.
func migrate(db *sql.DB) error {
	_, err := db.Exec("CREATE TABLE IF NOT EXISTS balances (account TEXT PRIMARY KEY, balance BIGINT NOT NULL)")
	return err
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
	if endpoint := os.Getenv("OTEL_EXPORTER_OTLP_ENDPOINT"); endpoint != "" {
		defer exportTraces(endpoint)()
	}
	urls := strings.Split(cmp.Or(os.Getenv("STORE_URL"), "redis://127.0.0.1:9090"), ",")
	store, err := sierradb.Options{Tracer: sierraotel.Tracer{}}.Connect(urls...)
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
