import { isDate } from "node:util/types";
import { checkFlag } from "./arguments.js";
import { CompleteFeed } from "./complete-feed.js";
import type { NewEvent } from "./events.js";
import { followArguments, type FollowOptions, type Page, type Poller } from "./feed.js";
import { onAbort } from "./signals.js";

export async function* followFeed<E extends NewEvent>(
  poller: Poller<E>,
  token: string,
  options: FollowOptions,
  stop: AbortSignal,
): AsyncGenerator<Page<E>, void> {
  checkFlag("allowExpired", options.allowExpired);
  const words = followArguments(options);
  const startTime = isDate(options.start) ? options.start : undefined;
  const feed = new CompleteFeed(poller, "the consumer", options, startTime);
  // The consumer may never resume this generator.
  const unsubscribe = onAbort(stop, () => poller.disconnect());
  try {
    for (;;) {
      const page = await feed.pollAfter(token, words, stop);
      if (!page) return;
      token = page.token;
      yield page;
    }
  } finally {
    unsubscribe();
    poller.disconnect();
  }
}
