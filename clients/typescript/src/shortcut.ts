const SUSPENSION_MS = 60_000;

/**
 * A command or option that the client can do without, and is suspended if the server rejects it. A
 * suspension expires, because permissions change.
 */
export class Shortcut {
  private resumesAt?: number;

  get isAvailable(): boolean {
    return this.resumesAt === undefined || performance.now() >= this.resumesAt;
  }

  suspend(): void {
    this.resumesAt = performance.now() + SUSPENSION_MS;
  }
}
