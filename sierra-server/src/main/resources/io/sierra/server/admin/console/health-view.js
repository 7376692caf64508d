import {Coverage, CoverageNotice} from './coverage.js';
import {summarizeDeadlines} from './deadline-summary.js';
import {element, setChildren, setText} from './dom.js';
import {EventNames} from './event-names.js';
import {numbered, readInfo} from './info.js';
import {Plot} from './plot.js';
import {deadlineProblems, isCutOff, isUp, rejectsAppends, serverProblems, upkeepProblems, upkeepUnknowns} from './problems.js';
import {Repetition} from './repetition.js';
import {serverNow} from './server-clock.js';
import {SideConnection} from './side-connection.js';
import {Table} from './table.js';
import {count, counted, duration, latency, size, time} from './text.js';
import {RARE_REFRESH_MILLIS} from './timeouts.js';
import {Upkeep, since} from './upkeep.js';

/** Of an hour, as the server keeps them. */
const MOST_VALUES = 360;

/** More would take longer to draw than there is time until the next look. */
const MOST_ROWS = 1024;

const MAX_PROBLEMS = 50;
const HIGHLIGHT_MILLIS = 2000;

/** How the server is, its partitions, and the nodes of its cluster. */
export class HealthView {
    #session;
    #repetition = new Repetition(() => this.#look());
    #scans = new Repetition(() => this.#scan(), RARE_REFRESH_MILLIS);
    #scanConnection;
    #listeners = new AbortController();
    #facts = element('dl', {class: 'tiles'});
    #verdict = element('p', {class: 'verdict', role: 'status'}, 'Checking …');
    #notes = element('ul', {class: 'notes', 'aria-label': 'Problems'});
    #unchecked = new CoverageNotice(() => this.#refresh(), 'Not checked');
    #scope = element('p', {class: 'said'});

    /** The latest `{problems, coverage}` of each source; null until it has answered. */
    #results = {server: null, upkeep: null, scans: null};
    #lastUpkeep = null;
    /** In a cluster, INFO covers only the deadlines of the partitions that this node leads. */
    #overdueMillis = 0;
    /** The part that the address names, until the view has scrolled to it. */
    #wantedPart = null;
    #names = new EventNames();
    #upkeep;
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
        append_p99_usec: new Plot('Append latency (p99)', MOST_VALUES, latency),
        read_p99_usec: new Plot('Read latency (p99)', MOST_VALUES, latency),
    };
    #charts = element('div', {class: 'plots'}, Object.values(this.#plots).map((plot) => plot.element));

    constructor(session) {
        this.#session = session;
        this.#scanConnection = new SideConnection(session);
        this.#upkeep = new Upkeep(session, (replies, coverage) => {
            coverage.omissions.push(...upkeepUnknowns(replies));
            this.#report('upkeep', upkeepProblems(replies, this.#lastUpkeep), coverage);
            this.#lastUpkeep = replies;
        });
        this.element = element('section', {class: 'page', 'aria-labelledby': 'health-title'},
            element('h1', {id: 'health-title'}, 'Health'), this.#verdict, this.#notes, this.#unchecked.element, this.#scope, this.#facts,
            this.#upkeep.element, this.#charts, this.#span, this.#nodes.element, this.#restart, this.#names.element, this.#rest);
        this.#hideStatus();
        session.addEventListener('outage', () => this.#onOutage(), {signal: this.#listeners.signal});
    }

    update(place) {
        document.title = 'Health · SierraDB';
        this.#wantedPart = place?.options.get('part');
        this.#reveal();
        this.#repetition.start();
        this.#scans.start();
        this.#upkeep.start();
        this.#judge();
    }

    close() {
        this.#listeners.abort();
        this.#repetition.stop();
        this.#scans.stop();
        this.#scanConnection.close();
        this.#upkeep.stop();
    }

    #refresh() {
        for (const repetition of [this.#repetition, this.#scans]) {
            repetition.stop();
            repetition.start();
        }
        this.#upkeep.refresh();
    }

    /** The results from before an outage say nothing about the time after it. */
    #onOutage() {
        if (!this.#session.outage) {
            this.#results = {server: null, upkeep: null, scans: null};
            this.#refresh();
        }
        this.#judge();
    }

    async #look() {
        const coverage = new Coverage();
        const fields = await coverage.attempt('server status', () => readInfo(this.#session, 'everything'));
        if (!fields) {
            this.#hideStatus();
            this.#report('server', [], coverage);
            return;
        }
        this.#show(fields);
        const areHeld = fields.get('restore_holds_deadlines') === '1'; // held deadlines are not late
        const overdueMillis = Math.max(areHeld ? 0 : this.#overdueMillis, Number(fields.get('deadlines_overdue_ms')));
        this.#report('server', [...serverProblems(fields), ...deadlineProblems(overdueMillis)], coverage);
    }

    /** Runs the requests that read many events. */
    async #scan() {
        const [connection, coverage] = [this.#scanConnection, new Coverage()];
        await coverage.attempt('events by name', () => this.#names.look(connection));
        const isCluster = await coverage.checkReadMode(connection);
        const deadlines = isCluster && await coverage.attempt('deadlines of other nodes', () => summarizeDeadlines(connection, ''));
        if (deadlines?.hasMore) {
            coverage.remarks.push(`Of the deadlines that other nodes fire, only those among the first ${count(deadlines.pending)} were checked.`);
        }
        this.#overdueMillis = deadlines ? serverNow() - deadlines.earliest : 0;
        await this.#look(); // so that the verdict includes the deadlines
        this.#report('scans', [], coverage);
    }

    #report(source, problems, coverage) {
        this.#results[source] = {problems, coverage};
        this.#judge();
    }

    #judge() {
        const results = Object.values(this.#results);
        const problems = results.flatMap((result) => result?.problems ?? []);
        const coverages = results.flatMap((result) => result?.coverage ?? []);
        const [state, verdict] = this.#session.outage ? ['bad', 'The server does not answer']
            : verdictOf(problems, coverages, results.includes(null));
        setText(this.#verdict, verdict);
        this.#verdict.dataset.state = state;
        this.#unchecked.show(...coverages);
        const shown = problems.length <= MAX_PROBLEMS ? problems
            : [...problems.slice(0, MAX_PROBLEMS), {sentence: `And ${counted(problems.length - MAX_PROBLEMS, 'more problem')}.`}];
        setChildren(this.#notes, shown.map(({sentence, href}) => element('li', {class: 'problem'}, element(href ? 'a' : 'p', {href}, sentence))));
    }

    /** Hides everything that comes from INFO. */
    #hideStatus() {
        this.#facts.hidden = true;
        this.#charts.hidden = true;
        this.#nodes.show([]);
        this.#partitions?.show([]);
        [this.#scope, this.#span, this.#restart, this.#rest].forEach((note) => note.replaceChildren());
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
        this.#facts.hidden = false;
        this.#charts.hidden = false;
        this.#names.canExpire = number('retention_enabled') > 0;
        this.#facts.replaceChildren(...Object.entries({
            Events: [count(number('events')), ...eventRemarks(fields, this.#names.systemEvents).map((remark) => element('small', {}, remark))],
            Partitions: count(partitions.length),
            // Nothing is wrong with that, it only takes a while.
            ...number('cluster_partitions_to_move') > 0 && {'Partitions to move': count(number('cluster_partitions_to_move'))},
            ...nodes.length > 0 && {'Survives the loss of a zone': fields.get('cluster_survives_zone_loss') ?? ''},
            ...number('cluster_size') > number('cluster_replication_factor') && {Cells: cellsOf(fields)},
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
        const restart = fields.get('cluster_restart');
        this.#restart.textContent = restart ? `Rolling restart status: ${restart}` : '';
        const own = number('cluster_this_node');
        this.#scope.textContent = nodes.length === 0 ? ''
            : `Rejected appends, scrub results, backups, clients and subscriptions are known only for node ${own}, which serves this page.`;
        this.#nodes.show(nodes.map((node) => nodeRow(node, node.id === own, partitions, isCutOff(fields))));
        // Those first that need somebody.
        const shown = partitions.toSorted((a, b) => isInOrder(a) - isInOrder(b) || a.id - b.id).slice(0, MOST_ROWS);
        this.#partitions ??= this.#partitionTable(nodes.length > 0);
        const most = Math.max(1, ...partitions.map(eventsOf));
        this.#partitions.show(shown.map((one) => [...partitionRow(one, most), ...nodes.length > 0 ? copyCells(one, nodes) : []]));
        this.#rest.textContent = (shown.length < partitions.length ? `And ${counted(partitions.length - shown.length, 'more partition')}. ` : '')
            + 'Records counts everything that was ever written to a partition, including deleted events and system records.';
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
            const values = (fields.get(`lasthour_${name}`) ?? '').split(',').filter(Boolean).map(Number);
            plot.show(values, secondsPerValue);
        }
        this.#span.textContent = `The charts show one sample every ${secondsPerValue} seconds.`
            + (isCluster ? ' Command rates and latencies cover only this node.' : '');
    }
}

/** Returns the state and the text of the verdict. */
function verdictOf(problems, coverages, isPending) {
    if (problems.length > 0) {
        return ['bad', `${counted(problems.length, 'problem needs', 'problems need')} attention`];
    }
    if (!coverages.every(({isComplete}) => isComplete)) {
        return ['bad', 'Not everything could be checked'];
    }
    return isPending ? ['', 'Checking …'] : ['good', 'No problems found'];
}

/** Qualifies the number of events in INFO. */
function eventRemarks(fields, systemEvents) {
    return [
        systemEvents > 0 && `${count(systemEvents)} in system streams`,
        fields.get('retention_enabled') === '1' && 'estimate: may include expired events',
        (Number(fields.get('partitions_unreachable')) > 0 || Number(fields.get('partitions_failed')) > 0) && 'may be incomplete',
        Number(fields.get('cluster_partitions_without_majority')) > 0 && 'may be outdated',
    ].filter(Boolean);
}

function cellsOf(fields) {
    return fields.get('cluster_cells')?.split(',').filter(Boolean).map((cell) => `(${cell.replaceAll('+', ', ')})`).join(' ')
        || ['none', element('small', {}, `The replicas are scattered: ${fields.get('cluster_scattered_reason') ?? 'the reason is unknown'}`)];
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
    const buckets = numbered(fields, 'bucket_');
    const missingNodes = numbered(fields, 'cluster_node_').filter((node) => !isUp(node)).map(({id}) => String(id));
    return [...partitions.values()].map((one) => ({...one, troubles: troublesOf(one, buckets[one.id % buckets.length], missingNodes)}));
}

function troublesOf({state, reason, problem, voters = ''}, bucket, missingNodes) {
    const missing = voters.split('+').filter((node) => missingNodes.includes(node)).length;
    return [
        state && [state, reason].filter(Boolean).join(': '),
        problem ?? (missing > 0 && `${counted(missing, 'replica')} unavailable`),
        !state && bucket && rejectsAppends(bucket) && `rejects appends: ${bucket.reason ?? bucket.state}`,
    ].filter(Boolean);
}

function nodeRow(node, isOwn, partitions, isViewerCutOff) {
    const remark = [isOwn && 'this node', node.zone && `zone ${node.zone}`].filter(Boolean).join(', ');
    const name = remark ? [String(node.id), element('small', {}, remark)] : String(node.id);
    if (!isUp(node)) {
        return [name, element('strong', {class: 'warning'}, isViewerCutOff ? 'unreachable' : node.state), '–', '–',
            node.client_address, node.address, node.version, 'unknown'];
    }
    return [name, ['up', element('small', {}, `for ${since(Number(node.up_since_millis))}`)],
        count(partitions.filter(({leader}) => Number(leader) === node.id).length), node.lag ? count(Number(node.lag)) : 'unknown',
        node.client_address, node.address, node.version,
        Number(node.total_bytes) > 0 ? `${size(Number(node.usable_bytes))} of ${size(Number(node.total_bytes))}` : 'unknown'];
}

function eventsOf(one) {
    return Number(one.events ?? 0);
}

/** @param most events of any, for the length of a bar */
function partitionRow(one, most) {
    return [String(one.id), one.state || one.events === undefined ? 'unknown' : count(eventsOf(one)), element('meter', {max: most, value: eventsOf(one), 'aria-hidden': 'true'}),
        one.troubles.length > 0 ? element('strong', {class: 'warning'}, one.troubles.join('; ')) : 'ok'];
}

function copyCells(one, nodes) {
    const hasLeader = nodes.some((node) => node.id === Number(one.leader) && isUp(node));
    return [hasLeader ? `node ${one.leader}` : 'none', nodesOf(one), lagOf(one, hasLeader)];
}

function isInOrder(one) {
    return one.troubles.length === 0 && !isMoving(one);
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
function lagOf({confirmed_index: confirmed, last_index: last}, hasLeader) {
    return last < 0 ? 'no replica' : hasLeader ? count(Math.max(0, confirmed - last)) : 'unknown';
}
