import { inspect, types } from "node:util";

/** Node.js fires a longer timer at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/** Checks an optional count. */
export function checkCount(name: string, value: number | undefined): void {
  if (value !== undefined && !(Number.isSafeInteger(value) && value > 0)) {
    throw new RangeError(`${name} must be a positive integer, but is ${value}`);
  }
}

/** Checks an optional flag. The text "false" would otherwise set it. */
export function checkFlag(name: string, value: unknown): void {
  if (value !== undefined && typeof value !== "boolean") {
    throw new TypeError(`${name} must be true or false`);
  }
}

/** Checks an optional timeout. */
export function checkTimeout(name: string, ms: number | undefined, minMs = 1): void {
  if (ms !== undefined && !(ms >= minMs && ms <= MAX_TIMER_MS)) {
    throw new RangeError(`${name} must be between ${minMs} and ${MAX_TIMER_MS}, but is ${ms}`);
  }
}

/** Returns a duration as a number. JavaScript would also convert a Date, null or a blank string. */
export function toMillis(name: string, duration: unknown): number {
  const isBlank = duration === null || String(duration).trim() === "";
  const ms = Number(duration);
  if (isBlank || typeof duration === "boolean" || types.isDate(duration) || Number.isNaN(ms)) {
    throw new TypeError(`${name} must be a number of milliseconds, but is ${inspect(duration)}`);
  }
  return ms;
}

/** Returns a stream id as text. Unrelated entities would otherwise share the stream "undefined". */
export function toStreamId(stream: unknown): string {
  if (typeof stream === "string") return stream;
  if (stream === undefined || stream === null || String(stream).startsWith("[object ")) {
    throw new TypeError(`expected a stream id, but got ${inspect(stream)}`);
  }
  return String(stream);
}

/** Checks a handler. Calling a generator function would run none of its code. */
export function checkHandler(name: string, handler: unknown): void {
  if (typeof handler !== "function" || types.isGeneratorFunction(handler)) {
    throw new TypeError(`${name} must be a function, and not a generator`);
  }
}

export function checkKeys(name: string, options: object, known: readonly string[]): void {
  const isObject = typeof options === "object" && options !== null;
  if (!isObject || Object.keys(options).some((key) => !known.includes(key))) {
    throw new TypeError(`${name} must be an object with only these keys: ${known.join(", ")}`);
  }
}
