import {agoElement} from './ago.js';
import {element, failure} from './dom.js';
import {EventNames} from './event-names.js';
import {fieldsOf, numbered} from './info.js';
import {Plot} from './plot.js';
import {Repetition} from './repetition.js';
import {Table} from './table.js';
import {count, counted, duration, size, time} from './text.js';
import {Upkeep} from './upkeep.js';

/** Of an hour, as the server keeps them. */
const MOST_VALUES = 360;

/** More would take longer to draw than there is time until the next look. */
const MOST_ROWS = 1024;

/** Names are counted at each of so many looks: that takes the server longer than the rest. */
const LOOKS_PER_COUNT = 10;

/** How the server is, its partitions, and the nodes of its cluster. */
export class HealthView {
    #session;
    #repetition = new Repetition(() => this.#look());
    #facts = element('dl', {class: 'tiles'});
    #notes = element('ul', {class: 'notes', 'aria-label': 'Alerts'});
    #said = element('div', {});
    #names;
    #upkeep;
    #looks = 0;
    #span = element('p', {class: 'said'});
    #restart = element('p', {class: 'said'});
    #nodes = new Table('Nodes', ['Node', 'State', ['Partitions led'], ['Replication lag'], 'Client address', 'Cluster address', 'Version',
        ['Free disk space']]);

    /** Null until it is known whether there is a cluster. */
    #partitions = null;
    #rest = element('p', {class: 'said'});

    /** By the names that INFO has for their values. */
    #plots = {
        events_per_second: new Plot('Events per second', MOST_VALUES, count),
        commands_per_second: new Plot('Commands per second', MOST_VALUES, count),
        append_p99_usec: new Plot('Append latency (p99)', MOST_VALUES, millis),
        read_p99_usec: new Plot('Read latency (p99)', MOST_VALUES, millis),
    };

    constructor(session) {
        this.#session = session;
        this.#names = new EventNames(session);
        this.#upkeep = new Upkeep(session);
        this.element = element('section', {class: 'page', 'aria-labelledby': 'health-title'},
            element('h1', {id: 'health-title'}, 'Health'), this.#said, this.#notes, this.#facts, this.#upkeep.element,
            element('div', {class: 'plots'}, Object.values(this.#plots).map((plot) => plot.element)),
            this.#span, this.#nodes.element, this.#restart, this.#names.element, this.#rest);
    }

    update() {
        document.title = 'Health · SierraDB';
        this.#looks = 0;
        this.#repetition.start();
        this.#upkeep.start();
    }

    close() {
        this.#repetition.stop();
        this.#upkeep.stop();
    }

    async #look() {
        try {
            const fields = fieldsOf(await this.#session.call('INFO', 'everything'));
            this.#said.replaceChildren();
            this.#show(fields);
            if (this.#looks++ % LOOKS_PER_COUNT === 0) {
                await this.#names.look();
                this.#show(fields);
            }
        } catch (problem) {
            this.#said.replaceChildren(failure(problem));
        }
    }

    #show(fields) {
        const partitions = partitionsOf(fields);
        const nodes = numbered(fields, 'cluster_node_');
        const number = (name) => Number(fields.get(name) ?? 0);
        this.#plot(fields, number('lasthour_seconds_per_value'), nodes.length > 0);
        this.#facts.replaceChildren(...Object.entries({
            Events: count(Math.max(0, number('events') - this.#names.systemEvents)),
            Partitions: count(partitions.length),
            // Nothing is wrong with that, it only takes a while.
            ...number('cluster_partitions_to_move') > 0 && {'Partitions to move': count(number('cluster_partitions_to_move'))},
            ...nodes.length > 0 && {'Survives the loss of a zone': fields.get('cluster_survives_zone_loss') ?? ''},
            Clients: count(number('connected_clients')),
            Memory: size(number('used_memory_rss')),
            Uptime: duration(number('uptime_in_seconds')),
            'Last scrub': moment(number('scrub_last_end_time')) ?? fields.get('scrub_state') ?? '',
            'Last backup': moment(number('last_backup_time')) ?? 'none recorded',
        }).map(([name, value]) => element('div', {}, element('dt', {}, name), element('dd', {}, value))));
        this.#notes.replaceChildren(...notesOf(fields, number, nodes).map((note) => element('li', {class: 'problem'}, note)));
        const restart = fields.get('cluster_restart');
        this.#restart.textContent = restart ? `Rolling restart status: ${restart}` : '';
        const own = number('cluster_this_node');
        this.#nodes.show(nodes.map((node) => nodeRow(node, node.id === own, partitions)));
        // Those first that need somebody.
        const shown = partitions.toSorted((a, b) => isInOrder(a) - isInOrder(b) || a.id - b.id).slice(0, MOST_ROWS);
        this.#partitions ??= this.#partitionTable(nodes.length > 0);
        const most = Math.max(1, ...partitions.map(eventsOf));
        this.#partitions.show(shown.map((one) => [...partitionRow(one, most), ...nodes.length > 0 ? copyCells(one) : []]));
        this.#rest.textContent = shown.length < partitions.length ? `and ${count(partitions.length - shown.length)} more` : '';
    }

    #partitionTable(isCluster) {
        const table = new Table('All partitions',
            ['Partition', ['Records'], '', 'State', ...isCluster ? ['Leader', 'Replicas', ['Lag on this node']] : []]);
        this.#rest.before(table.element);
        return table;
    }

    #plot(fields, secondsPerValue, isCluster) {
        let length = 0;
        for (const [name, plot] of Object.entries(this.#plots)) {
            const values = (fields.get(`lasthour_${name}`) || '0').split(',').map(Number);
            length = values.length;
            plot.show(values);
        }
        this.#span.textContent = `The charts show the last ${duration(length * secondsPerValue)}, with one sample every ${secondsPerValue} seconds.`
            + (isCluster ? ' Command rates and latencies cover only this node.' : '');
    }
}

function millis(micros) {
    return micros === 0 ? '–' : `${(micros / 1000).toFixed(micros < 10_000 ? 2 : 0)} ms`;
}

/** Without seconds; null if it has not been. */
function moment(seconds) {
    return seconds > 0 ? time(seconds * 1000).slice(0, 16) : null;
}

/** Each has a line of the store and, in a cluster, one of that. */
function partitionsOf(fields) {
    const partitions = new Map();
    for (const line of [...numbered(fields, 'partition_'), ...numbered(fields, 'cluster_partition_')]) {
        partitions.set(line.id, {...partitions.get(line.id), ...line});
    }
    return [...partitions.values()];
}

/** The numbers that docs/operate/monitoring.md recommends monitoring. */
function notesOf(fields, number, nodes) {
    const notes = nodes.flatMap((node) => {
        const refusal = fields.get(`cluster_refusal_${node.id}`);
        return node.state !== 'up' ? [`Node ${node.id} is down.`]
            : refusal ? [`Node ${node.id} is incompatible with the other nodes: ${refusal}`] : [];
    });
    if (fields.get('cluster_waits_for')) {
        notes.push(`The cluster has not formed yet. It is waiting for node ${fields.get('cluster_waits_for').replaceAll('+', ', ')}.`);
    }
    if (fields.get('aof_last_write_status') !== 'ok') {
        const reasons = new Set(numbered(fields, 'bucket_').flatMap(({reason}) => reason ?? []));
        notes.push(`A bucket is rejecting appends${reasons.size > 0 ? `: ${[...reasons].join('; ')}` : ''}.`);
    }
    if (number('scrub_findings') > 0) {
        notes.push(`The scrub found corruption: ${fields.get('scrub_last_finding')}`);
    }
    if (number('partitions_failed') > 0) {
        notes.push(`${counted(number('partitions_failed'), 'partition')} offline.`);
    }
    if (number('partitions_unreachable') > 0) {
        notes.push(`${counted(number('partitions_unreachable'), 'partition')} unreachable, so totals are incomplete.`);
    }
    if (fields.get('cluster_warning')) {
        notes.push(`Warning: ${fields.get('cluster_warning')}.`);
    }
    if (number('cluster_partitions_without_leader') > 0) {
        notes.push(`${counted(number('cluster_partitions_without_leader'), 'partition')} without a leader. Appends to these partitions fail.`);
    }
    if (number('cluster_partitions_without_majority') > 0) {
        notes.push(`${counted(number('cluster_partitions_without_majority'), 'partition')} without a quorum.`);
    }
    if (number('cluster_partitions_with_few_copies') > 0) {
        notes.push(`${counted(number('cluster_partitions_with_few_copies'), 'partition')} with fewer than ${number('cluster_replication_factor')} replicas.`);
    }
    if (number('cluster_partitions_restless') > 0) {
        notes.push(`The leader of ${counted(number('cluster_partitions_restless'), 'partition')} keeps changing.`);
    }
    notes.push(...nodes.filter(({id}) => fields.has(`cluster_wrong_clock_${id}`)).map(({id}) => {
        const seconds = number(`cluster_wrong_clock_${id}`) / 1000;
        return `The clock of node ${id} is ${Math.abs(seconds).toFixed(1)} s ${seconds > 0 ? 'ahead of' : 'behind'} the other nodes.`;
    }));
    if (number('retention_clock_jump_ms') !== 0) {
        notes.push('DAYS policies are paused on this node: its clock jumped by more than a day, or it was stopped for that long. '
            + "Check its clock, then send ERETAIN CLOCK <today's date in UTC> to this node.");
    }
    if (fields.get('index_last_error')) {
        notes.push(`Failed to write an index: ${fields.get('index_last_error')}`);
    }
    return notes;
}

function nodeRow(node, isOwn, partitions) {
    const remark = [isOwn && 'this node', node.zone && `zone ${node.zone}`].filter(Boolean).join(', ');
    return [remark ? [String(node.id), element('small', {}, remark)] : String(node.id),
        node.state !== 'up' ? element('strong', {class: 'warning'}, node.state)
            : ['up', element('small', {}, agoElement(node.up_since_millis))],
        count(partitions.filter(({leader}) => Number(leader) === node.id).length),
        node.state === 'up' && node.lag ? count(Number(node.lag)) : '–',
        node.client_address, node.address, node.version, `${size(Number(node.usable_bytes))} of ${size(Number(node.total_bytes))}`];
}

function eventsOf(one) {
    return Number(one.events ?? 0);
}

/** @param most events of any, for the length of a bar */
function partitionRow(one, most) {
    return [String(one.id), count(eventsOf(one)), element('meter', {max: most, value: eventsOf(one), 'aria-hidden': 'true'}),
        one.state || one.problem ? element('strong', {class: 'warning'}, [one.state, one.reason ?? one.problem].filter(Boolean).join(': ')) : 'ok'];
}

function copyCells(one) {
    return [one.leader < 0 ? 'none' : `node ${one.leader}`, nodesOf(one), lagOf(one)];
}

function isInOrder(one) {
    return !one.state && !one.problem && !isMoving(one);
}

function isMoving({voters, wanted}) {
    const sorted = (nodes) => nodes.split('+').toSorted().join();
    return Boolean(voters && wanted) && sorted(voters) !== sorted(wanted);
}

/** Where its copies are, and where they are to be. */
function nodesOf(one) {
    const list = (nodes) => nodes?.replaceAll('+', ', ') ?? '';
    return isMoving(one) ? `${list(one.voters)}, moving to ${list(one.wanted)}` : list(one.voters);
}

/** Entries that this node still has to copy. */
function lagOf({confirmed_index: confirmed, last_index: last}) {
    return last < 0 ? 'no replica' : count(Math.max(0, confirmed - last));
}
