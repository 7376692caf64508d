/** The protocol of SierraDB's clients, RESP3: what docs/reference/protocol.md calls a bulk string is bytes. */

import {readEvent} from './event-reader.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** One letter for each byte. */
const letters = new TextDecoder('latin1');
const NOTHING = new Uint8Array(0);

/** An error of the server. Its first word is the code. */
export class ServerError extends Error {
    constructor(text) {
        super(text);
        this.code = text.split(' ', 1)[0];
    }
}

export function text(value) {
    return value instanceof Uint8Array ? decoder.decode(value) : String(value);
}

/** A command; each word is text, a number or bytes. */
export function encode(words) {
    const parts = [encoder.encode(`*${words.length}\r\n`)];
    for (const word of words) {
        const bytes = word instanceof Uint8Array ? word : encoder.encode(String(word));
        parts.push(encoder.encode(`$${bytes.length}\r\n`), bytes, encoder.encode('\r\n'));
    }
    return joined(parts);
}

export function joined(parts) {
    const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
    let end = 0;
    for (const part of parts) {
        whole.set(part, end);
        end += part.length;
    }
    return whole;
}

const BEYOND_ASCII = /[^\0-\x7f]/;

/** Makes values of bytes, however these are cut. */
export class Reader {
    #inText;
    #bytes = NOTHING;

    /** The same as letters: to look for lines in text is faster by far. */
    #text = '';
    #at = 0;
    #waiting = [];
    #waitingLength = 0;
    #neededLength = 0;
    #open = [];

    /** @param inText whether bulk strings are wanted as text, which is much faster for many events */
    constructor({inText = false} = {}) {
        this.#inText = inText;
    }

    /**
     * Takes more bytes in.
     *
     * @param onValue told of each complete value, and whether it is a push
     */
    feed(more, onValue) {
        this.#waiting.push(more);
        this.#waitingLength += more.length;
        // A long value comes in many pieces, which are put together once.
        if (this.#bytes.length - this.#at + this.#waitingLength < this.#neededLength) {
            return;
        }
        this.#bytes = joined([this.#bytes.subarray(this.#at), ...this.#waiting]);
        this.#text = letters.decode(this.#bytes);
        this.#at = 0;
        this.#waiting = [];
        this.#waitingLength = 0;
        this.#neededLength = 0;
        while (this.#take(onValue)) {
            // The next one.
        }
    }

    /** Reads one line with what belongs to it; false if it is not there yet. */
    #take(onValue) {
        const read = this.#inText && readEvent(this.#text, this.#at, this.#textBetween);
        if (read) {
            this.#at = read.end;
            this.#close(read.event, onValue);
            return true;
        }
        const end = this.#text.indexOf('\r', this.#at);
        if (end < 0 || end + 1 >= this.#text.length) {
            return false;
        }
        const kind = this.#text[this.#at];
        const line = this.#textBetween(this.#at + 1, end);
        const next = end + 2;
        if (kind === '$' || kind === '=' || kind === '!') {
            const length = Number(line);
            if (this.#bytes.length < next + length + 2) {
                this.#neededLength = next - this.#at + length + 2;
                return false;
            }
            this.#at = next + Math.max(0, length) + (length < 0 ? 0 : 2);
            this.#close(this.#blob(kind, length, next), onValue);
            return true;
        }
        this.#at = next;
        if ('*~>%'.includes(kind)) {
            const length = Number(line) * (kind === '%' ? 2 : 1);
            if (length > 0) {
                this.#open.push({kind, length, values: []});
            } else {
                this.#close(length < 0 ? null : collected(kind, []), onValue);
            }
        } else {
            this.#close(simple(kind, line), onValue);
        }
        return true;
    }

    #blob(kind, length, start) {
        if (length < 0) {
            return null;
        }
        const end = start + length;
        switch (kind) {
            case '!': return new ServerError(this.#textBetween(start, end));
            case '=': return this.#textBetween(start + 4, end); // after "txt:"
            default: return this.#inText ? this.#textBetween(start, end) : this.#bytes.subarray(start, end);
        }
    }

    #textBetween = (start, end) => {
        const letters = this.#text.slice(start, end);
        return BEYOND_ASCII.test(letters) ? decoder.decode(this.#bytes.subarray(start, end)) : letters;
    };

    /** A value is complete, and perhaps what it is in. */
    #close(value, onValue) {
        let complete = value;
        while (this.#open.length > 0) {
            const around = this.#open.at(-1);
            around.values.push(complete);
            if (around.values.length < around.length) {
                return;
            }
            this.#open.pop();
            complete = collected(around.kind, around.values);
            if (around.kind === '>') {
                onValue(complete, true);
                return;
            }
        }
        onValue(complete, false);
    }
}

function simple(kind, line) {
    switch (kind) {
        case '-': return new ServerError(line);
        case ':': case '(': return exact(line);
        case ',': return Number(line);
        case '#': return line === 't';
        case '_': return null;
        case '+': return line;
        default: throw new Error(`Invalid RESP3 reply: ${kind}${line}`);
    }
}

/** A number, as a BigInt if a Number would not be exact. */
function exact(digits) {
    const number = Number(digits);
    return Number.isSafeInteger(number) ? number : BigInt(digits);
}

/** Keys may be what users call their events, even what sets the prototype of an object. */
function collected(kind, values) {
    if (kind !== '%') {
        return values;
    }
    const map = {};
    for (let i = 0; i < values.length; i += 2) {
        const key = text(values[i]);
        if (key === '__proto__') {
            Object.defineProperty(map, key, {value: values[i + 1], enumerable: true});
        } else {
            map[key] = values[i + 1];
        }
    }
    return map;
}
