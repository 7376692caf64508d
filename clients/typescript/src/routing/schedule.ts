/** A program that ends sooner causes no discovery. */
const FIRST_DELAY_MS = 50;
const MIN_INTERVAL_MS = 1000;
const MAX_INTERVAL_MS = 30_000;

/** Repeats a task at doubling intervals, one run at a time. Does not keep the process alive. */
export class Schedule {
  /** Absent while the task runs. */
  private timer?: NodeJS.Timeout;
  /** The time between the starts of the last and the next run. */
  private intervalMs = 0;
  private startedAt = performance.now();
  private isStopped = false;

  /** The task must not throw. */
  constructor(private readonly task: () => Promise<void>) {
    this.runAfter(FIRST_DELAY_MS);
  }

  /** Returns to the shortest interval. */
  hurry(): void {
    if (this.intervalMs <= MIN_INTERVAL_MS) return;
    this.intervalMs = MIN_INTERVAL_MS;
    if (this.timer) this.planNextRun();
  }

  stop(): void {
    this.isStopped = true;
    clearTimeout(this.timer);
  }

  private async run(): Promise<void> {
    this.timer = undefined;
    this.startedAt = performance.now();
    this.intervalMs = Math.min(Math.max(2 * this.intervalMs, MIN_INTERVAL_MS), MAX_INTERVAL_MS);
    await this.task();
    this.planNextRun();
  }

  private planNextRun(): void {
    this.runAfter(Math.max(0, this.startedAt + this.intervalMs - performance.now()));
  }

  private runAfter(ms: number): void {
    clearTimeout(this.timer);
    if (!this.isStopped) this.timer = setTimeout(() => void this.run(), ms).unref();
  }
}
