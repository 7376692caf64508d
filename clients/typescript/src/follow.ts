import type { NewEvent } from "./events.js";
import { followArguments, type FollowOptions, type Page, type Poller } from "./feed.js";
import { checkAllowExpired, pollWithoutGaps } from "./gaps.js";
import { onAbort } from "./signals.js";

export async function* followFeed<E extends NewEvent>(
  poller: Poller<E>,
  token: string,
  options: FollowOptions,
  stop: AbortSignal,
): AsyncGenerator<Page<E>, void> {
  checkAllowExpired(options.allowExpired);
  const words = followArguments(options);
  const policy = { consumer: "the consumer", allowExpired: options.allowExpired };
  // The consumer may never resume this generator.
  const unsubscribe = onAbort(stop, () => poller.disconnect());
  try {
    for (;;) {
      const page = await pollWithoutGaps(poller, policy, token, words, stop);
      if (!page) return;
      token = page.token;
      yield page;
    }
  } finally {
    unsubscribe();
    poller.disconnect();
  }
}
