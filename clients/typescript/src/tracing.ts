import { AsyncLocalStorage } from "node:async_hooks";
import { types } from "node:util";
import { describe } from "./errors.js";
import type { Event, TraceMetadata } from "./events.js";
import { parseObject } from "./json.js";
import { loadOpenTelemetry, type Span, type SpanContext } from "./opentelemetry.js";
import { Delay } from "./rejections.js";

const TRACEPARENT = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/;

/** One call of a handler. */
interface Processing {
  span: Span;
  correlationId: string;
  causationId: string;
}

/** OpenTelemetry's own context works only with an SDK. */
const processings = new AsyncLocalStorage<Processing>();

/** Connects events and handlers to the traces of the global tracer provider. */
export class Tracer {
  private readonly api = loadOpenTelemetry();

  /** Returns the metadata for the events of a call that begins now. */
  capture(): TraceMetadata | undefined {
    const { context, trace, isSpanContextValid } = this.api;
    const processing = processings.getStore();
    const span = trace.getSpanContext(context.active()) ?? processing?.span.spanContext();
    const traced = span && isSpanContextValid(span) ? span : undefined;
    if (!traced && !processing) return undefined;
    return {
      traceparent: traced && formatTraceparent(traced),
      correlation_id: processing?.correlationId ?? traced?.traceId,
      causation_id: processing?.causationId,
    };
  }

  /** Runs a handler in a span, which ends when the handler's result settles. */
  async process(consumer: string, event: Event, handle: () => unknown): Promise<unknown> {
    const processing = this.begin(consumer, event);
    try {
      // A lazy query only starts when it is awaited, which must also happen inside the span.
      return await this.runInside(processing, async () => await handle());
    } catch (error) {
      this.recordFailure(processing.span, error);
      throw error;
    } finally {
      processing.span.end();
    }
  }

  /** Runs a handler in a span, which ends when the handler returns. */
  processSynchronously(consumer: string, event: Event, handle: () => unknown): unknown {
    const processing = this.begin(consumer, event);
    try {
      return this.runInside(processing, handle);
    } catch (error) {
      this.recordFailure(processing.span, error);
      throw error;
    } finally {
      processing.span.end();
    }
  }

  /** Starts a new trace, because a handler can run years after the event's request. */
  private begin(consumer: string, event: Event): Processing {
    const { trace, isSpanContextValid, ROOT_CONTEXT, SpanKind } = this.api;
    const { traceparent, correlation_id: correlationId } = parseObject(event.metadata);
    const origin = parseTraceparent(traceparent);
    const links = origin && isSpanContextValid(origin) ? [{ context: origin }] : [];
    const span = trace
      .getTracer("sierradb")
      .startSpan(`process ${consumer}`, { kind: SpanKind.CONSUMER, links }, ROOT_CONTEXT);
    const hasCorrelation = typeof correlationId === "string" && correlationId !== "";
    return {
      span,
      correlationId: hasCorrelation ? correlationId : event.id,
      causationId: event.id,
    };
  }

  private runInside<T>(processing: Processing, action: () => T): T {
    const { context, trace, ROOT_CONTEXT } = this.api;
    const active = trace.setSpan(ROOT_CONTEXT, processing.span);
    return processings.run(processing, () => context.with(active, action));
  }

  private recordFailure(span: Span, error: unknown): void {
    if (error instanceof Delay) return;
    const message = describe(error);
    span.recordException(types.isNativeError(error) ? error : message);
    span.setStatus({ code: this.api.SpanStatusCode.ERROR, message });
  }
}

function formatTraceparent({ traceId, spanId, traceFlags }: SpanContext): string {
  return `00-${traceId}-${spanId}-${(traceFlags & 0xff).toString(16).padStart(2, "0")}`;
}

function parseTraceparent(value: unknown): SpanContext | undefined {
  const match = typeof value === "string" ? TRACEPARENT.exec(value) : null;
  if (!match) return undefined;
  const [, traceId, spanId, flags] = match;
  return { traceId, spanId, traceFlags: parseInt(flags, 16), isRemote: true };
}
