import {describeBacklog, holdsEvents} from './backlog.js';
import {numbered} from './info.js';
import {address} from './place.js';
import {text} from './resp.js';
import {serverNow} from './server-clock.js';
import {count, counted, duration, seconds} from './text.js';
import {OLD_BACKUP_MILLIS, backupsByKind, isErasureStuck, troublesOf} from './upkeep.js';

// The limits are those of the alerts in deploy/prometheus.
const MIN_FREE_SHARE = 0.1;
const OVERDUE_MILLIS = 60_000;
const MAX_REPLICATION_LAG = 10_000;
const IDLE_POLLER_MILLIS = 60_000;
const BLOCKED_COPY_STATES = ['disk_full', 'cold_storage_failing', 'no_progress'];

/** Creates a problem for each sentence, with a link to a part of the Health view. */
function inPart(part, ...sentences) {
    return linked(address('health', null, {part}), sentences);
}

function linked(href, sentences) {
    return sentences.filter(Boolean).map((sentence) => ({sentence, href}));
}

/** Returns the problems that INFO reports, the most serious first. */
export function serverProblems(fields) {
    const number = (name) => Number(fields.get(name) ?? 0);
    const partitions = (name, words) => number(name) > 0 && `${counted(number(name), 'partition')} ${words}.`;
    const quoted = (name, words) => fields.get(name) && `${words}: ${fields.get(name)}`;
    const nodes = numbered(fields, 'cluster_node_');
    const loading = numbered(fields, 'partition_').filter(({state}) => state === 'loading').length;
    const backupAge = serverNow() - 1000 * number('last_backup_time');
    return [
        ...inPart('nodes', isCutOff(fields)
            && `This node is partitioned: it reaches only ${count(nodes.filter(isUp).length)} of ${counted(number('cluster_size'), 'node')}, itself included. `
                + 'The other nodes may still be running, so the figures on this page may be outdated.'),
        ...inPart('facts', number('sealed') > 0
            && 'The store is sealed and rejects appends, because a restored store has taken over its backup. Connect to the new store. '
                + "If the takeover was a mistake, run ERESTORE UNSEAL, and then sierradb backup --take-over with this store's address."),
        ...inPart('partitions',
            number('restore_awaits_replicas') > 0
                && 'The store was restored, and each partition rejects appends until a majority of its replicas have its events. '
                    + 'Start the other nodes. If a disk is lost, follow sierradb cluster status. To accept appends with a single copy instead, run ERESTORE ONECOPY.',
            partitions('cluster_partitions_without_leader', 'without a leader. Appends to these partitions fail'),
            partitions('cluster_partitions_without_majority', 'without a quorum'),
            partitions('partitions_failed', nodes.length === 0 ? 'offline' : 'offline on this node'),
            loading > 0 && `${counted(loading, 'partition')} still loading.`,
            ...numbered(fields, 'cluster_replica_problem_').map(({node, remedy}) => remedy !== 'unknown'
                && `Node ${node} has corrupt data. Run sierradb cluster status for the next step.`),
            ...numbered(fields, 'cluster_conflict_').map(({id}) =>
                `The replicas of partition ${id} conflict. Run sierradb cluster status for the next step.`),
            partitions('partitions_unreachable', 'unreachable, so totals are incomplete'),
            partitions('cluster_partitions_with_few_copies', `with fewer than ${number('cluster_replication_factor')} replicas`),
            partitions('cluster_partitions_restless', 'whose leader keeps changing')),
        ...inPart('nodes', ...nodes.flatMap((node) => nodeSentences(node, fields)),
            fields.get('cluster_waits_for')
                && `The cluster has not formed yet. It is waiting for node ${fields.get('cluster_waits_for').replaceAll('+', ', ')}.`,
            BLOCKED_COPY_STATES.includes(fields.get('cluster_copy_state'))
                && `This node cannot copy its partitions: ${fields.get('cluster_copy_reason')}`,
            fields.get('cluster_warning') && `Warning: ${fields.get('cluster_warning')}.`),
        ...inPart('facts',
            fields.get('aof_last_write_status') !== 'ok' && rejectedAppends(numbered(fields, 'bucket_')),
            !fields.has('disk_size_bytes') && 'The data directory is missing, so the free disk space is unknown.',
            nodes.length === 0 && isLow(number('disk_free_bytes'), number('disk_size_bytes')) && 'Less than 10% of the disk is free.',
            number('scrub_findings') > 0 && quoted('scrub_last_finding', 'The scrub found corruption'),
            number('healing_problems') > 0 && `${counted(number('healing_problems'), 'corruption')} could not be healed.`,
            number('healed_segments') > 0 && `${counted(number('healed_segments'), 'corrupt segment')} healed. The disk may be failing.`,
            number('index_merges_lag') > 0 && 'Index merges are falling behind, which slows appends and reads. The disk may be too slow or full.',
            quoted('index_last_error', 'Failed to write an index')),
        ...linked('#/deadlines', [number('restore_holds_deadlines') > 0
            && 'The deadlines from before the restore are held. Repeat the lost appends that cancel deadlines, and then run ERESTORE DEADLINES.']),
        ...inPart('upkeep',
            number('last_backup_time') === 0 ? nodes.length === 0 && 'The store has no backup.'
                : backupAge > OLD_BACKUP_MILLIS && `The last backup${nodes.length > 0 ? ' of this node' : ''} is older than ${OLD_BACKUP_MILLIS / 3_600_000} hours.`,
            ...backupsByKind(fields).map(({kind, name, hasStopped}) => hasStopped
                && `The ${name} backup has stopped. Resume the backup, or run ECUT RETIRE ${kind}.`),
            fields.get('archive_last_error') && 'Cold storage is failing.',
            fields.get('compression_last_error') && 'Compression is blocked.'),
        ...linked('#/retention', [number('retention_clock_jump_ms') !== 0
            && 'IDLE and DAYS policies are paused on this node: its clock jumped by more than a day, or it was stopped for that long. '
                + "Check its clock, then send ERETAIN CLOCK <today's date in UTC> to this node."]),
    ];
}

export function isUp(node) {
    return node.state === 'up';
}

/** Returns true if a node of a formed cluster reaches no majority of the nodes. */
export function isCutOff(fields) {
    return fields.has('cluster_this_node') && !fields.get('cluster_waits_for')
        && 2 * numbered(fields, 'cluster_node_').filter(isUp).length <= Number(fields.get('cluster_size'));
}

export function rejectsAppends(bucket) {
    return !['writable', 'loading'].includes(bucket.state);
}

function rejectedAppends(buckets) {
    const rejecting = buckets.filter(rejectsAppends);
    const reasons = new Set(rejecting.map(({state, reason}) => reason ?? state));
    return `Appends are rejected in ${count(rejecting.length)} of ${counted(buckets.length, 'bucket')}: ${[...reasons].join('; ')}.`;
}

function isLow(freeBytes, sizeBytes) {
    return freeBytes < MIN_FREE_SHARE * sizeBytes;
}

function nodeSentences({id, state, lag, usable_bytes: free, total_bytes: total}, fields) {
    const refusal = fields.get(`cluster_refusal_${id}`);
    const aheadMillis = Number(fields.get(`cluster_wrong_clock_${id}`) ?? 0);
    return state !== 'up' ? [`Node ${id} is ${isCutOff(fields) ? 'unreachable' : 'down'}.`] : [
        refusal && `Node ${id} is incompatible with the other nodes: ${refusal}`,
        isLow(Number(free), Number(total)) && `Less than 10% of the disk of node ${id} is free.`,
        Number(lag) > MAX_REPLICATION_LAG && `Node ${id} is ${counted(Number(lag), 'log entry', 'log entries')} behind.`,
        aheadMillis !== 0 && `The clock of node ${id} is ${seconds(Math.abs(aheadMillis))} ${aheadMillis > 0 ? 'ahead of' : 'behind'} the other nodes.`,
    ];
}

/** Takes the time for which the oldest pending deadline has been due. */
export function deadlineProblems(overdueMillis) {
    return linked('#/deadlines', [overdueMillis > OVERDUE_MILLIS && `Deadlines are overdue by up to ${duration(overdueMillis / 1000)}.`]);
}

/** Takes the replies that {@link Upkeep} has received, and those of its previous refresh. */
export function upkeepProblems({groups = [], workers = [], subscriptions = [], erasures = [], eraseDelayMillis}, previous) {
    const isStuck = ({subscription_id: id, window, sent, acknowledged}) => window > 0 && sent - acknowledged >= window
        && previous?.subscriptions?.some((old) => text(old.subscription_id) === text(id) && old.acknowledged === acknowledged);
    return [
        ...groups.flatMap((group) => {
            const troubles = troublesOf(group);
            const isIdle = group.members.length === 0 && group.lag === 0 && troubles.length === 1;
            const backlog = holdsEvents(group) ? ` Backlog: ${describeBacklog(group)}.` : '';
            return linked(address('consumers', null, {group: text(group.group)}),
                [troubles.length > 0 && !isIdle && `Consumer group ${text(group.group)}: ${troubles.join(' ')}${backlog}`]);
        }),
        ...linked('#/consumers', [
            ...workers.map(({group, stream_id: stream, set_aside: parked}) => parked > 0
                && `Consumer group ${text(group)} of stream ${text(stream)}: ${counted(parked, 'entry', 'entries')} parked.`),
            ...subscriptions.filter(({group, lag}) => group === undefined && lag > 0).map((one) =>
                (one.idle_ms > IDLE_POLLER_MILLIS || isStuck(one))
                && `Consumer ${text(one.name) || text(one.address)} has stopped, ${counted(one.lag, 'event')} behind.`)]),
        ...inPart('upkeep', erasures.some((node) => isErasureStuck(node, eraseDelayMillis)) && 'Pending deletions are late or blocked.'),
    ];
}

/** Takes the same replies, and returns a sentence for each kind of value that the server could not determine. */
export function upkeepUnknowns({groups = [], subscriptions = [], erasures = []}) {
    const consumers = [...groups, ...subscriptions].filter(({lag = null}) => lag === null).length;
    const nodes = erasures.filter(({waiting}) => waiting === null).length;
    return [
        consumers > 0 && `The lag of ${counted(consumers, 'consumer')} is unknown.`,
        nodes > 0 && `The pending deletions of ${counted(nodes, 'node')} are unknown.`,
    ].filter(Boolean);
}
