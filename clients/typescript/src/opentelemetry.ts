// The used part of @opentelemetry/api, so that the client compiles without that optional package.

interface TraceState {
  serialize(): string;
}

export interface SpanContext {
  traceId: string;
  spanId: string;
  traceFlags: number;
  traceState?: TraceState;
  isRemote?: boolean;
}

export interface Span {
  spanContext(): SpanContext;
  recordException(error: Error | string): void;
  setAttribute(key: string, value: string): void;
  setStatus(status: { code: number; message: string }): void;
  end(): void;
}

interface SpanOptions {
  kind: number;
  attributes: Record<string, string | number>;
  links: { context: SpanContext }[];
}

export interface OpenTelemetry {
  ROOT_CONTEXT: unknown;
  SpanKind: { CONSUMER: number };
  SpanStatusCode: { ERROR: number };
  isSpanContextValid(context: SpanContext): boolean;
  /** Absent in version 1.0. */
  createTraceState?(header: string): TraceState;
  context: {
    active(): unknown;
    with<T>(context: unknown, action: () => T): T;
  };
  trace: {
    getSpanContext(context: unknown): SpanContext | undefined;
    setSpan(context: unknown, span: Span): unknown;
    getTracer(name: string): {
      startSpan(name: string, options: SpanOptions, context: unknown): Span;
    };
  };
}

export function loadOpenTelemetry(): OpenTelemetry {
  try {
    // eslint-disable-next-line @typescript-eslint/no-require-imports -- constructors cannot await
    return require("@opentelemetry/api") as OpenTelemetry;
  } catch (cause) {
    throw new Error("the option tracing needs a package: npm install @opentelemetry/api", {
      cause,
    });
  }
}
