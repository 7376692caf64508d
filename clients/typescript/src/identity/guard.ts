import { MAX_TIMER_MS } from "../arguments.js";
import type { Connection, Gate } from "../connection.js";
import type { Endpoint, Endpoints } from "../endpoints.js";
import { isTransient, NotReadyError, SierraError } from "../errors.js";
import {
  type Allegiance,
  classify,
  isReady,
  type Lineage,
  nameOf,
  type Relation,
  type Vote,
} from "./lineage.js";
import { type Answer, ask, chooseFirstStore, isLineage } from "./survey.js";
import { Watch } from "./watch.js";

/** Keeps all connections of a client with one store. Each connection passes `admit` before use. */
export class StoreGuard implements Gate {
  /** Counts the moves to a successor. */
  moves = 0;

  private allegiance?: Allegiance;
  private starting?: Promise<void>;
  private readonly admitted = new Set<Connection>();
  /** The names of the listed addresses that have led to the store. */
  private readonly entrances = new Set<string>();
  /** The listed addresses whose last answer named another store, by name. */
  private readonly strangers = new Map<string, Lineage>();
  /** The listed addresses that have failed to lead to the store when they were last tried. */
  private readonly lost = new Set<string>();
  private readonly logged = new Set<string>();
  private readonly watch = new Watch(this);
  private activity = new AbortController();

  constructor(readonly endpoints: Endpoints) {}

  get connections(): Connection[] {
    return [...this.admitted];
  }

  /** Aborts when the background work ends. */
  get signal(): AbortSignal {
    return this.activity.signal;
  }

  /** Whether a listed address leads to a successor that the client has not followed. */
  get knowsSuccessor(): boolean {
    return [...this.strangers].some(([name, node]) => this.relate(name, node) === "successor");
  }

  /** Returns what must precede the first connection. A single address needs no choice. */
  start(): Promise<void> | undefined {
    if (this.allegiance || this.endpoints.listed.length === 1) return undefined;
    return (this.starting ??= this.choose().finally(() => (this.starting = undefined)));
  }

  onUse(): void {
    if (this.allegiance) this.watch.onUse();
  }

  /** Ends the background work until the next use. */
  stop(): void {
    this.watch.stop();
    this.activity.abort();
    this.activity = new AbortController();
  }

  admit(connection: Connection): void {
    const { endpoint, lineage } = connection;
    if (isReady(lineage)) this.allegiance ??= { store: lineage, left: [] };
    const knewSuccessor = this.knowsSuccessor;
    const relation = this.judge(endpoint, lineage);
    if (relation === "notReady") throw new NotReadyError(endpoint.name);
    if (relation === "successor" && !knewSuccessor) this.watch.checkNow();
    if (relation !== "own") {
      throw new SierraError(`CONNECTION ${this.describeStranger(endpoint.name, lineage)}`);
    }
    this.admitted.add(connection);
  }

  onClosed(connection: Connection): void {
    this.admitted.delete(connection);
  }

  async explain(endpoint: Endpoint, error: SierraError): Promise<SierraError> {
    const { message } = error;
    this.judge(endpoint, error);
    if (!isTransient(error)) {
      if (!(await this.mayBeForeign(endpoint))) return error;
      this.endpoints.avoid(endpoint);
      error = new SierraError(`CONNECTION ${endpoint.name}: ${message}`, { cause: error });
    }
    // A call reports only its last failure, which can be at any address.
    const notes = [...this.strangers]
      .map(([name, node]) => this.describeStranger(name, node))
      .filter((note) => !error.message.includes(note));
    if (notes.length === 0) return error;
    return new SierraError([error.message, ...notes].join("; "), { cause: error });
  }

  /** Takes note of the answer at an address. A node that does not answer is not ready. */
  judge(endpoint: Endpoint, answer: Answer): Relation {
    const { name, identity } = endpoint;
    const relation = isLineage(answer)
      ? this.relate(identity ? undefined : name, answer)
      : "notReady";
    if (relation === "own") this.onOwnNode(endpoint, answer as Lineage);
    else if (!identity) this.lost.add(name);
    if (relation === "own" || !isLineage(answer)) return relation;

    this.endpoints.avoid(endpoint);
    if (identity) return relation;
    if (relation === "notReady") this.strangers.delete(name);
    else this.strangers.set(name, answer);
    if (relation === "unrelated") this.warnOnce(this.describeStranger(name, answer));
    return relation;
  }

  /** Whether a new connection to one of the addresses leads to the client's store. */
  findsOwnNode(endpoints: readonly Endpoint[]): Promise<boolean> {
    // A call waits for the result, and the connections that ask do not keep the process alive.
    const keepAlive = setTimeout(() => {}, MAX_TIMER_MS);
    return this.watch.findsOwnNode(endpoints).finally(() => clearTimeout(keepAlive));
  }

  /** Moves to a successor, and ends all use of the former store. */
  follow({ store, address }: Vote<Endpoint>): void {
    if (!this.allegiance) return;
    const { store: former, left } = this.allegiance;
    const change = `moving from store ${nameOf(former)} to its successor ${nameOf(store)}`;
    console.warn(`sierradb: ${change} at ${address.name}`);
    this.allegiance = { store, left: [...left, former] };
    this.moves++;
    this.entrances.clear();
    this.strangers.clear();
    this.endpoints.retainDiscovered(() => false);
    this.endpoints.choose(address);
    for (const connection of this.admitted) connection.close(new Error(change));
  }

  private async choose(): Promise<void> {
    const { listed } = this.endpoints;
    const { signal } = this;
    const answers = listed.map((endpoint) => ask(endpoint, signal));
    const { store, address } = await chooseFirstStore(listed, answers);
    this.allegiance = { store, left: [] };
    this.endpoints.choose(address);
    answers.forEach(async (answer, i) => this.judge(listed[i], await answer));
  }

  private onOwnNode(endpoint: Endpoint, node: Lineage): void {
    if (this.allegiance && this.allegiance.store.id === undefined) {
      this.allegiance = { ...this.allegiance, store: node };
    }
    if (endpoint.identity) return;
    this.entrances.add(endpoint.name);
    this.strangers.delete(endpoint.name);
    // An address that was not lost was left on purpose, because its node refuses requests.
    if (this.lost.delete(endpoint.name)) this.returnTo(endpoint.name);
  }

  /** Moves from a discovered or failing node back to a listed address. */
  private returnTo(name: string): void {
    const { endpoints, connections } = this;
    const { current, listed } = endpoints;
    if (!current.identity && !this.lost.has(current.name)) return;
    endpoints.choose(listed.find((each) => each.name === name) ?? current);
    for (const connection of connections) {
      if (connection.endpoint.identity && !connection.isRoute) connection.drain();
    }
  }

  /** Whether an address that rejects the login can belong to another store than the client's. */
  private async mayBeForeign(endpoint: Endpoint): Promise<boolean> {
    if (!this.allegiance) return false;
    if (!this.entrances.has(endpoint.name)) return true;
    const others = this.endpoints.all.filter(({ name }) => name !== endpoint.name);
    return this.findsOwnNode(others);
  }

  /** `listedName` is absent for a discovered address. */
  private relate(listedName: string | undefined, node: Lineage): Relation {
    const wasEntrance = listedName !== undefined && this.entrances.has(listedName);
    return this.allegiance ? classify(node, this.allegiance, wasEntrance) : "notReady";
  }

  private describeStranger(address: string, node: Lineage): string {
    const own = this.allegiance && nameOf(this.allegiance.store);
    return (
      `${address} leads to store ${nameOf(node)}, but this client uses store ${own}. ` +
      "If the store was replaced on purpose, restart the application"
    );
  }

  private warnOnce(message: string): void {
    if (!this.logged.has(message)) console.warn(`sierradb: ${message}`);
    this.logged.add(message);
  }
}
