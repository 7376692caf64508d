// The conformance driver of the Go client. clients/conformance/README.md describes its operations.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"sync"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	"example.invalid/owner/sierradb.git/clients/go/sierraotel"
	"go.opentelemetry.io/otel"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
)

type fields = map[string]any

// A call is one request. Its result also holds what the operation has seen before an error.
type call struct {
	request
	store  *sierradb.Store
	result fields
}

var exporter = tracetest.NewInMemoryExporter()

var operations = map[string]func(call, context.Context) error{
	"connect": call.connect,
	"append":  call.append,
	"read":    call.read,
	"erase":   call.erase,
	"fold":    call.fold,
	"execute": call.execute,
	"follow":  call.follow,
	"work":    call.work,
	"project": call.project,
	"reset":   call.reset,
	"spans":   call.spans,
}

func main() {
	otel.SetTracerProvider(sdktrace.NewTracerProvider(sdktrace.WithSyncer(exporter)))
	plainStore := must(sierradb.Connect(os.Args[1]))
	tracedStore := must(sierradb.Options{Tracer: sierraotel.Tracer{}}.Connect(os.Args[1]))
	input := json.NewDecoder(os.Stdin)
	input.UseNumber()
	var outputLock sync.Mutex
	for {
		c := call{store: plainStore, result: fields{}}
		if err := input.Decode(&c.request); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if c.Traced || c.Trace != nil {
			c.store = tracedStore
		}
		go func() {
			reply := c.serve()
			outputLock.Lock()
			defer outputLock.Unlock()
			must(os.Stdout.Write(append(reply, '\n')))
		}()
	}
}

func (c call) serve() []byte {
	if err := c.run(context.Background()); err != nil {
		c.result["error"] = kindOf(err)
		c.result["message"] = err.Error()
	}
	c.result["id"] = c.ID
	return must(json.Marshal(c.result))
}

func kindOf(err error) string {
	switch {
	case errors.Is(err, sierradb.ErrTrimmed):
		return "Trimmed"
	case errors.Is(err, sierradb.ErrErasedEvent):
		return "ErasedEvent"
	case errors.Is(err, sierradb.ErrExpired):
		return "Expired"
	case errors.Is(err, sierradb.ErrDiverged):
		return "Diverged"
	case errors.Is(err, sierradb.ErrKeyReused):
		return "KeyReused"
	case errors.Is(err, sierradb.ErrSuperseded):
		return "Superseded"
	case errors.Is(err, sierradb.ErrMissedEvents):
		return "MissedEvents"
	case errors.As(err, new(*sierradb.WrongVersionError)):
		return "WrongVersion"
	case errors.As(err, new(*sierradb.ProjectionError)):
		return "Projection"
	}
	return "Other"
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
