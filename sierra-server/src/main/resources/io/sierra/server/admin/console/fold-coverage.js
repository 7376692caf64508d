/** Decides which events a State function receives, and finds out which events are missing. */

import {explain, explainUnreadable, isPrefixDenial} from './errors.js';
import {isErased, streamKey} from './events.js';
import {STREAM as SAVED_FUNCTIONS} from './saved-folds.js';
import {counted} from './text.js';

/**
 * One stream, the streams with a prefix, or all streams, between two times.
 *
 * @typedef {{stream: ?string, key: ?string, prefix: ?string, since: ?number, until: ?number}} Scope
 */

/** @typedef {{call: (...words: unknown[]) => Promise<any>}} Client */

/** Only a permission for all streams covers this prefix. */
const ARBITRARY_PREFIX = '*';

/** EFEED reports no gaps in the streams with these prefixes. */
const WITHOUT_GAPS = ['$', 'request:'];

const REMOVED = 'trimmed, expired, deleted or lost';

/** The coverage of one run. Call {@link begin}, then {@link select} with each part of the events, then {@link finish}. */
export class FoldCoverage {
    #client;
    #scope;
    #hasTimeRange;

    /** By {@link streamKey}, the version that follows the last event read. */
    #nextVersions = new Map();

    /** The reply of ESLIFE before the run, if the scope is one stream. */
    #generation = null;

    #erased = 0;
    #skippedVersions = 0;
    #failedChecks = [];
    #isStopped = false;

    /** The events of snapshot streams that are not named like snapshots. */
    #otherTildeEvents = 0;

    /**
     * @param {Client} client
     * @param {Scope} scope
     */
    constructor(client, scope) {
        this.#client = client;
        this.#scope = scope;
        this.#hasTimeRange = scope.since !== null || scope.until !== null;
    }

    async begin() {
        const {stream, key} = this.#scope;
        if (stream) {
            this.#generation = await this.#check(
                this.#client.call('ESLIFE', stream, ...key ? ['PARTITION_KEY', key] : [], 'WITH', 'TRIMMED'));
        }
    }

    /**
     * @param {object[]} events the next events of the scope
     * @returns {object[]} the events for the function
     */
    select(events) {
        const included = events.filter((event) => this.#includes(event.stream_id));
        this.#otherTildeEvents += events.filter((event) => isOtherTildeEvent(event) && !this.#includes(event.stream_id)).length;
        for (const event of included) {
            const stream = streamKey(event.stream_id, event.partition_key);
            this.#skippedVersions += event.stream_version - (this.#nextVersions.get(stream) ?? 0);
            this.#nextVersions.set(stream, event.stream_version + 1);
        }
        const selected = included.filter((event) => !isErased(event));
        this.#erased += included.length - selected.length;
        return selected;
    }

    /**
     * @param {string} id
     * @param {string} partitionKey
     * @returns {boolean} true if the run has read events of the stream
     */
    hasRead(id, partitionKey) {
        return this.#nextVersions.has(streamKey(id, partitionKey));
    }

    /** @returns {Promise<string[]>} one sentence for each reason why the result is incomplete */
    async finish() {
        const reasons = this.#scope.stream ? [this.#removedFromStream()]
            : await Promise.all([this.#check(this.#removedFromStreams()), this.#check(this.#unreadableStreams())]);
        const failures = new Set(this.#failedChecks.map((problem) => `Events may be missing, because a check failed. ${explain(problem)}`));
        const excluded = this.#otherTildeEvents > 0 && `${counted(this.#otherTildeEvents, 'event is', 'events are')} not included, `
            + 'because a stream whose ID ends with ~ counts as a snapshot stream. To include such a stream, select it by its ID.';
        return [this.#erased > 0 && missing(this.#erased, 'erased'), ...reasons, ...failures, excluded].filter(Boolean);
    }

    stop() {
        this.#isStopped = true;
    }

    /** Snapshots and saved functions are no application events, so the scope must name them. inOrder omits system streams. */
    #includes(id) {
        const named = this.#scope.stream ?? this.#scope.prefix ?? '';
        return (!id.endsWith('~') || named.endsWith('~')) && (id !== SAVED_FUNCTIONS || named.startsWith('$'));
    }

    /** A failed check does not fail the run. Its result is null. */
    async #check(request) {
        try {
            return await request;
        } catch (problem) {
            this.#failedChecks.push(problem);
            return null;
        }
    }

    #removedFromStream() {
        const {first_version: first, last_version: last, latest_trimmed_time: latestTrimmed} = this.#generation ?? {};
        const end = (last ?? -1) + 1;
        if (this.#hasTimeRange) {
            const removed = first ?? end;
            const isBeforeRange = latestTrimmed !== null && latestTrimmed < this.#scope.since;
            return removed > 0 && !isBeforeRange && `Up to ${missing(removed, REMOVED)}`;
        }
        const [next = 0] = this.#nextVersions.values();
        const removed = this.#skippedVersions + Math.max(0, end - next);
        return removed > 0 && missing(removed, REMOVED);
    }

    /** Versions do not reveal a stream without remaining events, and a time range skips versions too. */
    async #removedFromStreams() {
        if (!this.#hasTimeRange && this.#skippedVersions > 0) {
            return `At least ${missing(this.#skippedVersions, REMOVED)}`;
        }
        if (WITHOUT_GAPS.some((prefix) => this.#scope.prefix?.startsWith(prefix))) {
            return `The server does not report whether events of these streams were ${REMOVED}.`;
        }
        return await this.#hasGap() && `Events that could belong to this result are missing (${REMOVED}). Their number is unknown`
            + (this.#scope.until === null ? '.' : ', and they may be newer than the time range.');
    }

    async #hasGap() {
        const {prefix, since} = this.#scope;
        const filter = [...prefix ? ['STREAMPREFIX', prefix] : [], 'COMPLETE', 'DRYRUN'];
        try {
            let page = await this.#client.call('EFEED', ...since ? ['FROM', 'TIME', new Date(since).toJSON()] : [], ...filter);
            while (!page.caught_up && !this.#isStopped) {
                page = await this.#client.call('EFEED', 'AFTER', page.token, ...filter);
            }
            return false;
        } catch (problem) {
            if (problem.code === 'EXPIRED') {
                return true;
            }
            throw problem;
        }
    }

    /** Scans omit unreadable streams without an error, but ERASURES requires permission for the whole prefix. */
    async #unreadableStreams() {
        const {prefix} = this.#scope;
        try {
            await this.#client.call('EFEED', 'FROM', 'LATEST', 'STREAMPREFIX', prefix ?? ARBITRARY_PREFIX, 'ERASURES');
            return null;
        } catch (problem) {
            if (isPrefixDenial(problem)) {
                return `The events of streams that you may not read are missing. ${explainUnreadable(problem.user, prefix ?? '')}`;
            }
            throw problem;
        }
    }
}

/**
 * @param {number} events
 * @param {string} cause
 * @returns {string}
 */
function missing(events, cause) {
    return `${counted(events, 'event is', 'events are')} missing (${cause}).`;
}

/**
 * @param {{stream_id: string, event_name: string}} event
 * @returns {boolean} true for an event of a snapshot stream that may be an application's event
 */
function isOtherTildeEvent(event) {
    return event.stream_id.endsWith('~') && event.event_name !== 'Snapshot' && !isErased(event);
}
