/** What is in a payload or in metadata: JSON, text or bytes. */

const strict = new TextDecoder('utf-8', {fatal: true});
const BRACE = 123;

/** Longer ones are not read for a preview. */
const MOST_READ = 16 << 10;

/** A preview shows so many fields of an object, or bytes of binary data. */
const MOST_FIELDS = 12;
const MOST_HEX = 32;

/** Other characters of this kind are not in texts. */
const UNPRINTABLE = /[\u0000-\u0008\u000b\u000c\u000e-\u001f]/;

/** Letters and marks that turn the direction of what stands beside them. */
const TURNING = /[\u0590-\u08ff\u202a-\u202e\u2066-\u2069]/;

/** A number that no Number is: as it was written. */
export class ExactNumber {
    constructor(source) {
        this.source = source;
    }

    toString() {
        return this.source;
    }

    /** Browsers that tell how a number was written can write it so as well. */
    toJSON() {
        return JSON.rawJSON(this.source);
    }
}

export function textOf(bytes) {
    try {
        const text = strict.decode(bytes);
        return UNPRINTABLE.test(text) ? null : text;
    } catch {
        return null;
    }
}

/** Reads JSON without changing a number. */
export function parse(text) {
    return JSON.parse(text, (_, value, context) =>
        typeof value === 'number' && context?.source && String(value) !== context.source
            ? new ExactNumber(context.source) : value);
}

/** What kind it is, with {@code text} and {@code value} where there are any. */
export function contentOf(bytes) {
    if (bytes.length === 0) {
        return {kind: 'empty'};
    }
    const text = textOf(bytes);
    if (text === null) {
        return {kind: 'bytes'};
    }
    try {
        return {kind: 'json', text, value: parse(text)};
    } catch {
        return {kind: 'text', text};
    }
}

/** The beginning in one line; of an object what it says, with names only for what has none of its own. */
export function preview(bytes, length = 200) {
    const {value} = bytes.length < MOST_READ && bytes[0] === BRACE ? contentOf(bytes) : {};
    const entries = Object.entries(value ?? {});
    if (entries.length > 0) {
        const parts = entries.slice(0, MOST_FIELDS).map(([key, part]) => alone(typeof part === 'string' ? short(part) : `${key}: ${short(part)}`));
        return [...parts, ...entries.length > MOST_FIELDS ? ['…'] : []].join(' · ');
    }
    const start = bytes.subarray(0, length);
    // A character may be cut at the end.
    const text = new TextDecoder().decode(start, {stream: true});
    return UNPRINTABLE.test(text) || text.includes('\ufffd') ? marked(hex(start.subarray(0, MOST_HEX)), bytes.length > MOST_HEX)
        : marked(text.replace(/\s+/g, ' '), bytes.length > length);
}

function marked(text, isShortened) {
    return isShortened ? `${text}…` : text;
}

/** The text, isolated from the rest of its line if that would be turned. */
function alone(text) {
    return TURNING.test(text) ? `\u2068${text}\u2069` : text;
}

/** Ids are long, and their beginnings tell them apart. */
function short(value) {
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    const length = typeof value === 'string' && /^[0-9a-f-]{20,}$/i.test(text) ? 8 : 120;
    return marked(text.slice(0, length), text.length > length);
}

export function hex(bytes) {
    return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ');
}

/** As `hexdump -C` shows it. */
export function hexDump(bytes) {
    const lines = [];
    for (let at = 0; at < bytes.length; at += 16) {
        const row = bytes.subarray(at, at + 16);
        const letters = Array.from(row, (byte) => byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.').join('');
        lines.push(`${at.toString(16).padStart(8, '0')}  ${hex(row).padEnd(47)}  ${letters}`);
    }
    return lines.join('\n');
}
