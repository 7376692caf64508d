/** How long the console waits for the server. All times are in milliseconds. */

/** The time between two heartbeats. */
export const HEARTBEAT_MILLIS = 1000;

/** If a heartbeat takes longer, every page says that the server does not answer. */
export const SILENCE_MILLIS = 3000;

/** A connection fails if it receives nothing for this long while it waits. Searches can take many seconds. */
export const REPLY_MILLIS = 60_000;

/** An idle connection sends a command this often, so that a subscription notices a dropped connection. */
export const KEEPALIVE_MILLIS = 10_000;

/** The time before a failed connection or request is tried again. */
export const RETRY_MILLIS = 2000;

/** The time between two refreshes of a view. */
export const REFRESH_MILLIS = 2000;

/** The same for a refresh that asks all nodes or reads much. */
export const SLOW_REFRESH_MILLIS = 10_000;

/** A live list collects new events and deletions for this long before it draws them. */
export const DRAW_MILLIS = 200;

/** The time between two refreshes that examine many streams or events. */
export const RARE_REFRESH_MILLIS = 30_000;

/** The time between two refreshes of the list of deadlines. */
export const DEADLINES_REFRESH_MILLIS = 5000;
