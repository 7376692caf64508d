import {describeBacklog, listPartitionGroups, listStreamGroups, noteOfflineGroups} from './backlog.js';
import {Coverage} from './coverage.js';
import {element, setChildren} from './dom.js';
import {explain, isDenial} from './errors.js';
import {readInfo} from './info.js';
import {address} from './place.js';
import {Repetition} from './repetition.js';
import {text} from './resp.js';
import {serverNow} from './server-clock.js';
import {SideConnection} from './side-connection.js';
import {clock, count, counted, duration, size, time} from './text.js';
import {SLOW_REFRESH_MILLIS} from './timeouts.js';

// The limits are those of the alerts in deploy/prometheus.
export const OLD_BACKUP_MILLIS = 26 * 3_600_000;
const LATE_RECOVERY_POINT_MILLIS = 300_000;
const LATE_ERASURE_MILLIS = 3_600_000;
const MAX_GROUP_LAG = 10_000;
const MAX_LAG_PER_MEMBER = 1000;
const RECENT_TIMEOUT_MILLIS = 3_600_000;

const MOST_GROUPS = 8;

/** What goes wrong without any client noticing: backups, erasures, groups, cold storage and compression. */
export class Upkeep {
    #session;
    #onReplies;
    #repetition = new Repetition(() => this.#look(), SLOW_REFRESH_MILLIS);
    #backup = new Card('Last successful backup');
    #erasures = new Card('Pending deletions');
    #groups = new Card('Consumer groups');
    #archive = new Card('Cold storage');
    #compression = new Card('Compression');

    /** Null while stopped. */
    #connection = null;

    /** @param onReplies receives the replies and the coverage of each refresh. The caller then lists the problems of consumer groups */
    constructor(session, onReplies = null) {
        this.#session = session;
        this.#onReplies = onReplies;
        this.element = element('div', {class: 'upkeep'}, this.#backup.element, this.#erasures.element, this.#groups.element,
            this.#archive.element, this.#compression.element);
        this.#archive.element.hidden = true;
        this.#compression.element.hidden = true;
    }

    start() {
        this.#connection ??= new SideConnection(this.#session);
        this.#repetition.start();
    }

    stop() {
        this.#repetition.stop();
        this.#connection?.close();
        this.#connection = null;
    }

    refresh() {
        this.#repetition.stop();
        this.#repetition.start();
    }

    async #look() {
        const connection = this.#connection;
        const coverage = new Coverage();
        const replies = {};
        let fields = null;
        await this.#backup.show(coverage, async () => {
            fields = await readInfo(connection, 'persistence', 'cluster');
            return backupLines(fields, Boolean(this.#onReplies));
        });
        this.#archive.draw(fields ? archiveLines(fields) : []);
        this.#compression.draw(fields ? compressionLines(fields) : []);
        replies.eraseDelayMillis = fields ? Number(fields.get('erase_delay_ms')) : Infinity;
        const readsAllStreams = await coverage.checkStreamAccess(connection, 'event names, consumers and deadlines');
        await this.#groups.show(coverage, async () => {
            const earlierOmissions = coverage.omissions.length;
            replies.groups = await listPartitionGroups(connection, coverage);
            replies.workers = await listStreamGroups(connection, coverage, 0);
            noteOfflineGroups(fields, coverage);
            replies.subscriptions = this.#onReplies ? await connection.call('ESUBS', 'POSITIONS', 1) : [];
            // A caller that takes the replies also shows what they omit.
            const omissions = this.#onReplies ? [] : coverage.omissions.slice(earlierOmissions);
            const lines = [...groupLines(replies.groups, replies.workers, !this.#onReplies), ...omissions.map((sentence) => line(sentence, false))];
            if (!readsAllStreams) {
                return [...lines, line('Only the groups that you may read are listed', false)];
            }
            return lines.length > 0 ? lines : [line('None', false)];
        });
        await this.#erasures.show(coverage, async () => {
            replies.erasures = await connection.call('EERASED');
            return erasureLines(replies.erasures, replies.eraseDelayMillis);
        });
        if (connection === this.#connection) {
            this.#onReplies?.(replies, coverage);
        } else if (this.#connection) {
            await this.#look(); // stopped and started in the meantime, which has closed the connection
        }
    }
}

/** A heading and some lines; nothing without lines, or for a user who may not know them. */
class Card {
    #title;
    #lines = element('ul', {}, line('…', false));

    constructor(title) {
        this.#title = title;
        this.element = element('section', {'aria-label': title}, element('h3', {}, title), this.#lines);
    }

    /** @param find gives the lines */
    async show(coverage, find) {
        try {
            this.draw(await find());
        } catch (problem) {
            coverage.failures.push({subject: this.#title.toLowerCase(), problem});
            this.draw(isDenial(problem) ? [] : [line('Unavailable', true, explain(problem))]);
        }
    }

    draw(lines) {
        setChildren(this.#lines, lines);
        this.element.hidden = lines.length === 0;
    }
}

function line(words, needsSomebody, ...details) {
    return element('li', {}, element('span', {class: needsSomebody && 'warning'}, words),
        details.filter(Boolean).map((detail) => element('small', {}, detail)));
}

/** The time that has passed since a time of the server. */
export function since(millis) {
    return duration(Math.max(0, serverNow() - millis) / 1000);
}

/** Returns the last backup of each kind. A cluster node cannot tell a stopped backup from one that uses another node. */
export function backupsByKind(fields) {
    return [
        ['continuous', 'continuous', LATE_RECOVERY_POINT_MILLIS + Number(fields.get('backup_interval_ms'))],
        ['address', '--address', OLD_BACKUP_MILLIS],
        ['dir', '--dir', OLD_BACKUP_MILLIS],
    ].filter(([kind]) => fields.has(`backup_time_${kind}`)).map(([kind, name, maxAge]) => {
        const millis = 1000 * Number(fields.get(`backup_time_${kind}`));
        return {kind, name, millis, hasStopped: !fields.has('cluster_this_node') && serverNow() - millis > maxAge};
    });
}

/** In a cluster only the node that a backup was made of hears of it. */
function backupLines(fields, isProblemListed) {
    const millis = 1000 * Number(fields.get('last_backup_time'));
    const isCluster = fields.has('cluster_this_node');
    const others = isCluster && 'Backups of other nodes are not shown.';
    const kinds = backupsByKind(fields);
    if (kinds.length > 0) {
        return kinds.map((last) => last.millis === 0
            ? line(`Rejected (${last.name})`, last.hasStopped, others)
            : line(`${since(last.millis)} ago (${last.name})`, last.hasStopped, time(last.millis), others));
    }
    return [millis > 0 ? line(`${since(millis)} ago`, serverNow() - millis > OLD_BACKUP_MILLIS, time(millis), others)
        : isProblemListed && !isCluster ? line('Run sierradb backup to create one', false)
            : line(isCluster ? 'None recorded on this node' : 'None recorded', !isCluster, others)];
}

/** Each node has its own; there are no lines without one. */
function archiveLines(fields) {
    if (!fields.has('archive_bytes')) {
        return [];
    }
    const [archived, local, due] = ['archive_bytes', 'archive_local_bytes', 'archive_due_segments'].map((name) => Number(fields.get(name)));
    const problem = fields.get('archive_last_error');
    return [line(`${size(archived)} in cold storage, ${size(local)} in the data directory`, Boolean(problem), problem,
        due > 0 && `${counted(due, 'segment')} waiting to be moved.`, fields.has('cluster_this_node') && 'This node only.')];
}

/** Returns no lines if the node has neither compressed nor waiting segments. */
function compressionLines(fields) {
    const [stored, logical, pending] = ['stored_bytes', 'logical_bytes', 'pending_segments']
        .map((name) => Number(fields.get(`compression_${name}`)));
    const problem = fields.get('compression_last_error');
    if (!stored && !pending && !problem) {
        return [];
    }
    return [line(stored ? `${size(logical)} compressed to ${size(stored)}` : 'No compressed segments', Boolean(problem), problem,
        pending > 0 && `${counted(pending, 'segment')} waiting to be compressed.`, fields.has('cluster_this_node') && 'This node only.')];
}

/** Takes one node's entry in the reply to EERASED. */
export function isErasureStuck({waiting, oldest, waits_for: problem}, delayMillis) {
    return waiting > 0 && (text(problem) !== '' || (oldest !== null && serverNow() - oldest > delayMillis + LATE_ERASURE_MILLIS));
}

/** Nodes that say the same have one line. */
function erasureLines(nodes, delayMillis) {
    const alike = Map.groupBy(nodes.filter(({waiting}) => waiting !== 0), (one) => `${one.waiting} ${text(one.waits_for)}`);
    const lines = [...alike.values()].map((same) => {
        const [{waiting, waits_for: problem}] = same;
        const oldest = Math.min(...same.map((one) => one.oldest ?? Infinity));
        const names = `${same.length === 1 ? 'node' : 'nodes'} ${same.map(({node}) => node).join(', ')}`;
        if (waiting === null) {
            return line(`Unknown for ${names}`, true, text(problem));
        }
        return line(`${count(waiting)} pending${nodes.length > 1 ? ` on ${names}` : ''}`,
            same.some((one) => isErasureStuck(one, delayMillis)), oldest < Infinity && `The oldest was requested ${since(oldest)} ago.`, text(problem));
    });
    return lines.length > 0 ? lines : [line('None', false)];
}

/** Those first that need somebody, then those that lag most. */
function groupLines(ofPartitions, ofStreams, showsTroubles) {
    const groups = [
        ...ofPartitions.map((group) => ({...group, troubles: troublesOf(group),
            detail: group.members.length > 0 && counted(group.members.length, 'member')})),
        ...ofStreams.map((group) => ({...group, detail: `${counted(group.consumers, 'consumer')} on stream ${text(group.stream_id)}`,
            troubles: group.set_aside > 0 ? [`${counted(group.set_aside, 'entry', 'entries')} parked.`] : []})),
    ];
    const shown = groups
        .toSorted((a, b) => Math.sign(b.troubles.length) - Math.sign(a.troubles.length) || b.lag - a.lag)
        .slice(0, MOST_GROUPS)
        .map((one) => line(
            [element('a', {href: address('consumers', null, {group: one.stream_id ? null : text(one.group)})}, text(one.group)), `: ${describeBacklog(one)}`],
            showsTroubles && one.troubles.length > 0, one.detail, ...showsTroubles ? one.troubles : []));
    if (groups.length > MOST_GROUPS) {
        shown.push(element('li', {}, element('a', {href: '#/consumers'}, `and ${count(groups.length - MOST_GROUPS)} more`)));
    }
    return shown;
}

/** What is wrong with a group of ESUBS GROUPS, in sentences. */
export function troublesOf({members, lag, unreadable, last_timeout: timeout, parked_streams: parked, delayed_streams: delayed,
    retrying_streams: retrying, pauses = []}) {
    return [
        members.length === 0 && 'The group has no members.',
        ...members.filter(({hang}) => hang).map(({hang}) => `${text(hang.client)} is stalled: no acknowledgment for ${since(hang.time)}.`),
        timeout && serverNow() - timeout.time < RECENT_TIMEOUT_MILLIS
            && `${text(timeout.client)} timed out ${since(timeout.time)} ago, and its partitions were reassigned.`,
        lag > MAX_GROUP_LAG + MAX_LAG_PER_MEMBER * members.length && `The group is ${counted(lag, 'event')} behind.`,
        parked > 0 && `${counted(parked, 'stream')} parked.`,
        delayed > 0 && `${counted(delayed, 'stream')} delayed.`,
        retrying > 0 && `${counted(retrying, 'stream')} waiting for redelivery.`,
        pauses.some((one) => !one.next_attempt) && 'The group is at its limit of parked and delayed streams, and delivers only retries.',
        ...pauses.filter((one) => one.next_attempt).map(({member, stream_id: stream, partition_id: partition, next_attempt: end}) =>
            `${text(member ?? '') || 'Delivery'} is paused until ${clock(end)} by ${stream ? `stream ${text(stream)}` : `partition ${partition}`}.`),
        unreadable && `No member can read ${unreadable.length === 1 ? `partition ${unreadable[0]}` : counted(unreadable.length, 'partition')}.`,
    ].filter(Boolean);
}
