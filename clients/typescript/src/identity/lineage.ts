import { field, type Reply } from "../protocol.js";

/** What a node says about its store in HELLO. An id is empty while the node is not ready. */
export interface Lineage {
  /** Absent on a server of 0.11.0. */
  readonly id?: string;
  readonly ancestors: readonly string[];
  /** Absent on a single server. */
  readonly clusterId?: string;
}

export type Relation = "own" | "notReady" | "successor" | "unrelated";

/** The store that a client uses, and those that it has left. */
export interface Allegiance {
  readonly store: Lineage;
  readonly left: readonly Lineage[];
}

/** The store at one address. */
export interface Vote<Address> {
  readonly address: Address;
  readonly store: Lineage;
}

export function parseLineage(hello: Reply): Lineage {
  if (!Array.isArray(hello)) return { ancestors: [] };
  const ancestors = field(hello, "store_ancestors");
  return {
    id: field(hello, "store_id")?.toString(),
    ancestors: Array.isArray(ancestors) ? ancestors.map(String) : [],
    clusterId: field(hello, "cluster_id")?.toString(),
  };
}

export function isReady(store: Lineage): boolean {
  return (store.id ?? store.clusterId) !== "";
}

export function nameOf(store: Lineage): string {
  return store.id ?? store.clusterId ?? "(no id)";
}

/** `wasEntrance` says that the node answers at a listed address that has led to the client's store. */
export function classify(
  node: Lineage,
  { store, left }: Allegiance,
  wasEntrance: boolean,
): Relation {
  if (!isReady(node)) return "notReady";
  if (isSameStore(node, store)) return "own";
  if (node.id === undefined || store.id === undefined) {
    const isLeft = left.some((former) => isSameStore(node, former));
    return wasEntrance && !isLeft ? "successor" : "unrelated";
  }
  const isPast = store.ancestors.includes(node.id) || left.some(({ id }) => id === node.id);
  const isRelated = [store.id, ...store.ancestors].some((id) => node.ancestors.includes(id));
  return isRelated && !isPast ? "successor" : "unrelated";
}

/** Whether the votes that are still outstanding cannot change the result of `elect`. */
export function isDecided<Address>(votes: readonly Vote<Address>[], outstanding: number): boolean {
  const [first = [], second = []] = groupByStore(votes);
  return outstanding === 0 || first.length > second.length + outstanding;
}

/** Returns a vote for the store that most addresses lead to, or one for each store of a tie. */
export function elect<Address>(votes: readonly Vote<Address>[]): Vote<Address>[] {
  const groups = groupByStore(votes);
  const tied = groups.filter((group) => group.length === groups[0].length);
  const candidates = tied
    .map((group) => ({ ...group[0], first: votes.findIndex((vote) => group.includes(vote)) }))
    .sort((a, b) => a.first - b.first)
    .map(({ store, first }) => ({ store, address: votes[first].address }));
  const lacksId = tied.flat().some(({ store }) => store.id === undefined);
  return lacksId ? candidates.slice(0, 1) : candidates;
}

function isSameStore(a: Lineage, b: Lineage): boolean {
  return a.id !== undefined && b.id !== undefined ? a.id === b.id : a.clusterId === b.clusterId;
}

/** Returns the largest group first. A group begins with a vote that has an id, if there is one. */
function groupByStore<Address>(votes: readonly Vote<Address>[]): Vote<Address>[][] {
  const groups: Vote<Address>[][] = [];
  const withId = votes.filter(({ store }) => store.id !== undefined);
  const withoutId = votes.filter(({ store }) => store.id === undefined);
  for (const vote of [...withId, ...withoutId]) {
    const group = groups.find(([{ store }]) => isSameStore(store, vote.store));
    if (group) group.push(vote);
    else groups.push([vote]);
  }
  return groups.sort((a, b) => b.length - a.length);
}
