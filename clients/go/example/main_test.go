package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	"example.invalid/owner/sierradb.git/clients/go/sierradbtest"
	"example.invalid/owner/sierradb.git/clients/go/sierraotel"
)

var ada = streamOf("ada")

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func deposit(amount int64) sierradb.NewEvent {
	return sierradb.NewEvent{Name: "Deposited", Data: movement{Amount: amount}}
}

func TestOverdraft(t *testing.T) {
	store, _ := sierradbtest.NewStore()
	_, err := sierradb.Decide(t.Context(), store, func(tx *sierradb.Tx) (account, error) {
		return move(tx, streamOf("ada"), "Withdrawn", movement{Amount: 5}, "")
	})
	if !errors.Is(err, errInsufficientFunds) {
		t.Errorf("got %v, want insufficient funds", err)
	}
}

func TestIfMatch(t *testing.T) {
	store, _ := sierradbtest.NewStore()
	for _, want := range []error{nil, errAccountChanged} {
		_, err := sierradb.Decide(t.Context(), store, func(tx *sierradb.Tx) (account, error) {
			return move(tx, ada, "Deposited", movement{Amount: 5}, `"-1"`)
		})
		if !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestLongAccountThroughAnErasure(t *testing.T) {
	store, _ := sierradbtest.NewStore()
	shows := func(want string) {
		t.Helper()
		response := httptest.NewRecorder()
		(&service{store: store}).routes().ServeHTTP(response, httptest.NewRequest("GET", "/accounts/ada", nil))
		if got := response.Header().Get("ETag") + response.Body.String(); got != want+"\n" {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	must(store.Append(t.Context(), ada, sierradb.Empty, slices.Repeat([]sierradb.NewEvent{deposit(2)}, 1000)...))
	shows(`"999"{"balance":2000}`)
	if stored := must(store.Read(t.Context(), ada+"~")); len(stored) != 1 {
		t.Errorf("got %d snapshots, want 1", len(stored))
	}
	shows(`"999"{"balance":2000}`)
	must(store.Erase(t.Context(), ada))
	shows("Gone")
}

func TestReadModel(t *testing.T) {
	store, _ := sierradbtest.NewStore()
	must(store.Append(t.Context(), ada, sierradb.Empty, deposit(2), deposit(3)))
	db := must(openDatabase(filepath.Join(t.TempDir(), "balances.db")))
	defer db.Close()
	err := migrate(db)
	tx := must(db.Begin())
	for _, event := range must(store.Read(t.Context(), ada)) {
		err = errors.Join(err, addMovement(t.Context(), tx, event))
	}
	if err := errors.Join(err, tx.Commit()); err != nil {
		t.Fatal(err)
	}
	if balances := must((&service{db: db}).queryBalances(t.Context())); balances["ada"] != 5 {
		t.Errorf("got the balances %v, want 5 for ada", balances)
	}
}

func TestExportedHandlerSpanLinksToTheRequest(t *testing.T) {
	exported := make(chan *tracepb.Span, 10)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var data tracepb.TracesData
		if err := proto.Unmarshal(must(io.ReadAll(r.Body)), &data); err != nil || r.URL.Path != "/v1/traces" {
			t.Error(r.URL, err)
		}
		for _, scope := range data.ResourceSpans[0].ScopeSpans {
			for _, span := range scope.Spans {
				exported <- span
			}
		}
	}))
	defer receiver.Close()
	flush := exportTraces(receiver.URL + "/")

	store, _ := sierradbtest.NewStoreWith(sierradb.Options{Tracer: sierraotel.Tracer{}})
	routes := http.NewServeMux()
	routes.HandleFunc("POST /", func(_ http.ResponseWriter, r *http.Request) {
		must(store.Append(r.Context(), ada, sierradb.Empty, deposit(1)))
		var metadata map[string]string
		if err := must(store.Read(r.Context(), ada))[0].DecodeMetadata(&metadata); err != nil {
			t.Error(err)
		}
		_, end := sierraotel.Tracer{}.StartSpan(r.Context(), "linked", map[string]any{"count": 2}, []map[string]string{metadata})
		end(fmt.Errorf("wrapped: %w", &sierradb.Error{}))
		_, end = sierraotel.Tracer{}.StartSpan(r.Context(), "unlinked", nil, []map[string]string{{"traceparent": "invalid"}})
		end(nil)
	})
	post := httptest.NewRequest("POST", "/", nil)
	post.Header.Set("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")
	post.Header.Set("tracestate", "vendor=abc")
	traced(routes)(httptest.NewRecorder(), post)
	flush()

	spans := map[string]*tracepb.Span{}
	for len(exported) > 0 {
		span := <-exported
		spans[span.Name] = span
	}
	request, linked, unlinked := spans["POST /"], spans["linked"], spans["unlinked"]
	if request.GetKind() != tracepb.Span_SPAN_KIND_SERVER || linked.GetKind() != tracepb.Span_SPAN_KIND_CONSUMER {
		t.Fatalf("got the spans %v", spans)
	}
	if len(linked.Links) != 1 || !slices.Equal(linked.Links[0].SpanId, request.SpanId) || len(linked.ParentSpanId) > 0 {
		t.Fatalf("%v is no root with a link to %v", linked, request)
	}
	if linked.Links[0].TraceState != "vendor=abc" {
		t.Errorf("the link of %v lacks the tracestate", linked)
	}
	if a := linked.Attributes; len(a) != 2 || a[0].Value.GetIntValue() != 2 || a[1].Value.GetStringValue() != "*sierradb.Error" {
		t.Errorf("%v lacks the count or the error's type", linked)
	}
	if linked.Status.GetCode() != tracepb.Status_STATUS_CODE_ERROR {
		t.Errorf("%v lacks the failure", linked)
	}
	if len(unlinked.Links) > 0 || unlinked.Status.GetCode() != tracepb.Status_STATUS_CODE_UNSET {
		t.Errorf("%v has a link or a status", unlinked)
	}
}
