/** The time limits of read models. The object is mutable so that tests can shorten the limits. */
export const limits = {
  /** The wait of a checkpoint's statement for a lock. Must be below `replyMs`. */
  lockMs: 5000,
  /** The wait for a connection, or for the reply to a checkpoint's statement. */
  replyMs: 15_000,
  /** The wait for a commit, which can run deferred triggers and wait for a standby. */
  commitMs: 45_000,
  /** How long a frozen instance locks a checkpoint. */
  idleTransactionMs: 30_000,
  /** The duration of a handler's statement after which its backend is checked. */
  slowStatementMs: 30_000,
  backendCheckIntervalMs: 10_000,
  backendCheckMs: 5000,
  /** How long a stop waits for the running handler, before the connection is closed. */
  graceMs: 10_000,
  /** How long each step of `reset` retries without a signal. */
  resetMs: 30_000,
  /** What the check for a diverged checkpoint may add to a wait. */
  divergenceCheckMs: 1000,
  supersededWarningIntervalMs: 60_000,
  /** How often an unused database is tested for having been closed. `pg` emits no event. */
  closedCheckIntervalMs: 100,
};
