import { ProjectionError } from "../errors.js";
import type { ConsumerSpan, Tracer } from "../tracing.js";
import { type Change, RetryableError } from "./checkpoint.js";

/** Starts with the first handler, so that an instance that loses the page has no span. */
export class PageSpan {
  /** The changes of the page, whose handlers run inside the span. */
  readonly changes: readonly Change[];

  private span?: ConsumerSpan;

  constructor(tracer: Tracer, name: string, changes: readonly Change[], awaitsHandlers: boolean) {
    const events = changes.map(({ event }) => event);
    this.changes = changes.map(({ event, handler }) => ({
      event,
      handler: (db) => {
        this.span ??= tracer.startPage(name, events);
        const handle = () => handler(db, event);
        return awaitsHandlers ? this.span.runAndAwait(event, handle) : this.span.run(event, handle);
      },
    }));
  }

  /** Records the error of the handler or the database, without the client's wrappers. */
  recordFailure(error: unknown): void {
    if (error instanceof RetryableError || error instanceof ProjectionError) {
      this.recordFailure(error.cause);
    } else {
      this.span?.recordFailure(error);
    }
  }

  end(): void {
    this.span?.end();
  }
}
