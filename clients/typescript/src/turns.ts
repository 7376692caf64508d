import type { Call } from "./call.js";

/**
 * After this time, an attempt loses its turn, so that a hanging or nested decision blocks no other.
 * Turns only avoid conflicts: the server still checks every commit.
 */
const TURN_MS = 1000;
/** A decision that keeps losing to other processes then gives up its turn during each pause. */
const MAX_PAUSES_IN_TURN = 8;

interface Queue {
  /** The functions that begin the turns of the waiting decisions. */
  readonly waiting: (() => void)[];
  /** When a decision last completed during its turn. */
  advancedAt: number;
}

/** The queues of the contended streams. A queue exists while a decision has the stream's turn. */
export type Queues = Map<string, Queue>;

/** Orders the retries of one decision among those of others. Holds at most one stream's turn. */
export class Turn {
  private held?: { stream: string; queue: Queue; expiry: NodeJS.Timeout };
  private pauses = 0;
  private hasQueued = false;

  constructor(
    private readonly queues: Queues,
    private readonly call: Call,
  ) {}

  /** Returns a stream whose queue a first attempt would overtake, and thereby starve. */
  findQueue(streams: () => Iterable<string>): string | undefined {
    if (this.hasQueued || this.queues.size === 0) return undefined;
    return [...streams()].find((stream) => this.queues.has(stream));
  }

  /** Waits until the decision may run again. The stream of the conflict can be unknown. */
  async awaitRetry(stream?: string): Promise<void> {
    if (this.hasQueued || !stream) {
      if (++this.pauses > MAX_PAUSES_IN_TURN) this.pass();
      this.renew();
      await this.call.pause("the streams of the decision keep changing");
      this.renew();
    }
    if (!stream || stream === this.held?.stream) return;
    this.pass();
    await this.take(stream);
    this.hasQueued = true;
  }

  /** Ends the turn of a decision that has returned or failed. */
  finish(): void {
    if (this.held && !this.call.hasEnded) this.held.queue.advancedAt = performance.now();
    this.pass();
  }

  private async take(stream: string): Promise<void> {
    const queue = this.queues.get(stream);
    if (!queue) return this.hold(stream, { waiting: [], advancedAt: -Infinity });

    let begin = (): void => {};
    const begun = new Promise<void>((resolve) => {
      begin = () => {
        this.hold(stream, queue);
        resolve();
      };
    });
    // A decision waits for a whole queue only once, which also bounds the time of its call.
    if (this.hasQueued) queue.waiting.unshift(begin);
    else queue.waiting.push(begin);
    try {
      await this.call.awaitTurn(begun, this.hasQueued ? undefined : queue);
    } catch (error) {
      const index = queue.waiting.indexOf(begin);
      if (index >= 0) queue.waiting.splice(index, 1);
      throw error;
    }
  }

  private hold(stream: string, queue: Queue): void {
    this.queues.set(stream, queue);
    this.held = { stream, queue, expiry: setTimeout(() => this.pass(), TURN_MS) };
  }

  private renew(): void {
    if (!this.held) return;
    clearTimeout(this.held.expiry);
    this.hold(this.held.stream, this.held.queue);
  }

  private pass(): void {
    if (!this.held) return;
    const { stream, queue, expiry } = this.held;
    this.held = undefined;
    clearTimeout(expiry);
    const beginNext = queue.waiting.shift();
    if (beginNext) beginNext();
    else this.queues.delete(stream);
  }
}
