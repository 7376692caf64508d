import {allOf} from './errors.js';
import {pageOf} from './events.js';
import {Repetition} from './repetition.js';
import {text} from './resp.js';
import {Subscription} from './subscription.js';
import {clock} from './text.js';
import {DRAW_MILLIS, HEARTBEAT_MILLIS} from './timeouts.js';
import {concerns, TOMBSTONE_STREAM, Tombstones} from './tombstones.js';

/** Bounds the memory of a page that stays open. */
const MAX_TOMBSTONES = 200_000;

/**
 * Follows erasures, trims and expirations, so that a view can remove what it has read earlier.
 *
 * Events: `deletion` after tombstones have arrived, and `gap` when {@link gap} changes.
 */
export class Deletions extends EventTarget {
    #stream;
    #tombstones = new Tombstones();
    #connection = null;
    #subscription = null;
    #timer = null;
    #received = 0;
    #hasFailed = false;
    #isClosed = false;
    #watch;

    /**
     * Read events only after this, or a deletion in between would be missed. Never fails.
     *
     * @type {Promise<void>}
     */
    ready;

    /**
     * Null as long as all deletions arrive.
     *
     * @type {import('./gap-notice.js').Gap | null}
     */
    gap = null;

    /**
     * @param {import('./session.js').Session} session
     * @param {{stream?: string, key?: string | null}} target one stream, or by default all
     */
    constructor(session, {stream, key} = {}) {
        super();
        this.#stream = stream;
        this.#watch = new Repetition(() => this.#checkSilence(session), HEARTBEAT_MILLIS);
        this.ready = this.#subscribe(session, key || '*').catch((problem) => this.#fail(problem));
    }

    /**
     * @param {object[]} events
     * @returns {object[]} the events as the server would return them now
     */
    apply(events) {
        return this.#tombstones.apply(events);
    }

    /**
     * @param {{stream_id: string, partition_key: string, stream_version: number}} event
     * @returns {boolean} true if the server has removed the reason for which a group rejected the event
     */
    removesReasonOf(event) {
        return this.#tombstones.removesReasonOf(event);
    }

    close() {
        this.#isClosed = true;
        clearTimeout(this.#timer);
        this.#watch.stop();
        this.#connection?.close();
    }

    async #subscribe(session, partitions) {
        this.#connection = await session.another();
        if (this.#isClosed) {
            this.#connection.close();
            return;
        }
        this.#subscription = new Subscription(this.#connection, () => {
            this.#timer ??= setTimeout(() => this.#take(), DRAW_MILLIS);
        }, (problem) => this.#fail(problem));
        await allOf([
            this.#subscription.start(partitions, {prefix: TOMBSTONE_STREAM}),
            // A subscription silently skips a stream that the user may not read, whereas a scan fails.
            pageOf(this.#connection, TOMBSTONE_STREAM, {count: 1, key: partitions === '*' ? null : partitions}),
        ]);
        if (!this.#isClosed && !this.#hasFailed) {
            this.#watch.start();
        }
    }

    /** A node that cannot reach the others still answers, so the session reports no outage. */
    #checkSilence(session) {
        const isSilent = this.#subscription.isSilent && !session.outage;
        if (isSilent !== (this.gap !== null)) {
            this.#setGap(isSilent ? new Error('The server has stopped reporting changes. This node may be unable to reach the other nodes.') : null);
        }
    }

    #take() {
        this.#timer = null;
        const tombstones = this.#subscription.take()
            .filter((event) => event.stream_id === TOMBSTONE_STREAM)
            .map(({payload, event_name, partition_id}) => ({...JSON.parse(text(payload)), event_name, partition_id}))
            .filter((tombstone) => this.#stream === undefined || concerns(tombstone, this.#stream));
        tombstones.forEach((tombstone) => this.#tombstones.add(tombstone));
        if (tombstones.length > 0) {
            this.dispatchEvent(new Event('deletion'));
        }
        this.#received += tombstones.length;
        if (this.#received > MAX_TOMBSTONES) {
            this.#fail(new Error('Too many deletions have arrived since the page was loaded.'));
        }
    }

    #fail(problem) {
        if (!this.#isClosed && !this.#hasFailed) {
            this.#hasFailed = true;
            this.#watch.stop();
            this.#connection?.close();
            this.#setGap(problem);
        }
    }

    /** @param {Error | null} problem */
    #setGap(problem) {
        const since = this.#subscription?.lastPushTime ?? Date.now();
        this.gap = problem && {effect: `Events that were erased or deleted after ${clock(since)} may still be shown.`, problem};
        this.dispatchEvent(new Event('gap'));
    }
}
