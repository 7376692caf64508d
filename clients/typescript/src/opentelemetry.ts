// The used part of @opentelemetry/api, so that the client compiles without that optional package.

export interface SpanContext {
  traceId: string;
  spanId: string;
  traceFlags: number;
  isRemote?: boolean;
}

export interface Span {
  spanContext(): SpanContext;
  recordException(error: Error | string): void;
  setStatus(status: { code: number; message: string }): void;
  end(): void;
}

interface SpanOptions {
  kind: number;
  links: { context: SpanContext }[];
}

export interface OpenTelemetry {
  ROOT_CONTEXT: unknown;
  SpanKind: { CONSUMER: number };
  SpanStatusCode: { ERROR: number };
  isSpanContextValid(context: SpanContext): boolean;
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
