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

func (*spanRecorder) Traceparent(context.Context) string { return "00-trace-span-01" }

func (r *spanRecorder) StartHandler(ctx context.Context, name, link string) (context.Context, func(error)) {
	return ctx, func(failure error) { r.spans = append(r.spans, fmt.Sprint(name, "|", link, "|", failure)) }
}

func TestHandlersRunInSpans(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		recorder := &spanRecorder{}
		f.store = sierradb.Options{Tracer: recorder}.New(f.client)
		f.decide(f.stream+"-erased", "Opened")
		must(f.store.Erase(f.ctx, f.stream+"-erased"))
		f.decide(f.stream, "Opened")
		f.options.UntilCaughtUp, f.options.OnDeletion = true, record
		err := f.project(func(context.Context, *sql.Tx, sierradb.Event) error { panic("boom") })
		f.errorSays(err, "boom")
		want := "process bookings||<nil>, process bookings|00-trace-span-01|panic: boom"
		if got := strings.Join(recorder.spans, ", "); !strings.HasPrefix(got, want) {
			f.Errorf("got the spans %q, want %q", got, want)
		}
	})
}
