import { Connection } from "../connection.js";
import type { Endpoint } from "../endpoints.js";
import { isTransient, NotReadyError, SierraError } from "../errors.js";
import { onAbort } from "../signals.js";
import { elect, isDecided, isReady, type Lineage, nameOf, type Vote } from "./lineage.js";

/** How long the start waits for the other addresses after an answer. */
const START_PATIENCE_MS = 2000;

/** The store at an address, or why the address has not named one. */
export type Answer = Lineage | SierraError;

/** Asks an address for its store, on a connection that carries nothing else. */
export async function ask(endpoint: Endpoint, stop: AbortSignal): Promise<Answer> {
  const connection = new Connection(endpoint, { isBackground: true }, () => {});
  const unsubscribe = onAbort(stop, () => connection.close());
  try {
    await connection.opened;
    return connection.lineage;
  } catch (error) {
    return error as SierraError;
  } finally {
    unsubscribe();
    connection.close();
  }
}

/** Returns the store that most listed addresses lead to, and the first of these addresses. */
export async function chooseFirstStore(
  listed: readonly Endpoint[],
  answers: readonly Promise<Answer>[],
): Promise<Vote<Endpoint>> {
  const received = await collect(listed, answers);
  const winners = elect(votesIn(listed, received));
  if (winners.length === 1) return winners[0];
  if (winners.length > 1) {
    const stores = winners.map(({ store, address }) => `${nameOf(store)} at ${address.name}`);
    throw new SierraError(
      `INVALIDARG the listed addresses lead to different stores: ${stores.join(", ")}. ` +
        "List only the nodes of one store",
    );
  }
  const unready = received.findIndex(isLineage);
  if (unready >= 0) throw new NotReadyError(listed[unready].name);
  const errors = received.filter((answer) => answer instanceof SierraError);
  throw errors.find((error) => !isTransient(error)) ?? errors[0];
}

export function isLineage(answer: Answer | undefined): answer is Lineage {
  return answer !== undefined && !(answer instanceof Error);
}

export function votesIn(
  addresses: readonly Endpoint[],
  answers: readonly (Answer | undefined)[],
): Vote<Endpoint>[] {
  return answers.flatMap((store, i) =>
    isLineage(store) && isReady(store) ? [{ store, address: addresses[i] }] : [],
  );
}

/** Waits until further answers cannot change the choice, or take too long. */
function collect(
  listed: readonly Endpoint[],
  answers: readonly Promise<Answer>[],
): Promise<(Answer | undefined)[]> {
  const received: (Answer | undefined)[] = answers.map(() => undefined);
  const { promise, resolve } = Promise.withResolvers<typeof received>();
  const finish = () => resolve([...received]);
  let hasVotes = false;
  // Also keeps the process alive, which the connections of `ask` do not.
  const timer = setInterval(() => received.some(isLineage) && finish(), START_PATIENCE_MS);
  answers.forEach(async (answer, i) => {
    received[i] = await answer;
    const votes = votesIn(listed, received);
    if (isDecided(votes, received.filter((each) => !each).length)) return finish();
    if (!hasVotes && votes.length > 0) timer.refresh();
    hasVotes = votes.length > 0;
  });
  return promise.finally(() => clearInterval(timer));
}
