import { AsyncLocalStorage } from "node:async_hooks";
import { types } from "node:util";
import { describe } from "./errors.js";
import type { Event } from "./events.js";
import { parseObject } from "./json.js";
import type { TraceMetadata } from "./metadata.js";
import {
  loadOpenTelemetry,
  type OpenTelemetry,
  type Span,
  type SpanContext,
} from "./opentelemetry.js";
import { Delay } from "./rejections.js";

const TRACEPARENT = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/;
/** The SDK's default limit. */
const MAX_LINKS = 128;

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
      tracestate: traced?.traceState?.serialize() || undefined,
      correlation_id: processing?.correlationId ?? traced?.traceId,
      causation_id: processing?.causationId,
    };
  }

  /** Runs a worker's handler in a span, which ends when the handler's result settles. */
  async process(group: string, event: Event, handle: () => unknown): Promise<unknown> {
    const span = this.startSpan(group, [event], { "messaging.message.id": event.id });
    try {
      return await span.runAndAwait(event, handle);
    } catch (error) {
      if (!(error instanceof Delay)) span.recordFailure(error);
      throw error;
    } finally {
      span.end();
    }
  }

  /** Starts the span of a read model's page. The caller must end the span. */
  startPage(readModel: string, events: readonly Event[]): ConsumerSpan {
    return this.startSpan(readModel, events, { "messaging.batch.message_count": events.length });
  }

  /** Starts a new trace, because a handler can run years after the event's request. */
  private startSpan(
    consumer: string,
    events: readonly Event[],
    ownAttributes: Record<string, string | number>,
  ): ConsumerSpan {
    const { trace, ROOT_CONTEXT, SpanKind } = this.api;
    const attributes = {
      "messaging.system": "sierradb",
      "messaging.operation.name": "process",
      "messaging.operation.type": "process",
      "messaging.consumer.group.name": consumer,
      ...ownAttributes,
    };
    const links = this.originsOf(events).map((context) => ({ context }));
    const options = { kind: SpanKind.CONSUMER, attributes, links };
    const span = trace
      .getTracer("sierradb")
      .startSpan(`process ${consumer}`, options, ROOT_CONTEXT);
    return new ConsumerSpan(this.api, span);
  }

  /** Returns the spans that have appended events, each span once. */
  private originsOf(events: readonly Event[]): SpanContext[] {
    const origins = new Map<unknown, SpanContext>();
    for (const event of events) {
      const { traceparent, tracestate } = parseObject(event.metadata);
      const origin = origins.has(traceparent) ? undefined : parseTraceparent(traceparent);
      if (!origin || !this.api.isSpanContextValid(origin)) continue;
      if (typeof tracestate === "string")
        origin.traceState = this.api.createTraceState?.(tracestate);
      if (origins.set(traceparent, origin).size === MAX_LINKS) break;
    }
    return [...origins.values()];
  }
}

/** The span in which a consumer handles one event, or a page. */
export class ConsumerSpan {
  constructor(
    private readonly api: OpenTelemetry,
    private readonly span: Span,
  ) {}

  /** Runs a handler, whose appends continue the event's correlation. */
  run<T>(event: Event, handle: () => T): T {
    const { context, trace, ROOT_CONTEXT } = this.api;
    const { correlation_id: correlationId } = parseObject(event.metadata);
    const hasCorrelation = typeof correlationId === "string" && correlationId !== "";
    const processing = {
      span: this.span,
      correlationId: hasCorrelation ? correlationId : event.id,
      causationId: event.id,
    };
    const active = trace.setSpan(ROOT_CONTEXT, this.span);
    return processings.run(processing, () => context.with(active, handle));
  }

  /** A lazy query only starts when it is awaited, which must also happen inside the span. */
  runAndAwait(event: Event, handle: () => unknown): Promise<unknown> {
    return this.run(event, async () => await handle());
  }

  recordFailure(error: unknown): void {
    const message = describe(error);
    const isError = types.isNativeError(error);
    this.span.recordException(isError ? error : message);
    this.span.setAttribute("error.type", isError ? typeOf(error) : "_OTHER");
    this.span.setStatus({ code: this.api.SpanStatusCode.ERROR, message });
  }

  end(): void {
    this.span.end();
  }
}

/** A subclass of `Error` inherits the name "Error". */
function typeOf(error: Error): string {
  return error.name === "Error" ? error.constructor.name || error.name : error.name;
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
