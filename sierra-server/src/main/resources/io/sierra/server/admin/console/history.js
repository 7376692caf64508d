import {isCorrelated, searchTextOf} from './correlation.js';
import {BEGINNING_BYTES, beginningOf, positionOf} from './events.js';
import {inOrder} from './in-order.js';

/** Stored events of all streams that fit, read as far as somebody looks. */
export class History {
    #parts;
    #isNew;
    #applyDeletions;
    #correlation;
    #isStopped = false;

    /** The positions of the events that were found. */
    #found = new Set();
    events = [];
    hasMore = true;

    /** Events that were looked at, and the time that this has come to. */
    read = 0;
    reached = null;

    /**
     * Reads nothing yet.
     *
     * @param scope of {@link inOrder}, and optionally a {@code correlation} id
     * @param isNew whether an event has come by itself meanwhile, and is not to be there twice
     * @param applyDeletions brings events up to date, since pages are read ahead
     */
    constructor(connection, {correlation, ...scope}, isNew, applyDeletions = (events) => events) {
        this.#isNew = isNew;
        this.#applyDeletions = applyDeletions;
        this.#correlation = correlation;
        // A correlation id can be anywhere in the metadata, so a preview is not enough.
        const filter = correlation ? {find: scope.find || searchTextOf(correlation)} : {preview: BEGINNING_BYTES};
        this.#parts = inOrder(connection, {...scope, ...filter}, (read, time) => {
            this.read += read;
            this.reached = Number.isFinite(time) ? time : this.reached;
        });
    }

    /** Whether the event was found here. */
    has(event) {
        return this.#found.has(positionOf(event));
    }

    /** Finds so many more, unless there are fewer or it is stopped. */
    async more(count, onProgress) {
        this.#isStopped = false;
        const end = this.events.length + count;
        while (this.hasMore && !this.#isStopped && this.events.length < end) {
            const {value, done} = await this.#parts.next();
            if (!this.hasMore) {
                return; // discarded meanwhile
            }
            this.hasMore = !done;
            for (const event of this.#applyDeletions(value ?? [])) {
                if (!this.#isNew(event) && (!this.#correlation || isCorrelated(event, this.#correlation))) {
                    this.events.push(beginningOf(event));
                    this.#found.add(positionOf(event));
                }
            }
            onProgress();
        }
    }

    /** Ends the search that is under way; {@link more} goes on with it. */
    stop() {
        this.#isStopped = true;
    }

    /** Drops the events, and reads no more. */
    discard() {
        this.events = [];
        this.hasMore = false;
    }
}
