/** A promise that knows whether anything has awaited it. Its rejection never ends the process. */
export class TrackedPromise<T> extends Promise<T> {
  isAwaited = false;
  isSettled = false;

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  constructor(source: Promise<T>) {
    super((resolve, reject) => source.then(resolve, reject));
    const settle = () => (this.isSettled = true);
    void super.then(settle, settle);
  }

  /** `await` calls this method for a subclass, unlike for a plain promise. */
  override then<A = T, B = never>(
    onFulfilled?: ((value: T) => A | PromiseLike<A>) | null,
    onRejected?: ((reason: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.isAwaited = true;
    return super.then(onFulfilled, onRejected);
  }
}
