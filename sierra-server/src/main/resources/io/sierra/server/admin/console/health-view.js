import {agoElement} from './ago.js';
import {summarizeDeadlines} from './deadline-summary.js';
import {element} from './dom.js';
import {EventNames} from './event-names.js';
import {fieldsOf, numbered} from './info.js';
import {Plot} from './plot.js';
import {deadlineProblems, serverProblems, upkeepProblems} from './problems.js';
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
const MAX_PROBLEMS = 50;
const HIGHLIGHT_MILLIS = 2000;

/** How the server is, its partitions, and the nodes of its cluster. */
export class HealthView {
    #session;
    #repetition = new Repetition(() => this.#look());
    #facts = element('dl', {class: 'tiles'});
    #verdict = element('p', {class: 'verdict', role: 'status'}, 'Checking …');
    #notes = element('ul', {class: 'notes', 'aria-label': 'Problems'});
    #unchecked = element('p', {class: 'said'});
    #serverProblems = null;
    #upkeepProblems = null;
    #lastUpkeep = null;
    /** In a cluster, INFO covers only the deadlines of the partitions that this node leads. */
    #overdueMillis = 0;
    /** The part that the address names, until the view has scrolled to it. */
    #wantedPart = null;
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
        this.#upkeep = new Upkeep(session, (replies) => {
            this.#upkeepProblems = upkeepProblems(replies, this.#lastUpkeep);
            this.#lastUpkeep = replies;
            this.#unchecked.textContent = replies.forbidden.length > 0 ? `You lack the permission to check: ${replies.forbidden.join(', ')}.` : '';
            this.#judge();
        });
        this.element = element('section', {class: 'page', 'aria-labelledby': 'health-title'},
            element('h1', {id: 'health-title'}, 'Health'), this.#verdict, this.#notes, this.#unchecked, this.#facts, this.#upkeep.element,
            element('div', {class: 'plots'}, Object.values(this.#plots).map((plot) => plot.element)),
            this.#span, this.#nodes.element, this.#restart, this.#names.element, this.#rest);
    }

    update(place) {
        document.title = 'Health · SierraDB';
        this.#wantedPart = place?.options.get('part');
        this.#reveal();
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
            this.#show(fields);
            if (this.#looks++ % LOOKS_PER_COUNT === 0) {
                await this.#names.look();
                const deadlines = fields.has('cluster_this_node') && fields.get('restore_holds_deadlines') !== '1' // held ones are not late
                    && await summarizeDeadlines(this.#session, '').catch(() => null);
                this.#overdueMillis = deadlines ? Date.now() - deadlines.earliest : 0;
                this.#show(fields);
            }
        } catch (problem) {
            this.#serverProblems = [{sentence: `The server's status is unavailable: ${problem.message}`}];
        }
        this.#judge();
    }

    #judge() {
        const problems = [...this.#serverProblems ?? [], ...this.#upkeepProblems ?? []];
        const isKnown = this.#serverProblems !== null && this.#upkeepProblems !== null;
        const verdict = problems.length > 0 ? `${counted(problems.length, 'problem needs', 'problems need')} attention`
            : isKnown ? 'No problems found' : 'Checking …';
        if (this.#verdict.textContent !== verdict) {
            this.#verdict.textContent = verdict;
            this.#verdict.dataset.state = problems.length > 0 ? 'bad' : isKnown ? 'good' : '';
        }
        const fresh = this.#notes.cloneNode();
        fresh.append(...problems.slice(0, MAX_PROBLEMS).map(({sentence, href}) =>
            element('li', {class: 'problem'}, element(href ? 'a' : 'p', {href}, sentence))));
        if (!fresh.isEqualNode(this.#notes)) {
            this.#notes.replaceChildren(...fresh.children);
        }
    }

    /** Scrolls to the part that a problem links to, and makes the link work a second time. */
    #reveal() {
        const parts = {facts: this.#facts, upkeep: this.#upkeep.element, nodes: this.#nodes.element, partitions: this.#partitions?.element};
        if (this.#partitions && Object.hasOwn(parts, this.#wantedPart)) {
            const part = parts[this.#wantedPart];
            part.scrollIntoView();
            part.animate({outline: ['3px solid var(--accent)', '3px solid transparent']}, HIGHLIGHT_MILLIS);
            this.#wantedPart = null;
            history.replaceState(null, '', '#/health');
        }
    }

    #show(fields) {
        const partitions = partitionsOf(fields);
        const nodes = numbered(fields, 'cluster_node_');
        const number = (name) => Number(fields.get(name) ?? 0);
        this.#plot(fields, number('lasthour_seconds_per_value'), nodes.length > 0);
        this.#facts.replaceChildren(...Object.entries({
            Events: [count(number('events')), this.#names.systemEvents > 0 ? element('small', {}, `${count(this.#names.systemEvents)} in system streams`) : null],
            Partitions: count(partitions.length),
            // Nothing is wrong with that, it only takes a while.
            ...number('cluster_partitions_to_move') > 0 && {'Partitions to move': count(number('cluster_partitions_to_move'))},
            ...nodes.length > 0 && {'Survives the loss of a zone': fields.get('cluster_survives_zone_loss') ?? ''},
            Clients: count(number('connected_clients')),
            Memory: size(number('used_memory_rss')),
            Uptime: duration(number('uptime_in_seconds')),
            'Last scrub': moment(number('scrub_last_end_time')) ?? fields.get('scrub_state') ?? '',
            // In a cluster, the table of nodes has these facts.
            ...nodes.length === 0 && {
                'Free disk space': fields.has('disk_size_bytes') ? `${size(number('disk_free_bytes'))} of ${size(number('disk_size_bytes'))}` : 'unknown',
                Version: fields.get('sierradb_version'),
            },
        }).map(([name, value]) => element('div', {}, element('dt', {}, name), element('dd', {}, value))));
        this.#serverProblems = [...serverProblems(fields), ...deadlineProblems(Math.max(this.#overdueMillis, number('deadlines_overdue_ms')))];
        this.#judge();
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
        this.#reveal();
    }

    #partitionTable(isCluster) {
        const table = new Table('All partitions',
            ['Partition', ['Records'], '', 'State', ...isCluster ? ['Leader', 'Replicas', ['Lag on this node']] : []]);
        this.#rest.before(table.element);
        return table;
    }

    #plot(fields, secondsPerValue, isCluster) {
        for (const [name, plot] of Object.entries(this.#plots)) {
            const values = (fields.get(`lasthour_${name}`) || '0').split(',').map(Number);
            plot.show(values, secondsPerValue);
        }
        this.#span.textContent = `The charts show one sample every ${secondsPerValue} seconds.`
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
