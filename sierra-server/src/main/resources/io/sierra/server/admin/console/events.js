import {text} from './resp.js';
import {redactPasswords} from './system-streams.js';

/** A restore skips at least this many sequences in each partition. */
export const MIN_JUMP = 1e12;

/** An event of a reply or a push, with the names that docs/reference/protocol.md has. */
export function eventOf(map) {
    map.stream_id = text(map.stream_id);
    map.event_name = text(map.event_name);
    if (map.erased !== undefined) {
        map.erased = text(map.erased);
    }
    redactPasswords(map);
    return map;
}

/** Whether payload and metadata are erased. */
export function isErased(event) {
    return event.event_name === '$erased';
}

/** The event as the server returns it after an erasure. */
export function asErased(event) {
    return {...event, event_name: '$erased', erased: event.event_name, payload: new Uint8Array(0), metadata: new Uint8Array(0)};
}

/**
 * Identifies a stream. Streams with different partition keys can have the same id.
 *
 * @param {string} id
 * @param {string} partitionKey
 * @returns {string}
 */
export function streamKey(id, partitionKey) {
    return `${partitionKey} ${id}`;
}

/** Identifies an event. Event ids are unique only within a partition. */
export function positionOf(event) {
    return `${event.partition_id}:${event.partition_sequence}`;
}

/** The name for people, which an erased event had before. */
export function titleOf(event) {
    return (event.erased ?? event.event_name) || '(no name)';
}

/** As much of a payload as a list shows. */
export const BEGINNING_BYTES = 4 << 10;

/** The event for a list, which is not to keep the whole reply that it came in. */
export function beginningOf(event) {
    return {...event, payload: event.payload.slice(0, BEGINNING_BYTES), metadata: null};
}

/** The server would take the milliseconds of a time in early 1970 for seconds. */
function timeArgument(millis) {
    return new Date(millis).toJSON() ?? millis;
}

/**
 * Reads a page; {@code next} is where to go on, null if there is no more.
 *
 * @param filter between which times, both included; which names, all if there are none; with which
 *     text; and how much of long payloads and metadata, if not all
 */
async function scan(session, command, newestFirst, {since = null, until = null, names = [], streamPrefix = null, find = null, preview = null} = {}) {
    const page = await session.call(...command, ...newestFirst ? ['REV'] : [],
        ...since === null ? [] : ['FROMTIME', timeArgument(since)], ...until === null ? [] : ['TOTIME', timeArgument(until + 1)],
        ...names.length > 0 ? ['NAMES', names.length, ...names] : [],
        ...streamPrefix ? ['STREAMPREFIX', streamPrefix] : [],
        ...find ? ['CONTAINS', find] : [],
        ...preview === null ? [] : ['PREVIEW', preview]);
    const events = page.events.map(eventOf);
    const last = events.at(-1);
    const position = last && (command[0] === 'ESCAN' ? last.stream_version : last.partition_sequence);
    const next = page.next !== undefined ? page.next
        : page.has_more && last ? position + (newestFirst ? -1 : 1) : null;
    return {events, next};
}

/**
 * Some events of a stream, the newest or the oldest first.
 *
 * @param from the first version to look at, in that direction
 * @param to the last one
 * @param filter as of {@link scan}
 */
export function pageOf(session, stream, {newestFirst = false, from = null, to = null, count = 500, key = null, filter}) {
    const range = newestFirst ? [from ?? '+', to ?? '-'] : [from ?? '-', to ?? '+'];
    return scan(session, ['ESCAN', stream, ...range, ...key ? ['PARTITION_KEY', key] : [], 'COUNT', count],
        newestFirst, filter);
}

/** A page of the events of a partition, with the same options. */
export function partitionPageOf(session, partition, {newestFirst = false, from = null, count, filter}) {
    const range = newestFirst ? [from ?? '+', '-'] : [from ?? '-', '+'];
    // With a filter, a page may be empty, and so ends early among expired events.
    return scan(session, ['EPSCAN', partition, ...range, 'COUNT', count], newestFirst, {...filter, since: filter?.since ?? 0});
}

/**
 * Those of the events in which the server's CONTAINS finds a text; subscriptions have no such filter.
 *
 * @param events in the order of their partitions
 * @param scope the text, and the names and prefix that the events have, so that the server skips the events between them
 */
export async function withText(session, events, {find, names, prefix}) {
    const found = new Set();
    await Promise.all([...Map.groupBy(events, (event) => event.partition_id)].map(async ([partition, part]) => {
        let from = part[0].partition_sequence;
        while (from !== null) {
            const page = await scan(session, ['EPSCAN', partition, from, part.at(-1).partition_sequence, 'COUNT', 1000],
                false, {find, names, streamPrefix: prefix, preview: 0});
            page.events.forEach((event) => found.add(positionOf(event)));
            from = page.next;
        }
    }));
    return events.filter((event) => found.has(positionOf(event)));
}

/** Events that were appended together are next to each other, and seldom more. */
const NEAR = 64;

/** The events that were appended together with this one, in their order; of a large transaction only those near it. */
export async function transactionOf(session, event) {
    const first = Math.max(0, event.partition_sequence - NEAR);
    const page = await scan(session,
        ['EPSCAN', event.partition_id, first, event.partition_sequence + NEAR, 'COUNT', 2 * NEAR + 1], false, {preview: 0});
    const events = page.events.filter((other) => other.transaction_id === event.transaction_id);
    const mayHaveMore = page.next !== null || events.some((other) => Math.abs(other.partition_sequence - event.partition_sequence) === NEAR);
    return {events, mayHaveMore};
}

export async function eventById(session, id) {
    const map = await session.call('EGET', id);
    return map && eventOf(map);
}
