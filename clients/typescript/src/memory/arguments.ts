import { SierraError } from "../errors.js";
import { formatUuid } from "../partition-key.js";
import type { Command } from "../protocol.js";

const MAX_ARGUMENT_BYTES = 32 * 2 ** 20;
const MAX_REQUEST_BYTES = 128 * 2 ** 20;
const MAX_REQUEST_ARGUMENTS = 2 ** 20;
const MAX_NAME_BYTES = 255;
const MAX_NUMBER = 2n ** 64n - 1n;
const HYPHENATED = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";
const UUID = new RegExp(`^([0-9a-f]{32}|(urn:uuid:)?${HYPHENATED}|\\{${HYPHENATED}\\})$`);
const JSON_NAME = /^\s*(\{\s*(["']|\}$)|\[\s*([{["']|\]$|\d.*\]$)|".*"$)|^\{.*:.*\}$/s;
const OPTION_NAME =
  /^(EXPECTED_VERSION|EVENT_ID|PARTITION_KEY|IF_EXISTS)($|[= ])|^(PAYLOAD|METADATA|TIMESTAMP)=/;

export function invalidArgument(message: string): SierraError {
  return new SierraError(`INVALIDARG ${message}`);
}

/** Applies a server's default limits to a command, or to the commands of a transaction. */
export function checkSize(commands: readonly Command[]): void {
  const sizes = commands.flat().map((word) => Buffer.byteLength(word));
  const oversized = sizes.find((size) => size > MAX_ARGUMENT_BYTES);
  if (oversized) {
    throw new SierraError(
      `ERR argument of ${oversized} bytes is larger than the limit of ${MAX_ARGUMENT_BYTES}`,
    );
  }
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  if (bytes > MAX_REQUEST_BYTES || sizes.length > MAX_REQUEST_ARGUMENTS) {
    throw new SierraError(
      `ERR transaction is larger than the limit of ${MAX_REQUEST_BYTES} bytes or ${MAX_REQUEST_ARGUMENTS} arguments`,
    );
  }
}

/** Returns the values of keywords that each take one value. */
export function parseOptions(words: Command): Record<string, string | Buffer | undefined> {
  const options: Record<string, string | Buffer> = {};
  for (let i = 0; i < words.length; i += 2) options[String(words[i])] = words[i + 1];
  return options;
}

export function parseStreamId(word: string | Buffer): string {
  const bytes = Buffer.from(word);
  if (bytes.length === 0 || bytes.length > MAX_NAME_BYTES) {
    throw invalidArgument(
      `stream id must be between 1 and 255 bytes in length, but got ${bytes.length} for '${word}'`,
    );
  }
  if (bytes.includes(0)) throw invalidArgument("stream id cannot contain null bytes");
  return bytes.toString();
}

export function parseEventName(word: string | Buffer): Buffer {
  const bytes = Buffer.from(word);
  if (bytes.length > MAX_NAME_BYTES) {
    throw invalidArgument(
      `event name must be at most 255 bytes in length, but got ${bytes.length}`,
    );
  }
  const name = bytes.toString();
  if (JSON_NAME.test(name) || OPTION_NAME.test(name)) {
    throw invalidArgument(
      `the event name is missing, because '${name}' looks like a JSON payload or an option`,
    );
  }
  return bytes;
}

export function parseEventId(word: unknown): string {
  const text = String(word).trim().toLowerCase();
  if (!UUID.test(text)) {
    throw invalidArgument(`unexpected string: expected UUID after EVENT_ID, but got '${word}'`);
  }
  return formatUuid(text.replace(/urn:uuid:|[{}-]/g, ""));
}

export function parseVersion(word: unknown): number {
  const text = String(word);
  if (!/^\d+$/.test(text) || BigInt(text) > MAX_NUMBER) {
    throw invalidArgument(`unexpected string: expected a version, but got '${text}'`);
  }
  return Number(text);
}
