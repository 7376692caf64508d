import {Arrivals} from './arrivals.js';
import {Deletions} from './deletions.js';
import {History} from './history.js';
import {Repetition} from './repetition.js';
import {clock} from './text.js';
import {DRAW_MILLIS} from './timeouts.js';

/** Stored events that are read at a time. */
const PAGE = 100;

/** New events that are kept. */
const MOST_NEW = 10_000;

/** @typedef {{added?: number, isChanged?: boolean}} Change the options of VirtualList.show */

/** The events of all streams that match a filter: stored and new events, with later deletions applied. */
export class EventList {
    #session;
    #scope;
    #onChange;
    #deletions;
    #connection = null;
    #arrivals = null;
    #repetition = new Repetition(() => this.#takeArrivals(), DRAW_MILLIS);
    #new = [];
    #gap = null;
    #isClosed = false;

    /** @type {History | null} null until the connection is open */
    history = null;

    /** The time up to which the list has all new events. */
    time = Date.now();

    isFollowing = false;
    isPaused = false;
    isReading = false;
    isStopped = false;
    hasFailed = false;

    /** True if older events were dropped to make room for new ones. */
    isTruncated = false;

    /**
     * Starts to read.
     *
     * @param {import('./session.js').Session} session
     * @param {object} scope that of a History
     * @param {(change: Change) => void} onChange called when the events or the state may have changed
     */
    constructor(session, scope, onChange) {
        this.#session = session;
        this.#scope = scope;
        this.#onChange = onChange;
        this.#deletions = new Deletions(session);
        this.#deletions.addEventListener('deletion', () => this.#applyDeletions());
        this.#deletions.addEventListener('gap', () => this.#tell());
        this.#open().catch((problem) => this.#fail(problem));
    }

    /** @returns {import('./gap-notice.js').Gap | null} */
    get gap() {
        return this.#gap ?? this.#deletions.gap;
    }

    /** @returns {boolean} true if the server is known to deliver new events */
    get isConnected() {
        return !this.#session.outage && !this.#arrivals.subscription.isSilent;
    }

    /** @returns {boolean} */
    get isBehind() {
        return this.#arrivals.subscription.isBehind;
    }

    /** @returns {number} if the oldest events are first, the new ones count only after all stored ones */
    get length() {
        const showsNew = this.#scope.newestFirst || !this.history?.hasMore;
        return (this.history?.events.length ?? 0) + (showsNew ? this.#new.length : 0);
    }

    /**
     * @param {number} index
     * @returns {object}
     */
    at(index) {
        const stored = this.history.events;
        return this.#scope.newestFirst ? this.#new.at(-1 - index) ?? stored[index - this.#new.length]
            : stored[index] ?? this.#new[index - stored.length];
    }

    /**
     * Reads further stored events.
     *
     * @returns {Promise<void>}
     */
    async more() {
        if (!this.history?.hasMore || this.isReading || this.isStopped || this.#isClosed) {
            return;
        }
        this.isReading = true;
        try {
            await this.history.more(PAGE, () => this.#tell());
        } catch (problem) {
            this.#fail(problem);
        }
        this.isReading = false;
        this.#tell();
    }

    /** Stops or continues the search of the stored events. */
    toggleSearch() {
        this.isStopped = !this.isStopped;
        if (this.isStopped) {
            this.history.stop();
        }
        void this.more();
    }

    close() {
        this.#isClosed = true;
        this.#repetition.stop();
        this.history?.stop();
        this.#deletions.close();
        this.#connection?.close();
    }

    async #open() {
        this.#connection = await this.#session.another();
        if (this.#isClosed) {
            this.#connection.close();
            return;
        }
        // Both subscriptions start before anything is read, so that nothing is missed in between.
        await Promise.all([this.#deletions.ready, (this.#scope.until ?? Infinity) >= Date.now() && this.#follow()]);
        if (this.#isClosed) {
            return;
        }
        this.history = new History(this.#connection, this.#scope,
            (event) => this.#arrivals?.has(event) ?? false, (events) => this.#deletions.apply(events));
        if (this.isFollowing) {
            this.#repetition.start();
        }
        await this.more();
    }

    /** The stored events are listed even if the server rejects the subscription. */
    async #follow() {
        this.#arrivals = new Arrivals(this.#connection, this.#scope, (problem) => this.#fail(problem));
        try {
            await this.#arrivals.start();
            this.isFollowing = true;
        } catch (problem) {
            this.#gap ??= this.#outdatedBy(problem);
        }
    }

    async #takeArrivals() {
        try {
            const arrived = this.isPaused ? [] : await this.#arrivals.take();
            this.#add(this.#deletions.apply(arrived.filter((event) => !this.history.has(event))));
        } catch (problem) {
            this.#fail(problem);
        }
    }

    /** @param {object[]} events */
    #add(events) {
        const {newestFirst} = this.#scope;
        if (!this.isPaused && !this.isBehind) {
            this.time = this.#arrivals.subscription.lastPushTime;
        }
        this.#new.push(...events);
        if (newestFirst && this.#new.length > 2 * MOST_NEW) {
            this.#new.splice(0, this.#new.length - MOST_NEW);
            this.history.discard();
            this.isTruncated = true;
        } else if (!newestFirst && this.#new.length > MOST_NEW) {
            this.#stopFollowing();
        }
        this.#tell(newestFirst && events.length > 0 ? {added: events.length} : undefined);
    }

    /** The start of an oldest-first list cannot make room, so the list ends here. */
    #stopFollowing() {
        this.#repetition.stop();
        this.#arrivals.subscription.stop();
        this.isFollowing = false;
        this.#gap = this.#outdatedBy(new Error('Too many new events have arrived. Show the newest first to follow them.'));
    }

    #applyDeletions() {
        if (this.history) {
            const before = [...this.#new, ...this.history.events];
            this.#new = this.#deletions.apply(this.#new);
            this.history.events = this.#deletions.apply(this.history.events);
            const after = [...this.#new, ...this.history.events];
            this.#tell({isChanged: before.some((event, index) => event !== after[index])});
        }
    }

    #outdatedBy(problem) {
        return {effect: `This list has not been updated since ${clock(this.time)}.`, problem};
    }

    #fail(problem) {
        if (!this.#isClosed) {
            this.close();
            this.hasFailed = true;
            this.isFollowing = false;
            this.#gap = this.length > 0 ? this.#outdatedBy(problem) : {effect: 'The events cannot be listed.', problem};
            this.#onChange({isChanged: false});
        }
    }

    /** @param {Change} change */
    #tell(change = {isChanged: false}) {
        if (!this.#isClosed) {
            this.#onChange(change);
        }
    }
}
