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
async function scan(session, command, newestFirst, {since = null, until = null, names = [], find = null, preview = null} = {}) {
    const page = await session.call(...command, ...newestFirst ? ['REV'] : [],
        ...since === null ? [] : ['FROMTIME', timeArgument(since)], ...until === null ? [] : ['TOTIME', timeArgument(until + 1)],
        ...names.length > 0 ? ['NAMES', names.length, ...names] : [],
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

/** Whether the server's CONTAINS finds a text in the event; subscriptions have no such filter. */
export function contains(event, find) {
    const wanted = caseless(find);
    return [event.event_name, event.erased ?? '', event.stream_id, event.event_id, event.payload, event.metadata]
        .some((part) => caseless(text(part)).includes(wanted));
}

/** The lower case of İ would be two characters. */
function caseless(letters) {
    return letters.replaceAll('İ', 'i').toLowerCase().toUpperCase();
}

/** Events that were appended together are next to each other, and seldom more. */
const NEAR = 64;

/** The events that were appended together with this one, in their order. */
export async function transactionOf(session, event) {
    const first = Math.max(0, event.partition_sequence - NEAR);
    const page = await scan(session,
        ['EPSCAN', event.partition_id, first, event.partition_sequence + NEAR, 'COUNT', 2 * NEAR + 1], false, {preview: 0});
    return page.events.filter((other) => other.transaction_id === event.transaction_id);
}

export async function eventById(session, id) {
    const map = await session.call('EGET', id);
    return map && eventOf(map);
}
