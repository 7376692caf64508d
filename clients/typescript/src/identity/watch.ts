import type { Connection } from "../connection.js";
import type { Endpoint } from "../endpoints.js";
import { unlessAborted } from "../signals.js";
import type { StoreGuard } from "./guard.js";
import { elect, nameOf } from "./lineage.js";
import { type Answer, ask, votesIn } from "./survey.js";

/** The time between two checks, and the time that a node has for its answer. */
const INTERVAL_MS = 2000;

/**
 * Asks the listed addresses in the background while none of them has a working connection. The
 * client then returns to its store there, or follows a successor.
 */
export class Watch {
  private timer?: NodeJS.Timeout;
  private isChecking = false;

  constructor(private readonly guard: StoreGuard) {}

  /** Plans a check, so that an idle client makes none. */
  onUse(): void {
    this.timer ??= setTimeout(() => {
      this.timer = undefined;
      this.checkNow();
    }, INTERVAL_MS).unref();
  }

  checkNow(): void {
    if (this.isChecking) return;
    this.isChecking = true;
    void this.check().finally(() => (this.isChecking = false));
  }

  stop(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
  }

  findsOwnNode(endpoints: readonly Endpoint[]): Promise<boolean> {
    return isAnyTrue(
      endpoints.map(async (each) => this.guard.judge(each, await this.ask(each)) === "own"),
    );
  }

  private async check(): Promise<void> {
    const { guard } = this;
    const { endpoints, connections, signal } = guard;
    const atListed = connections.filter(({ endpoint }) => !endpoint.identity);
    // Without discovered nodes, the calls themselves notice that a listed node is gone.
    const usesOnlyListed = atListed.length > 0 && atListed.length === connections.length;
    if (usesOnlyListed && !guard.knowsSuccessor) return;
    if ((await isAnyWorking(atListed)) || signal.aborted) return;

    const { listed } = endpoints;
    const answers = await Promise.all(listed.map((endpoint) => this.ask(endpoint)));
    if (signal.aborted) return;
    const relations = listed.map((endpoint, i) => guard.judge(endpoint, answers[i]));
    if (relations.includes("own")) return;

    const successors = answers.map((each, i) => (relations[i] === "successor" ? each : undefined));
    const votes = votesIn(listed, successors);
    const winners = elect(votes);
    if (winners.length !== 1) return;
    const name = nameOf(winners[0].store);
    const isUnanimous =
      votes.filter(({ store }) => nameOf(store) === name).length === listed.length;
    if (!isUnanimous && (await this.doesOwnNodeAnswer())) return;
    if (!signal.aborted) guard.follow(winners[0]);
  }

  private doesOwnNodeAnswer(): Promise<boolean> {
    const { connections, endpoints } = this.guard;
    const discovered = endpoints.all.filter(({ identity }) => identity);
    return isAnyTrue([isAnyWorking(connections), this.findsOwnNode(discovered)]);
  }

  private ask(endpoint: Endpoint): Promise<Answer> {
    return ask({ ...endpoint, socketTimeoutMs: INTERVAL_MS }, this.guard.signal);
  }
}

async function isAnyWorking(connections: readonly Connection[]): Promise<boolean> {
  if (connections.some((connection) => connection.hasAnsweredWithin(INTERVAL_MS))) return true;
  const isAnyOwn = isAnyTrue(connections.map((connection) => connection.leadsToOwnStore()));
  return unlessAborted(isAnyOwn, AbortSignal.timeout(INTERVAL_MS)).catch(() => false);
}

/** Returns at the first positive result. */
function isAnyTrue(results: readonly Promise<boolean>[]): Promise<boolean> {
  return new Promise((resolve) => {
    for (const result of results) void result.then((isTrue) => isTrue && resolve(true));
    void Promise.all(results).then((all) => resolve(all.includes(true)));
  });
}
