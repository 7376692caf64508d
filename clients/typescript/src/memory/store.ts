import { checkFlag, checkKeys, toMillis } from "../arguments.js";
import type { NewEvent } from "../events.js";
import { Store, type StoreOptions } from "../store.js";
import { EventLog } from "./log.js";
import { MemoryTransport } from "./transport.js";

export interface MemoryStoreOptions extends StoreOptions {
  /** Stops the clock, so that only `advance` moves it. */
  frozen?: boolean;
}

/**
 * A store for tests, which keeps its events in memory and behaves like a server with the default
 * settings. `follow`, `project`, `waitFor`, `reset` and `work` need a server, and therefore throw.
 */
export class MemoryStore<E extends NewEvent = NewEvent> extends Store<E> {
  private readonly log: EventLog;

  /** Throws, because the inherited method would connect a test to a server. */
  static override async connect(): Promise<never> {
    throw new TypeError("a MemoryStore has no URL: use new MemoryStore()");
  }

  constructor(options: MemoryStoreOptions = {}) {
    checkKeys("the options of MemoryStore", options, ["parse", "tracing", "frozen"]);
    checkFlag("frozen", options.frozen);
    const createdAt = Date.now();
    const log = new EventLog(options.frozen ? () => createdAt : () => Date.now());
    super(new MemoryTransport(log), options);
    this.log = log;
  }

  /**
   * Advances the store's clock, and appends the events of the deadlines that become due. The clock
   * is the real time plus all advances, unless the store is `frozen`.
   */
  advance(ms: number): void {
    const duration = Math.ceil(toMillis("the argument of advance", ms));
    if (duration < 0 || Number.isNaN(new Date(this.log.now + duration).getTime())) {
      throw new RangeError(
        `advance needs a duration that is finite and not negative, but got ${ms}`,
      );
    }
    this.log.advance(duration);
  }
}
