import type { Endpoints } from "./endpoints.js";
import type { Command, Reply } from "./protocol.js";
import type { Shortcut } from "./shortcut.js";
import type { Queues } from "./turns.js";

export interface Caller {
  readonly hasEnded: boolean;
}

/** Carries commands to one node. See `Connection`. */
export interface Link {
  readonly opened: Promise<void>;
  readonly isReady: boolean;
  readonly guardsTransactions: boolean;
  send(commands: readonly Command[], caller?: Caller): Promise<Reply[]>;
  leaveIfSilent(): void;
  onWriteCancelled(): void;
  close(): void;
}

type ShortcutName = "appendMany" | "divergenceCheck";

/** The way from a store to its events: a `Channel`, or the memory of the process. */
export interface Transport {
  readonly shortcuts: Record<ShortcutName, Pick<Shortcut, "isAvailable" | "suspend">>;
  readonly queues: Queues;
  readonly warnedCauses: Set<string>;
  /** Returns the nodes for a method of the store that needs a server. */
  requireServer(method: string): Endpoints;
  connection(): Link;
  failOver(failed?: Link): void;
  drain(): void;
  disconnect(): void;
}
