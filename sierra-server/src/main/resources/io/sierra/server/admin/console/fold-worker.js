'use strict';
// Runs what users write, by itself: its policy lets it reach neither the server nor any other.

/** Lines that the function has around it. */
const LINES_BEFORE = 2;

/** Matches every number that a Number may not represent exactly. */
const LONG_NUMBER = /[\d.]{16}|\d[eE][+-]?\d{3}/;

/** What JSON begins with, or is. To try other texts takes far longer than to fold them. */
const MAY_BE_JSON = /^\s*(?:[[{"]|(?:-?\d[\d.eE+-]*|true|false|null)\s*$)/;

/** All events, as fold.js packs them. */
const batches = [];
let source = '';
let fold = null;

/** After the first events, so many of them. */
let state;
let position = 0;

/** The batch of the next event, and where that begins in its numbers and in its text. */
let next = {batch: 0, number: 0, letter: 0};

/** Of the event that the function has got last, which may change the event itself. */
let last = null;

/** How many payloads of the applied events are not JSON or not UTF-8, and how many of their numbers were rounded. */
let inexact = {textPayloads: 0, garbledPayloads: 0, roundedNumbers: 0};

self.onmessage = ({data}) => {
    try {
        if ('source' in data) {
            source = data.source;
            fold = compile(source);
        } else if ('batch' in data) {
            batches.push(data.batch);
            advanceTo(Infinity);
            postMessage({read: position});
        } else {
            advanceTo(data.at);
            postMessage({state, at: position, time: last?.timestamp, inexact});
        }
    } catch (problem) {
        postMessage({problem: {message: String(problem), line: lineOf(problem), event: failedAt()}});
    }
};

/** An expression, or a declaration of a function `project` as in sierradb-inspector. */
function compile(source) {
    const text = source.trim().replace(/;$/, '');
    let made;
    try {
        made = new Function(`return (${text}\n)`)();
    } catch (problem) {
        if (!/\bproject\b/.test(text)) {
            throw problem;
        }
        made = new Function(`${text}\nreturn project`)();
    }
    if (typeof made !== 'function') {
        throw new TypeError('the code must be a function (state, event) => state');
    }
    return made;
}

function advanceTo(end) {
    if (end < position) {
        fold = compile(source); // the code may keep data outside its state
        state = undefined;
        position = 0;
        next = {batch: 0, number: 0, letter: 0};
        last = null;
        inexact = {textPayloads: 0, garbledPayloads: 0, roundedNumbers: 0};
    }
    while (position < end && next.batch < batches.length) {
        if (next.number === batches[next.batch].numbers.length) {
            next = {batch: next.batch + 1, number: 0, letter: 0};
            continue;
        }
        const event = takeEvent(batches[next.batch]);
        const {stream_id, stream_version, partition_key, timestamp} = event;
        last = {stream_id, stream_version, partition_key, timestamp, isFolded: false};
        state = fold(state, event);
        last.isFolded = true;
        position++;
    }
}

function takeEvent({numbers, text}) {
    const at = next.number;
    next.number += 4;
    const takeText = () => text.slice(next.letter, next.letter += numbers[next.number++]);
    return {
        event_id: takeText(), partition_key: takeText(), partition_id: numbers[at], transaction_id: takeText(),
        partition_sequence: numbers[at + 1], stream_version: numbers[at + 2], timestamp: numbers[at + 3],
        stream_id: takeText(), event_name: takeText(), metadata: read(takeText()), payload: readPayload(takeText()),
    };
}

/** The event that the function was at. */
function failedAt() {
    return last?.isFolded === false ? last : undefined;
}

function readPayload(text) {
    const value = read(text);
    if (value === text && text !== '') {
        inexact.textPayloads++;
    } else if (text.includes('\ufffd')) {
        inexact.garbledPayloads++;
    }
    return value;
}

/** JSON if it is that, with exact numbers; else text. */
function read(text) {
    if (!MAY_BE_JSON.test(text)) {
        return text;
    }
    try {
        return LONG_NUMBER.test(text) ? JSON.parse(text, exact) : JSON.parse(text);
    } catch {
        return text;
    }
}

function exact(_, value, context) {
    if (typeof value !== 'number') {
        return value;
    }
    if (!Number.isSafeInteger(value) && /^-?\d+$/.test(context.source)) {
        return BigInt(context.source);
    }
    if (significantDigits(context.source) !== significantDigits(String(value))) {
        inexact.roundedNumbers++;
    }
    return value;
}

function significantDigits(number) {
    return number.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '');
}

function lineOf(problem) {
    const line = /<anonymous>:(\d+):\d+/.exec(problem?.stack)?.[1];
    return line ? Number(line) - LINES_BEFORE : null;
}
