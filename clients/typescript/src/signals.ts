const callbacksOf = new WeakMap<AbortSignal, Set<() => void>>();

function notify(this: AbortSignal): void {
  callbacksOf.get(this)?.forEach((callback) => callback());
}

/**
 * Calls back once the signal has aborted, and returns a function that unsubscribes. All callbacks
 * of a signal share one listener, because Node.js warns of a leak at the eleventh.
 */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  if (signal.aborted) {
    callback();
    return () => {};
  }
  const callbacks = callbacksOf.get(signal) ?? new Set();
  if (callbacks.size === 0) {
    callbacksOf.set(signal, callbacks);
    signal.addEventListener("abort", notify);
  }
  callbacks.add(callback);
  return () => {
    callbacks.delete(callback);
    if (callbacks.size === 0) signal.removeEventListener("abort", notify);
  };
}

/** An abort controller that also aborts with any of its parents, until it is unlinked. */
export class LinkedController extends AbortController {
  private readonly subscriptions: (() => void)[] = [];

  constructor(...parents: (AbortSignal | undefined)[]) {
    super();
    for (const parent of parents) {
      if (parent) this.subscriptions.push(onAbort(parent, () => this.abort(parent.reason)));
    }
  }

  unlink(): void {
    for (const unsubscribe of this.subscriptions) unsubscribe();
  }
}

/** Aborts a controller some time after a signal, and returns a function that prevents this. */
export function abortAfter(signal: AbortSignal, ms: number, target: AbortController): () => void {
  let timer: NodeJS.Timeout | undefined;
  const unsubscribe = onAbort(signal, () => {
    timer = setTimeout(() => target.abort(signal.reason), ms);
  });
  return () => {
    unsubscribe();
    clearTimeout(timer);
  };
}

/** Waits for a result, or throws the signal's reason. */
export function unlessAborted<T>(result: Promise<T>, signal: AbortSignal): Promise<T> {
  let unsubscribe: () => void;
  return new Promise<T>((resolve, reject) => {
    unsubscribe = onAbort(signal, () => reject(signal.reason));
    result.then(resolve, reject);
  }).finally(() => unsubscribe());
}

/** Waits until the time has passed or the signal has aborted. */
export function sleep(ms: number, signal: AbortSignal): Promise<void> {
  let timer: NodeJS.Timeout;
  const elapsed = new Promise<void>((resolve) => (timer = setTimeout(resolve, ms)));
  return unlessAborted(elapsed, signal).catch(() => clearTimeout(timer));
}
