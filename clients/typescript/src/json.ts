import { randomUUID } from "node:crypto";
import { types } from "node:util";

/** Parses the text of a payload or of metadata. */
export type Parser = (json: string) => unknown;

/** The type of a value after it was stored as JSON and read again. */
export type Stored<T> = T extends { toJSON(): infer Json }
  ? Json
  : T extends bigint
    ? number | bigint
    : T extends object
      ? { [Key in keyof T]: Stored<T[Key]> }
      : T;

// JSON.parse rounds large integers and JSON.stringify rejects them, so they pass through both
// functions as strings with this prefix.
const MARK = randomUUID();
const MARKED_INTEGER = new RegExp(`"${MARK}(-?\\d+)"`, "g");
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const MANY_DIGITS = /\d{16}/;
/** The use of a private field, also as TypeScript and esbuild compile it for older targets. */
const PRIVATE_FIELD = /\bthis\.#[\w$]+(?![\w$(])|__classPrivateFieldSet|__privateSet/;

/** Marks an object whose properties are stored, although it has a `toJSON` for display. */
export const STORE_PROPERTIES = Symbol("store properties");

/** Like JSON.stringify, but writes a bigint as an integer, and refuses to lose a value. */
export function stringify(value: unknown): string {
  const json = JSON.stringify(value, replace) as string | undefined;
  if (json === undefined) throw new TypeError(`JSON cannot represent this ${typeof value}`);
  return json.includes(MARK) ? json.replace(MARKED_INTEGER, "$1") : json;
}

function replace(this: Record<string, unknown>, key: string, value: unknown): unknown {
  if (typeof value === "bigint") return `${MARK}${value}`;
  if (isRoundedInteger(value)) return `${MARK}${BigInt(value)}`;
  if (typeof value === "object" && STORE_PROPERTIES in Object(this[key])) {
    return { ...(this[key] as object) };
  }
  const loss = describeLoss(this, key, value);
  if (loss === undefined) return value;
  const place = key === "" ? "" : ` at "${key}"`;
  throw new TypeError(`JSON cannot represent ${loss}${place}: convert or omit the value`);
}

function describeLoss(
  parent: Record<string, unknown>,
  key: string,
  value: unknown,
): string | undefined {
  switch (typeof value) {
    case "number":
      return Number.isFinite(value) ? undefined : String(value);
    case "symbol":
      return "a symbol";
    case "undefined":
    case "function":
      // An object omits such a property, but an array would contain null.
      return Array.isArray(parent) ? `an element of type ${typeof value}` : undefined;
    case "object":
      if (value === null) return types.isDate(parent[key]) ? "an invalid Date" : undefined;
      if (hasOnlyPrivateFields(value)) return "an object whose fields are all private";
      return hasHiddenContents(value) ? Object.prototype.toString.call(value) : undefined;
    default:
      return undefined;
  }
}

/** JSON.stringify replaces the last digits of such a number by zeros. */
function isRoundedInteger(value: unknown): value is number {
  return typeof value === "number" && Math.abs(value) > 2 ** 53 && Math.abs(value) < 1e21;
}

/** Recognizes the built-in objects that JSON.stringify writes as `{}`, such as a Map. */
function hasHiddenContents(value: object): boolean {
  if (Array.isArray(value) || ArrayBuffer.isView(value)) return types.isDataView(value);
  if (Object.prototype.toString.call(value) === "[object Object]") return false;
  return Object.keys(value).length === 0 && !types.isBoxedPrimitive(value);
}

function hasOnlyPrivateFields(value: object): boolean {
  return isClassInstance(value) && Object.keys(value).length === 0 && hasPrivateFields(value);
}

function isClassInstance(value: object): boolean {
  return value.constructor !== Object && !Array.isArray(value);
}

/** Only the source of a class reveals its private fields. */
export function hasPrivateFields(value: object): boolean {
  if (!isClassInstance(value)) return false;
  let type: unknown = value.constructor;
  for (; typeof type === "function"; type = Object.getPrototypeOf(type)) {
    if (PRIVATE_FIELD.test(Function.prototype.toString.call(type))) return true;
  }
  return false;
}

/** Like JSON.parse, but converts each integer beyond 2^53 from its digits, by default to a bigint. */
export function parse(json: string, convert: (digits: string) => unknown = BigInt): unknown {
  if (!MANY_DIGITS.test(json)) return JSON.parse(json);
  const marked = json.replace(STRING_OR_NUMBER, (token) =>
    isLargeInteger(token) ? `"${MARK}${token}"` : token,
  );
  return JSON.parse(marked, (_, value: unknown) =>
    typeof value === "string" && value.startsWith(MARK) ? convert(value.slice(MARK.length)) : value,
  );
}

/** Returns the properties of a JSON object, and no properties for any other bytes. */
export function parseObject(bytes: Buffer | null): Record<string, unknown> {
  if (!bytes?.length) return {}; // an exception is slow
  try {
    const value: unknown = JSON.parse(String(bytes));
    return typeof value === "object" ? { ...value } : {};
  } catch {
    return {};
  }
}

function isLargeInteger(token: string): boolean {
  return /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
}
