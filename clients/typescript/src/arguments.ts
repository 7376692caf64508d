/** Node.js fires a longer timer at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/** Checks an optional count. */
export function checkCount(name: string, value: number | undefined): void {
  if (value !== undefined && !(Number.isSafeInteger(value) && value > 0)) {
    throw new RangeError(`${name} must be a positive integer, but is ${value}`);
  }
}

/** Checks an optional timeout. */
export function checkTimeout(name: string, ms: number | undefined): void {
  if (ms !== undefined && !(ms >= 1 && ms <= MAX_TIMER_MS)) {
    throw new RangeError(`${name} must be between 1 and ${MAX_TIMER_MS}, but is ${ms}`);
  }
}
