/** The events that a consumer group has yet to process. The `lag` of ESUBS excludes parked events and pending entries. */

import {element} from './dom.js';
import {text} from './resp.js';
import {count, counted} from './text.js';

/** @typedef {import('./coverage.js').Caller} Caller */
/** @typedef {import('./coverage.js').Coverage} Coverage */

/** ESUBS lists at most this many groups, or streams with groups. */
const MAX_LISTED = 1000;

/** The parked streams that one refresh measures. Each other stream counts as one event. */
const MAX_MEASURED_STREAMS = 200;

/**
 * Lists the EFEED and EPSUB groups, each with the further field `parked`: `{events, isExact}`.
 *
 * @param {Caller} connection
 * @param {Coverage} coverage
 * @param {string} [name] selects one group
 * @returns {Promise<object[]>}
 */
export async function listPartitionGroups(connection, coverage, name) {
    const all = await connection.call('ESUBS', 'GROUPS');
    const groups = all.filter(({group}) => name === undefined || text(group) === name);
    if (all.length >= MAX_LISTED && (name === undefined || groups.length === 0)) {
        coverage.omissions.push(`The server reports only on the first ${count(MAX_LISTED)} EFEED and EPSUB groups.`);
    }
    let remaining = MAX_MEASURED_STREAMS;
    return Promise.all(groups.map(async (group) => {
        // If the lag is unknown, a partition has no leader, and ESVER would wait for one.
        const streams = group.lag === null ? [] : (group.set_aside ?? []).filter((one) => isParked(one) && one.partition_key).slice(0, remaining);
        remaining -= streams.length;
        return {...group, parked: await countParked(connection, streams, group.parked_streams ?? 0)};
    }));
}

/**
 * Lists the XREADGROUP groups.
 *
 * @param {Caller} connection
 * @param {Coverage} coverage
 * @param {number} parkedIds how many to list for each group
 * @returns {Promise<object[]>}
 */
export async function listStreamGroups(connection, coverage, parkedIds) {
    const groups = await connection.call('ESUBS', 'WORKERS', parkedIds);
    if (new Set(groups.map(({stream_id: stream}) => text(stream))).size >= MAX_LISTED) {
        coverage.omissions.push(`The server reports only on the XREADGROUP groups of the first ${count(MAX_LISTED)} streams.`);
    }
    return groups;
}

/**
 * @param {Map<string, string> | null} fields of INFO, with the section `persistence`
 * @param {Coverage} coverage
 */
export function noteOfflineGroups(fields, coverage) {
    if (Number(fields?.get('partitions_failed')) > 0) {
        coverage.omissions.push('Groups that are stored in an offline partition may be missing.');
    }
}

/**
 * @param {{next_attempt?: number}} failed a failed event of ESUBS
 * @returns {boolean}
 */
export function isParked(failed) {
    return !failed.next_attempt;
}

/** @type {(connection: Caller, streams: object[], totalStreams: number) => Promise<{events: number, isExact: boolean}>} */
async function countParked(connection, streams, totalStreams) {
    const results = await Promise.allSettled(streams.map(async ({stream_id: stream, partition_key: key, stream_version: first}) =>
        Math.max(1, await connection.call('ESVER', stream, 'PARTITION_KEY', key) - first + 1)));
    const measured = results.filter(({status}) => status === 'fulfilled').map(({value}) => value);
    const unmeasured = totalStreams - measured.length;
    return {events: measured.reduce((sum, events) => sum + events, unmeasured), isExact: unmeasured === 0};
}

/**
 * @param {object} group of either kind
 * @returns {boolean} true if events wait that the lag does not count, or does not count exactly
 */
export function holdsEvents(group) {
    return group.parked?.events > 0 || group.pending > 0 || retriedStreamsOf(group) > 0;
}

/**
 * @param {object} group of either kind
 * @returns {string}
 */
export function describeBacklog(group) {
    const {lag, parked, pending} = group;
    const retried = retriedStreamsOf(group);
    // The server counts the events of retried streams only for a limited time.
    const behind = retried > 0 ? `at least ${counted(Math.max(lag, retried), 'event')} behind`
        : (lag > 0 || !holdsEvents(group)) && `${counted(lag, 'event')} behind`;
    return [
        lag === null ? 'lag unknown' : behind,
        parked?.events > 0 && `${parked.isExact ? '' : 'at least '}${counted(parked.events, 'event')} waiting in parked streams`
            + (group.filter.names.length > 0 ? ' (counted without the filter)' : ''),
        pending > 0 && `${counted(pending, 'entry', 'entries')} pending`,
    ].filter(Boolean).join(', ');
}

/**
 * @param {object} group
 * @returns {HTMLElement}
 */
export function backlogElement(group) {
    return element('span', {class: 'backlog'}, describeBacklog(group));
}

/** @type {(group: object) => number} */
function retriedStreamsOf({delayed_streams: delayed = 0, retrying_streams: retrying = 0}) {
    return delayed + retrying;
}
