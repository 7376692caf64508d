import { sleep } from "../signals.js";

const FIRST_MS = 10;
const MAX_MS = 1000;

/** The random, growing pauses between attempts to use a database. */
export class Backoff {
  private ms = FIRST_MS;

  async pause(signal: AbortSignal): Promise<void> {
    await sleep(Math.random() * this.ms, signal);
    this.ms = Math.min(2 * this.ms, MAX_MS);
  }

  restart(): void {
    this.ms = FIRST_MS;
  }
}
