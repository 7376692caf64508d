import type { SierraError } from "./errors.js";
import type { StoreGuard } from "./identity/guard.js";
import type { Destination } from "./partition-key.js";
import type { Command, Reply } from "./protocol.js";
import type { Membership } from "./routing/topology.js";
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
  /** Absent unless the link has connected to a node of a cluster. */
  readonly membership?: Membership;
  send(commands: readonly Command[], caller?: Caller): Promise<Reply[]>;
  leaveIfSilent(): void;
  onWriteCancelled(): void;
  close(): void;
}

/** Returns a link that never becomes ready, so that a call waits and then asks its route again. */
export function placeholderUntil(opened: Promise<void>): Link {
  return {
    opened,
    isReady: false,
    guardsTransactions: false,
    send: () => Promise.reject(new Error("a placeholder carries no commands")),
    leaveIfSilent: () => {},
    onWriteCancelled: () => {},
    close: () => {},
  };
}

/** Chooses the link for each attempt of a request. */
export interface Route {
  /** Begins an attempt, which `leave` must end. Returns undefined if earlier requests go first. */
  tryEnter(): Link | undefined;
  /** Waits before another `tryEnter`. */
  awaitTurn(): Promise<void>;
  leave(): void;
  /** Learns from the reply to the last command of a write. */
  onWritten(commands: readonly Command[], reply: Reply): void;
  /** The next attempt waits for the result. */
  onFailure(failed: Link, error: SierraError): Promise<void> | void;
}

/** Returns a route that always uses the transport's current connection. */
export function directRoute(transport: Pick<Transport, "connection" | "failOver">): Route {
  return {
    tryEnter: () => transport.connection(),
    awaitTurn: () => Promise.resolve(),
    leave: () => {},
    onWritten: () => {},
    onFailure: (failed) => transport.failOver(failed),
  };
}

type ShortcutName = "appendMany" | "divergenceCheck";

/** The way from a store to its events: a `Channel`, or the memory of the process. */
export interface Transport {
  readonly shortcuts: Record<ShortcutName, Pick<Shortcut, "isAvailable" | "suspend">>;
  readonly queues: Queues;
  readonly warnedCauses: Set<string>;
  /** Returns the way to the nodes for a method of the store that needs a server. */
  requireServer(method: string): StoreGuard;
  connection(): Link;
  /** Without a destination, the route leads to the current node. */
  route(destination?: Destination): Route;
  failOver(failed?: Link): void;
  drain(): void;
  disconnect(): void;
}
