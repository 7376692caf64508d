import type { Call } from "./call.js";
import { TrimmedError } from "./errors.js";
import type { Row } from "./events.js";
import { between, newest, type Scan, scanAfter, type StreamState } from "./history.js";
import { EMPTY } from "./protocol.js";

/** A trim or a deletion has removed events that a running fold has not read yet. */
export class Overtaken extends TrimmedError {
  override readonly name = "TrimmedError";
}

/** Reads a stream page by page, up to the version that the first page has reported. */
export class Cursor implements StreamState {
  readonly exists: boolean;
  readonly partitionKey: string;
  /** Whether the stream has all events of its generation. Each page can change this to false. */
  isComplete: boolean;

  private constructor(
    private readonly call: Call,
    private readonly stream: string,
    private readonly start: bigint,
    readonly version: bigint,
    private readonly firstScan: Scan,
  ) {
    const { begins, oldest } = firstScan;
    this.exists = oldest !== EMPTY && oldest <= version;
    this.isComplete = this.exists ? oldest <= begins : begins > version;
    this.partitionKey = firstScan.partitionKey;
  }

  /** Reads the first page from the version `start`. The cursor never passes the version `limit`. */
  static async open(call: Call, stream: string, start = 0n, limit?: bigint): Promise<Cursor> {
    const scan = await scanAfter(call, stream, start - 1n);
    const version = limit !== undefined && limit < scan.version ? limit : scan.version;
    return new Cursor(call, stream, start, version, scan);
  }

  /** The first event of the first page. */
  get firstRow(): Row | undefined {
    return this.firstScan.rows.at(0);
  }

  /** Yields the pages, of which none is empty. */
  async *pages(): AsyncGenerator<Row[], void> {
    if (!this.exists) return;
    let scan = this.firstScan;
    let next = scan.oldest > this.start ? scan.oldest : this.start;
    while (next <= this.version) {
      const rows = between(scan.rows, next, this.version);
      const hasGap = rows.length === 0 || BigInt(rows.length) <= newest(rows) - next;
      if (hasGap) await this.checkNotOvertaken(next);
      if (scan.version < this.version || rows.length === 0) {
        await this.call.awaitReplica();
      } else {
        if (hasGap || scan.oldest > scan.begins) this.isComplete = false;
        yield rows;
        next = newest(rows) + 1n;
      }
      if (next <= this.version) scan = await scanAfter(this.call, this.stream, next - 1n);
    }
  }

  /** Scans again, because the versions in a reply can be older than its events. */
  private async checkNotOvertaken(next: bigint): Promise<void> {
    const { oldest, version } = await scanAfter(this.call, this.stream, next - 1n);
    if (version >= next && (oldest === EMPTY || oldest > next)) {
      throw new Overtaken(`TRIMMED ${this.stream} was trimmed or deleted during the fold`);
    }
  }
}
