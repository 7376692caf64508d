package sqltest

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"testing"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

type spanRecorder struct{ spans []string }

func (*spanRecorder) TraceContext(context.Context) (string, string) { return "00-trace-span-01", "a=b" }

func (r *spanRecorder) StartSpan(
	ctx context.Context, name string, attributes map[string]any, links []map[string]string,
) (context.Context, func(error)) {
	return ctx, func(failure error) {
		r.spans = append(r.spans, fmt.Sprint(name, "|", attributes["messaging.batch.message_count"], "|", links, "|", failure))
	}
}

func TestPagesWithEventsRunInSpans(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		recorder := &spanRecorder{}
		f.store = sierradb.Options{Tracer: recorder}.New(f.client)
		f.decide(f.stream, "Unselected")
		f.succeeds(f.catchUp(record))
		f.decide(f.stream, "A", "B", "Unselected")
		f.errorSays(f.catchUp(func(context.Context, *sql.Tx, sierradb.Event) error { panic("boom") }), "boom")
		f.succeeds(f.catchUp(record))

		const page = "process bookings|2|[map[traceparent:00-trace-span-01 tracestate:a=b]]|"
		if len(recorder.spans) != 2 || !strings.HasPrefix(recorder.spans[0], page+"panic: boom") || recorder.spans[1] != page+"<nil>" {
			f.Errorf("got the spans %q", recorder.spans)
		}
	})
}
