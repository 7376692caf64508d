import type { Link } from "../transport.js";

/**
 * Keeps the requests of one partition in order. They share one connection. Before they move to
 * another, and after a failure, later requests wait until all earlier attempts have ended.
 */
export class Lane {
  /** The link of the running attempts. Absent after a failure. */
  link?: Link;
  attempts = 0;
  private waiting: { position: number; wake: () => void }[] = [];

  /** Whether an attempt can begin on any link. */
  get isEmpty(): boolean {
    return this.attempts === 0 && this.waiting.length === 0;
  }

  /** Begins an attempt, unless it could overtake another. */
  tryEnter(link: Link): boolean {
    if (this.waiting.length > 0) return false;
    if (this.attempts > 0 && link !== this.link) return false;
    this.link = link;
    this.attempts++;
    return true;
  }

  /** Waits until the lane is empty. The requests then continue in the order of their positions. */
  awaitEmpty(position: number): Promise<void> {
    return new Promise((wake) => this.waiting.push({ position, wake }));
  }

  /** Admits no further attempts until the running ones have ended. */
  block(): void {
    this.link = undefined;
  }

  leave(): void {
    if (--this.attempts > 0) return;
    this.link = undefined;
    // The delay lets the request that has just left take its place for a retry.
    if (this.waiting.length > 0) setImmediate(() => this.wakeAll());
  }

  private wakeAll(): void {
    const inOrder = this.waiting.sort((a, b) => a.position - b.position);
    this.waiting = [];
    for (const { wake } of inOrder) wake();
  }
}
