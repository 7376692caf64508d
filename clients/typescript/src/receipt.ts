import { createHash } from "node:crypto";
import type { Batch, Position } from "./batch.js";
import type { Call } from "./call.js";
import { KeyReusedError, SierraError } from "./errors.js";
import type { Event } from "./events.js";
import { readVersions } from "./history.js";
import { parse, stringify } from "./json.js";
import type { Transaction } from "./transaction.js";

const EVENT_NAME = "RequestCompleted";

/** The payload of a receipt, which the clients of all languages share. */
export interface Receipt {
  /** Null matches any fingerprint. */
  fingerprint: string | null;
  result: unknown;
  versions: Record<string, number | bigint>;
}

/** Returns false for an application's own event that only has the name of a receipt. */
export function isReceipt({ name, payload }: Pick<Event, "name" | "payload">): boolean {
  if (name !== EVENT_NAME) return false;
  try {
    const { fingerprint, result, versions, ...others } = JSON.parse(payload.toString()) as Receipt;
    return (
      (fingerprint === null || /^[0-9a-f]{64}$/.test(fingerprint)) &&
      result !== undefined &&
      Object.prototype.toString.call(versions) === "[object Object]" &&
      Object.keys(others).length === 0
    );
  } catch {
    return false;
  }
}

/** The stream that holds the receipt of a request. */
export class RequestKey {
  private readonly fingerprint: string;

  constructor(
    private readonly stream: string,
    request: string | Uint8Array | undefined,
  ) {
    if (typeof stream !== "string") throw new TypeError("the option key must be a stream id");
    if (typeof request !== "string" && !ArrayBuffer.isView(request)) {
      throw new TypeError(
        "the option key needs a fingerprint: pass the request's path and body as fingerprint",
      );
    }
    this.fingerprint = createHash("sha256").update(request).digest("hex");
  }

  /** Returns the receipt, unless the request is new or its receipt has expired. */
  async findReceipt(
    transaction: Pick<Transaction, "read">,
  ): Promise<(Receipt & Position) | undefined> {
    const options = { last: 1, allowTrimmed: true, allowErased: true };
    const [event] = await transaction.read(this.stream, options);
    if (!event) return undefined;
    if (event.name === "$erased") {
      throw new SierraError(
        `ERASED the request ${this.stream} has completed, but its result was erased`,
      );
    }
    if (event.name !== EVENT_NAME) throw this.sharedStreamError();
    const receipt = parse(event.payload.toString()) as Receipt;
    if (receipt.fingerprint !== null && receipt.fingerprint !== this.fingerprint) {
      throw new KeyReusedError(
        `KEYREUSED the key ${this.stream} belongs to another request: use a new key`,
      );
    }
    return { ...receipt, partition: event.partition, sequence: event.sequence };
  }

  /** Adds the receipt to a batch, and returns the receipt as a repetition will read it. */
  async addReceipt(call: Call, batch: Batch, result: unknown): Promise<Receipt> {
    if (batch.writesTo(this.stream)) throw this.sharedStreamError();

    // The receipt contains the new versions, so they must be certain before the commit.
    const unread = batch.unconditionalStreams();
    if (unread.length > 0) {
      const versions = await readVersions(call, unread);
      unread.forEach((stream, i) => batch.expect(stream, { version: versions[i], exists: false }));
    }

    const json = stringify({
      fingerprint: this.fingerprint,
      result: result ?? null,
      versions: Object.fromEntries(batch.predictVersions()),
    } satisfies Receipt);
    batch.append(this.stream, [{ name: EVENT_NAME, data: Buffer.from(json) }]);
    return parse(json) as Receipt;
  }

  private sharedStreamError(): SierraError {
    return new SierraError(
      `INVALIDARG the key ${this.stream} names a stream with other events: give each request its own stream`,
    );
  }
}
