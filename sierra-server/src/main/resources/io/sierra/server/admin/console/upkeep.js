import {element} from './dom.js';
import {fieldsOf} from './info.js';
import {address} from './place.js';
import {Repetition} from './repetition.js';
import {text} from './resp.js';
import {clock, count, counted, duration, size, time} from './text.js';

/** Time between two looks, each of which asks all nodes. */
const LOOK_MILLIS = 10_000;

// The limits are those of the alerts in deploy/prometheus.
export const OLD_BACKUP_MILLIS = 26 * 3_600_000;
const LATE_RECOVERY_POINT_MILLIS = 300_000;
const LATE_ERASURE_MILLIS = 3_600_000;
const RECENT_TIMEOUT_MILLIS = 3_600_000;

const MOST_GROUPS = 8;

/** What goes wrong without any client noticing: backups, erasures, groups, cold storage and compression. */
export class Upkeep {
    #session;
    #onReplies;
    #repetition = new Repetition(() => this.#look(), LOOK_MILLIS);
    #backup = new Card('Last successful backup');
    #erasures = new Card('Pending deletions');
    #groups = new Card('Consumer groups');
    #archive = new Card('Cold storage');
    #compression = new Card('Compression');
    #eraseDelayMillis = Infinity;
    #isWanted = false;

    /** One of its own: an answer that waits for a node holds up those behind it. */
    #connection = null;

    /** @param onReplies receives the replies of each refresh. The caller then lists the problems of consumer groups */
    constructor(session, onReplies = null) {
        this.#session = session;
        this.#onReplies = onReplies;
        this.element = element('div', {class: 'upkeep'}, this.#backup.element, this.#erasures.element, this.#groups.element,
            this.#archive.element, this.#compression.element);
        this.#archive.element.hidden = true;
        this.#compression.element.hidden = true;
    }

    start() {
        this.#isWanted = true;
        this.#repetition.start();
    }

    stop() {
        this.#isWanted = false;
        this.#repetition.stop();
        this.#connection?.close();
    }

    async #look() {
        await this.#backup.show(async () => {
            const fields = fieldsOf(await this.#call('INFO', 'persistence', 'cluster'));
            this.#eraseDelayMillis = Number(fields.get('erase_delay_ms'));
            await this.#archive.show(async () => archiveLines(fields));
            await this.#compression.show(async () => compressionLines(fields));
            return backupLines(fields, Boolean(this.#onReplies));
        });
        const replies = {eraseDelayMillis: this.#eraseDelayMillis};
        await this.#groups.show(async () => {
            replies.groups = await this.#call('ESUBS', 'GROUPS');
            replies.workers = await this.#call('ESUBS', 'WORKERS', 0);
            replies.subscriptions = this.#onReplies ? await this.#call('ESUBS', 'POSITIONS', 1) : [];
            return groupLines(replies.groups, replies.workers, !this.#onReplies);
        });
        await this.#erasures.show(async () => {
            replies.erasures = await this.#call('EERASED');
            return erasureLines(replies.erasures, this.#eraseDelayMillis);
        });
        const titles = (isChosen) => [this.#groups, this.#erasures].filter(isChosen).map(({title}) => title);
        this.#onReplies?.({...replies, forbidden: titles((card) => card.isRefused), failures: titles((card) => card.hasFailed && !card.isRefused)});
    }

    async #call(...words) {
        if (this.#isWanted && !this.#connection?.isOpen) {
            this.#connection = await this.#session.another();
        }
        if (!this.#isWanted) {
            this.#connection?.close();
        }
        return this.#connection.call(...words);
    }
}

/** A heading and some lines; nothing without lines, or for a user who may not know them. */
class Card {
    #lines = element('ul', {}, line('…', false));
    isRefused = false;
    hasFailed = false;

    constructor(title) {
        this.title = title;
        this.element = element('section', {'aria-label': title}, element('h3', {}, title), this.#lines);
    }

    /** @param find gives the lines */
    async show(find) {
        if (this.isRefused) {
            return;
        }
        this.hasFailed = false;
        const lines = await find().catch((problem) => {
            this.isRefused = problem.code === 'NOPERM';
            this.hasFailed = true;
            return [line('Unavailable', false, problem.message)];
        });
        const fresh = element('ul', {}, lines);
        if (!fresh.isEqualNode(this.#lines)) {
            this.#lines.replaceWith(fresh);
            this.#lines = fresh;
        }
        this.element.hidden = this.isRefused || lines.length === 0;
    }
}

function line(words, needsSomebody, ...details) {
    return element('li', {}, element('span', {class: needsSomebody && 'warning'}, words),
        details.filter(Boolean).map((detail) => element('small', {}, detail)));
}

function since(millis) {
    return duration(Math.max(0, Date.now() - millis) / 1000);
}

/** Returns the last backup of each kind. A cluster node cannot tell a stopped backup from one that uses another node. */
export function backupsByKind(fields) {
    return [
        ['continuous', 'continuous', LATE_RECOVERY_POINT_MILLIS + Number(fields.get('backup_interval_ms'))],
        ['address', '--address', OLD_BACKUP_MILLIS],
        ['dir', '--dir', OLD_BACKUP_MILLIS],
    ].filter(([kind]) => fields.has(`backup_time_${kind}`)).map(([kind, name, maxAge]) => {
        const millis = 1000 * Number(fields.get(`backup_time_${kind}`));
        return {kind, name, millis, hasStopped: !fields.has('cluster_this_node') && Date.now() - millis > maxAge};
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
    return [millis > 0 ? line(`${since(millis)} ago`, Date.now() - millis > OLD_BACKUP_MILLIS, time(millis), others)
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
    return waiting > 0 && (text(problem) !== '' || (oldest !== null && Date.now() - oldest > delayMillis + LATE_ERASURE_MILLIS));
}

/** Nodes that say the same have one line. */
function erasureLines(nodes, delayMillis) {
    const alike = Map.groupBy(nodes.filter(({waiting}) => waiting !== 0), (one) => `${one.waiting} ${text(one.waits_for)}`);
    const lines = [...alike.values()].map((same) => {
        const [{waiting, oldest, waits_for: problem}] = same;
        const names = `${same.length === 1 ? 'node' : 'nodes'} ${same.map(({node}) => node).join(', ')}`;
        if (waiting === null) {
            return line(`Unknown for ${names}`, true, text(problem));
        }
        return line(`${count(waiting)} pending${nodes.length > 1 ? ` on ${names}` : ''}`,
            isErasureStuck(same[0], delayMillis), oldest !== null && `The oldest was requested ${since(oldest)} ago.`, text(problem));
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
        .map(({group, stream_id: stream, lag, detail, troubles}) => line(
            [element('a', {href: address('consumers', null, {group: stream ? null : text(group)})}, text(group)), lag === null ? ': lag unknown' : `: ${counted(lag, 'event')} behind`],
            showsTroubles && troubles.length > 0, detail, ...showsTroubles ? troubles : []));
    if (groups.length > MOST_GROUPS) {
        shown.push(element('li', {}, element('a', {href: '#/consumers'}, `and ${count(groups.length - MOST_GROUPS)} more`)));
    }
    return shown.length > 0 ? shown : [line('None', false)];
}

/** What is wrong with a group of ESUBS GROUPS, in sentences. */
export function troublesOf({members, unreadable, last_timeout: timeout, parked_streams: parked, delayed_streams: delayed,
    retrying_streams: retrying, pauses = []}) {
    return [
        members.length === 0 && 'The group has no members.',
        ...members.filter(({hang}) => hang).map(({hang}) => `${text(hang.client)} is stalled: no acknowledgment for ${since(hang.time)}.`),
        timeout && Date.now() - timeout.time < RECENT_TIMEOUT_MILLIS
            && `${text(timeout.client)} timed out ${since(timeout.time)} ago, and its partitions were reassigned.`,
        parked > 0 && `${counted(parked, 'stream')} parked.`,
        delayed > 0 && `${counted(delayed, 'stream')} delayed.`,
        retrying > 0 && `${counted(retrying, 'stream')} waiting for redelivery.`,
        pauses.some((one) => !one.next_attempt) && 'The group is at its limit of parked and delayed streams, and delivers only retries.',
        ...pauses.filter((one) => one.next_attempt).map(({member, stream_id: stream, partition_id: partition, next_attempt: end}) =>
            `${text(member ?? '') || 'Delivery'} is paused until ${clock(end)} by ${stream ? `stream ${text(stream)}` : `partition ${partition}`}.`),
        unreadable && `No member can read ${unreadable.length === 1 ? `partition ${unreadable[0]}` : counted(unreadable.length, 'partition')}.`,
    ].filter(Boolean);
}
