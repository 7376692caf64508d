import { Call } from "./call.js";
import { ExpiredError, RetryTimeoutError } from "./errors.js";
import type { NewEvent } from "./events.js";
import type { FeedOptions, Page, Poller } from "./feed.js";
import { ExpiryDetector } from "./projection/expiry.js";
import type { Command } from "./protocol.js";

/** Polls the feed, and throws `ExpiredError` instead of returning a page that lacks events. */
export class CompleteFeed<E extends NewEvent = NewEvent> {
  private detector: ExpiryDetector;

  /** `consumer` is the subject of the error's message. `start` applies to the empty token. */
  constructor(
    private readonly poller: Poller<E>,
    private readonly consumer: string,
    private readonly options: Pick<FeedOptions, "prefixes" | "allowExpired">,
    private readonly start?: Date,
  ) {
    this.detector = new ExpiryDetector(options.prefixes);
  }

  /** Returns undefined once the signal has aborted. */
  async pollAfter(
    token: string,
    words: Command,
    signal: AbortSignal,
  ): Promise<Page<E> | undefined> {
    if (token === "") this.forgetTombstones();
    try {
      for (;;) {
        const page = await this.poller.pollAfter(token, words, signal);
        if (!page?.expired || this.options.allowExpired) return page;
        if (await this.verify(token, page, signal)) return page;
        this.forgetTombstones();
      }
    } catch (error) {
      this.forgetTombstones(); // the store may have been restored
      if (error instanceof RetryTimeoutError) return undefined;
      throw error;
    }
  }

  /** Throws if a page lacks events. Returns false if the page must be polled again. */
  private async verify(token: string, page: Page<E>, signal: AbortSignal): Promise<boolean> {
    const { prefixes } = this.options;
    const detector =
      token === "" && this.start ? new ExpiryDetector(prefixes, this.start) : this.detector;
    const source = this.poller.channel.connection();
    const call = new Call(this.poller.channel, signal);
    const loss = await detector.describeLoss(call, token, page).finally(() => call.end());
    // Only the node that has returned the page is certain to have its tombstones.
    if (!source.isReady) return false;
    if (loss)
      throw new ExpiredError(`EXPIRED ${this.consumer} ${loss}, or pass allowExpired: true`);
    return true;
  }

  private forgetTombstones(): void {
    this.detector = new ExpiryDetector(this.options.prefixes);
  }
}
