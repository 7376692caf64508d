import { SierraError } from "../errors.js";
import type { Command, Reply } from "../protocol.js";
import { Shortcut } from "../shortcut.js";
import { directRoute, type Link, type Route, type Transport } from "../transport.js";
import type { Queues } from "../turns.js";
import { execute } from "./commands.js";
import type { EventLog } from "./log.js";

/** Executes each request at once. Nothing can fail over, so this object is also its only link. */
export class MemoryTransport implements Transport, Link {
  readonly shortcuts = {
    appendMany: { isAvailable: false, suspend(): void {} },
    divergenceCheck: new Shortcut(),
  };
  readonly queues: Queues = new Map();
  readonly warnedCauses = new Set<string>();
  readonly opened = Promise.resolve();
  readonly isReady = true;
  readonly guardsTransactions = true;

  constructor(private readonly log: EventLog) {}

  requireServer(method: string): never {
    throw new SierraError(
      `UNSUPPORTED a MemoryStore has no ${method}: call your handler with the events of read`,
    );
  }

  connection(): Link {
    return this;
  }

  route(): Route {
    return directRoute(this);
  }

  async send(commands: readonly Command[]): Promise<Reply[]> {
    return execute(this.log, commands);
  }

  failOver(): void {}
  drain(): void {}
  disconnect(): void {}
  leaveIfSilent(): void {}
  onWriteCancelled(): void {}
  close(): void {}
}
