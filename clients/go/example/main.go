// An account service over HTTP, with request keys, ETags, a read model and a concurrent worker.
//
// STORE_URL lists the nodes, separated by commas, and PORT is the port to listen on.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

const requestTimeout = 30 * time.Second

var (
	errInsufficientFunds = errors.New("insufficient funds")
	errAccountChanged    = errors.New("the account has changed")

	accounts = sierradb.Filter{Prefixes: []string{"account:"}}
)

type movement struct {
	Amount int64 `json:"amount"`
}

type account struct {
	Balance int64 `json:"balance"`
}

func streamOf(id string) string { return "account:{" + id + "}" }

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

	mu       sync.Mutex
	balances map[string]int64 // the read model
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
		if err != nil {
			fail(w, err)
			return
		}
		w.Header().Set("ETag", etag(outcome.Versions[streamOf(id)]))
		respond(w, outcome.Result)
	}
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

func (s *service) getBalances(w http.ResponseWriter, _ *http.Request) {
	s.mu.Lock()
	balances := maps.Clone(s.balances)
	s.mu.Unlock()
	respond(w, balances)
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
		message = http.StatusText(status)
	}
	http.Error(w, message, status)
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
	case errors.As(err, &timeout), errors.Is(err, sierradb.ErrDiskFull):
		return http.StatusServiceUnavailable
	case errors.As(err, &reply) && reply.Code == "INVALIDARG": // such as an overlong id
		return http.StatusBadRequest
	default:
		return http.StatusInternalServerError
	}
}

// project builds the read model. The model lives in memory, so it starts with an empty token.
func (s *service) project(ctx context.Context) error {
	for page, err := range s.store.FollowWith(ctx, "", sierradb.FollowOptions{Name: "balances", Filter: accounts}) {
		if err != nil {
			return err
		}
		for _, event := range page.Events {
			change, err := balanceOf(event)
			if err != nil {
				return err
			}
			id := strings.TrimSuffix(strings.TrimPrefix(event.Stream, "account:{"), "}")
			s.mu.Lock()
			s.balances[id] += change
			s.mu.Unlock()
		}
	}
	return nil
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

func main() {
	urls := strings.Split(cmp.Or(os.Getenv("STORE_URL"), "redis://127.0.0.1:9090"), ",")
	store, err := sierradb.Connect(urls...)
	if err != nil {
		log.Fatal(err)
	}
	defer store.Close()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	s := &service{store: store, balances: map[string]int64{}}
	var tasks sync.WaitGroup
	for _, task := range []func(context.Context) error{s.serve, s.project, s.notify} {
		tasks.Go(func() {
			if err := task(ctx); err != nil {
				log.Fatal(err)
			}
		})
	}
	tasks.Wait()
}
