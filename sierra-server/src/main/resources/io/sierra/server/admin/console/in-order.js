import {MIN_JUMP, pageOf, partitionPageOf} from './events.js';
import {ServerError} from './resp.js';
import {isListed} from './system-streams.js';

/** Events in memory at a time, of all sources together. */
const AT_A_TIME = 32_000;

/** The first pages are short, so that the first events are there at once. */
const FIRST = 160;

/** More streams than that are not read one by one: most events are of them then. */
const MOST_STREAMS = 200;

/**
 * Events in the order in which they happened, or the other way round, in parts. A partition has an
 * order, several have times: each event comes after those before it in either.
 *
 * @param scope a stream's id and partition key, or the beginning of ids; between which times, which
 *     names, and with which text
 * @param onRead told how many events were read, and the time up to which all of them are there
 */
export async function* inOrder(connection, {stream, key, prefix, system, newestFirst = false, ...filter}, onRead = () => {}) {
    const sources = stream ? [source('stream_version', (options) => pageOf(connection, stream, {...options, key}))]
        : await streamSources(connection, prefix)
            ?? Array.from({length: connection.partitionCount}, (_, partition) =>
                source('partition_sequence', (options) => partitionPageOf(connection, partition, options)));
    const most = Math.max(50, Math.floor(AT_A_TIME / sources.length));
    const options = {newestFirst, filter, count: Math.min(most, Math.max(5, Math.floor(FIRST / sources.length)))};
    const direction = newestFirst ? -1 : 1;
    const compare = (one, other) => one.time - other.time || direction
        * (one.event.partition_id - other.event.partition_id || one.event.partition_sequence - other.event.partition_sequence);
    const read = (due) => due.length === 0 ? null : Promise.all(due.map((one) => (filter.find ? searchPage : readPage)(one, options)));
    let reading = read(sources);
    while (reading !== null) {
        const lookedAt = await reading;
        options.count = Math.min(most, 2 * options.count);
        const open = sources.filter((one) => !one.isOver);
        // Whatever comes later is behind the last event of its source. One without any may have the next.
        const isUnknown = open.some((one) => one.last === null);
        const end = open.length === 0 || isUnknown ? null : open.map((one) => one.last).reduce((a, b) => compare(a, b) < 0 ? a : b);
        const ready = isUnknown ? [] : sources.flatMap((one) => {
            const stays = end === null ? -1 : one.events.findIndex((event) => compare(event, end) > 0);
            return one.events.splice(0, stays < 0 ? one.events.length : stays);
        });
        // Those that are soon used up too, so that they are read at the same time.
        reading = read(open.filter((one) => one.last === end || one.events.length < options.count / 4));
        reading?.catch(() => {
            // It is told when more is wanted.
        });
        await null; // lets the commands go: the server works while these events are sorted and used
        ready.sort(compare);
        onRead(lookedAt.reduce((sum, count) => sum + count), Math.abs(end?.time ?? Infinity));
        yield ready.map(({event}) => event)
            .filter(({stream_id: id}) => (!prefix || id.startsWith(prefix)) && isListed(id, {system, stream, prefix}));
    }
}

/**
 * Where events come from in their order, each with a time that never falls, also where that of the events does.
 *
 * @param position the field of its events that counts them
 */
function source(position, read) {
    return {position, read, next: null, events: [], last: null, ahead: null, isOver: false};
}

/** Those of the streams that begin so; null if there are many, all are wanted, or the list is not ready. */
async function streamSources(connection, prefix) {
    if (!prefix) {
        return null;
    }
    try {
        const {streams, has_more: hasMore} = await connection.call('ESTREAMS', 'PREFIX', prefix, 'COUNT', MOST_STREAMS);
        return hasMore ? null : streams.map(({stream_id: id, partition_key: key}) =>
            source('stream_version', (options) => pageOf(connection, id, {...options, key})));
    } catch (problem) {
        if (problem instanceof ServerError) {
            return null;
        }
        throw problem;
    }
}

/** Reads the next page of a source; the number of its events. */
async function readPage(one, {newestFirst, count, filter}) {
    const page = await one.read({newestFirst, count, filter, from: one.next});
    one.next = page.next;
    one.isOver = page.next === null;
    for (const event of page.events) {
        one.events.push(reach(one, event, newestFirst));
    }
    return page.events.length;
}

/**
 * The same for events with a text; the number of those that were searched, if more are to come. A
 * page may have none, so the event after it tells which time the source has come to: what the others
 * have found need not wait until all of this one is searched.
 */
async function searchPage(one, options) {
    const [first] = await Promise.all([one.ahead ?? nextEventOf(one, options), readPage(one, options)]);
    one.ahead = one.isOver ? null : await nextEventOf(one, options);
    if (!one.ahead || !first) {
        return 0;
    }
    reach(one, one.ahead, options.newestFirst);
    const distance = Math.abs(one.ahead[one.position] - first[one.position]);
    return distance < MIN_JUMP ? distance : 0;
}

async function nextEventOf(one, {newestFirst, filter}) {
    const page = await one.read({newestFirst, count: 1, filter: {...filter, find: null, preview: 0}, from: one.next});
    return page.events[0];
}

function reach(one, event, newestFirst) {
    one.last = {time: Math.max(one.last?.time ?? -Infinity, newestFirst ? -event.timestamp : Number(event.timestamp)), event};
    return one.last;
}
