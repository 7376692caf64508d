import {asErased, isErased, streamKey} from './events.js';

export const TOMBSTONE_STREAM = '$erased';

/** @typedef {Record<string, any>} Tombstone the payload of a tombstone, with its `event_name` and `partition_id` */

/** Applies tombstones to events that were read earlier, by the rules in docs/reference/file-format.md. */
export class Tombstones {
    /** @type {Map<string, Tombstone[]>} by stream */
    #erasures = new Map();

    /** @type {Map<string, number>} by stream, the last version that was trimmed */
    #lastTrimmed = new Map();

    /** @type {Map<string, number>} by snapshot stream, the sequence below which its events were deleted */
    #snapshotsEnd = new Map();

    /** @type {Map<number, Tombstone[]>} by partition */
    #expirations = new Map();

    /** @param {Tombstone} tombstone */
    add(tombstone) {
        const {stream, partition_key: key} = tombstone;
        const id = streamKey(stream, key);
        if (tombstone.event_name === 'StreamErased') {
            addTo(this.#erasures, id, tombstone);
        } else if (tombstone.event_name === 'PrefixExpired') {
            addTo(this.#expirations, tombstone.partition_id, tombstone);
        } else {
            raise(this.#lastTrimmed, id, tombstone.last_version);
            if (tombstone.snapshots_end !== undefined) {
                raise(this.#snapshotsEnd, streamKey(`${stream}~`, key), tombstone.snapshots_end);
            }
        }
    }

    /**
     * @param {object[]} events
     * @returns {object[]} the events that remain, without the content of those that were erased
     */
    apply(events) {
        return events.filter((event) => !this.#hasExpired(event))
            .map((event) => !isErased(event) && this.#wasErased(event) ? asErased(event) : event);
    }

    /**
     * @param {{stream_id: string, partition_key: string, stream_version: number}} event
     * @returns {boolean} true if the server has removed the reason for which a group rejected the event
     */
    removesReasonOf(event) {
        return this.#erasures.has(streamKey(event.stream_id, event.partition_key)) || this.#hasExpired(event);
    }

    #hasExpired(event) {
        const id = streamKey(event.stream_id, event.partition_key);
        return event.stream_version <= (this.#lastTrimmed.get(id) ?? -1)
            || event.partition_sequence < (this.#snapshotsEnd.get(id) ?? 0)
            || (this.#expirations.get(event.partition_id) ?? [])
                .some((tombstone) => coversSequence(tombstone, event) && concerns(tombstone, event.stream_id));
    }

    #wasErased(event) {
        return (this.#erasures.get(streamKey(event.stream_id, event.partition_key)) ?? []).some((tombstone) =>
            coversSequence(tombstone, event)
            && tombstone.first_version <= event.stream_version && event.stream_version <= tombstone.last_version);
    }
}

/**
 * @param {Tombstone} tombstone
 * @param {string} id
 * @returns {boolean} true if the tombstone can delete events of a stream with this id
 */
export function concerns({stream, snapshots_end: snapshotsEnd, prefix, except = []}, id) {
    if (prefix === undefined) {
        return id === stream || (id === `${stream}~` && snapshotsEnd !== undefined);
    }
    return id.startsWith(prefix) && (!id.startsWith('$') || prefix.startsWith('$deadline-'))
        && !except.some((pattern) => pattern.endsWith('*') ? id.startsWith(pattern.slice(0, -1)) : id === pattern);
}

function coversSequence({first_sequence: first, last_sequence: last}, {partition_sequence: sequence}) {
    return first <= sequence && sequence <= last;
}

function addTo(lists, key, value) {
    if (!lists.has(key)) {
        lists.set(key, []);
    }
    lists.get(key).push(value);
}

function raise(numbers, key, number) {
    numbers.set(key, Math.max(number, numbers.get(key) ?? number));
}
