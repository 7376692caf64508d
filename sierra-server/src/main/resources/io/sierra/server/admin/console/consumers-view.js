import {backlogElement, describeBacklog, holdsEvents, listPartitionGroups, noteOfflineGroups} from './backlog.js';
import {Coverage, CoverageNotice} from './coverage.js';
import {element, emptiness, setText} from './dom.js';
import {MIN_JUMP} from './events.js';
import {hiddenActions, partitionGroupActions} from './group-actions.js';
import {readInfo} from './info.js';
import {address} from './place.js';
import {Repetition} from './repetition.js';
import {text} from './resp.js';
import {SideConnection} from './side-connection.js';
import {Table} from './table.js';
import {count, counted, duration} from './text.js';
import {troublesOf} from './upkeep.js';
import {Workers} from './workers.js';

/** The console's own connections. */
const OWN = 'console';

/** Who is connected, what he follows, and how far he is. */
export class ConsumersView {
    #session;
    #workers;
    #slowRequests;
    #repetition = new Repetition(() => this.#look());
    #said = element('p', {class: 'said', role: 'status'});
    #notice = new CoverageNotice(() => this.#look());
    #nobody = emptiness('No other clients are connected', element('p', {}, 'Connected clients and their subscriptions appear here.'));
    #subscriptions = new Table('Subscriptions', ['Client', ['Lag'], 'Window', 'Subscribed to', 'Largest lag', ['Sent']]);
    #groups = groupTable('Consumer groups (EFEED, EPSUB)');
    #clients = new Table('Clients',
        ['Client', 'User', ['Subscriptions'], 'Last command', 'Idle for', 'Connected for', 'Library']);

    constructor(session) {
        this.#session = session;
        this.#slowRequests = new SideConnection(session);
        this.#workers = new Workers(session);
        this.element = element('section', {class: 'page', 'aria-labelledby': 'consumers-title'},
            element('h1', {id: 'consumers-title'}, 'Consumers'), this.#said, this.#notice.element,
            this.#groups.element, this.#workers.element,
            this.#subscriptions.element, this.#clients.element, this.#nobody);
        this.#nobody.hidden = true;
    }

    update() {
        document.title = 'Consumers · SierraDB';
        this.#repetition.start();
    }

    close() {
        this.#repetition.stop();
        this.#slowRequests.close();
    }

    async #look() {
        const [session, coverage, onChanged] = [this.#session, new Coverage(), () => this.#look()];
        const [fields, groups, subscriptions, clients, isCluster] = await Promise.all([
            coverage.attempt('server status', () => readInfo(session, 'persistence')),
            coverage.attempt('EFEED and EPSUB groups', () => listPartitionGroups(this.#slowRequests, coverage)).then((all) => all ?? []),
            coverage.attempt('subscriptions', () => session.call('ESUBS', 'POSITIONS', 3)),
            coverage.attempt('clients', () => session.call('CLIENT', 'LIST').then(clientsOf)),
            coverage.checkReadMode(session),
            coverage.checkStreamAccess(session, 'subscriptions and groups'),
        ]);
        const actions = groups.length > 0 && await partitionGroupActions(session, onChanged);
        this.#groups.show(groups.map((group) => [...groupRow(group), actions(text(group.group))]));
        this.#show(subscriptions?.filter((one) => text(one.name) !== OWN), clients?.filter((one) => one.name !== OWN), groups);
        const hasStreamGroups = await this.#workers.look(coverage, onChanged);
        noteOfflineGroups(fields, coverage);
        if (isCluster) {
            coverage.remarks.push('Clients and subscriptions are listed only for this node.');
        }
        coverage.remarks.push(...await hiddenActions(session, groups.length > 0, hasStreamGroups));
        this.#notice.show(coverage);
    }

    /** Either list is undefined if it is unavailable. */
    #show(subscriptions, clients, groups) {
        const most = Math.max(0, ...(subscriptions ?? []).map((one) => one.lag ?? 0));
        setText(this.#said, [
            clients?.length > 0 && `${counted(clients.length, 'client')} besides the console`,
            subscriptions?.length > 0 && counted(subscriptions.length, 'subscription') + (most > 0 ? ` with a lag of up to ${counted(most, 'event')}` : ''),
        ].filter(Boolean).join(', '));
        this.#nobody.hidden = clients?.length !== 0;
        const holding = new Map(groups.filter(holdsEvents).map((group) => [text(group.group), group]));
        this.#subscriptions.show((subscriptions ?? []).toSorted((a, b) => (b.lag ?? 0) - (a.lag ?? 0))
            .map((one) => subscriptionRow(one, one.group === undefined ? undefined : holding.get(text(one.group)))));
        this.#clients.show((clients ?? []).map(clientRow));
    }
}

function lagOf({lag}) {
    return lag === undefined || lag === null ? 'unknown' : count(lag);
}

/** @param holdingGroup the member's group if it holds events back, which the lag of a member excludes */
function subscriptionRow(one, holdingGroup) {
    return [nameAndAddress(text(one.name), text(one.address)), lagOf(one), windowOf(one), [follows(one), ...polling(one)],
        holdingGroup ? `its group: ${describeBacklog(holdingGroup)}` : furthest(one), one.sent === undefined ? 'unknown' : count(one.sent)];
}

/** Describes an EFEED consumer, which is listed even while it has no connection. */
function polling({idle_ms: idle, group}) {
    return idle === undefined ? [] : [element('small', {},
        `EFEED${group === undefined ? '' : `, group ${text(group)}`}, idle for ${duration(idle / 1000)}`)];
}

export function groupTable(title) {
    return new Table(title, ['Group', 'Filter', ['Lag'], 'Members', 'State', 'Actions'], {stacks: true});
}

export function groupRow(group) {
    const troubles = troublesOf(group);
    const name = text(group.group);
    return [element('a', {href: address('consumers', null, {group: name})}, name), filterOf(group.filter),
        holdsEvents(group) ? backlogElement(group) : lagOf(group),
        group.members.map((one) => `${text(one.name) || 'unnamed'}: ${counted(one.partitions, 'partition')}`).join(', ') || 'none',
        troubles.length > 0 ? element('strong', {class: 'warning'}, troubles.join(' ')) : group.lag === null ? 'unknown' : 'ok'];
}

function filterOf({names, stream_prefixes: prefixes, erasures, version, rolled_back_from: newer}) {
    const details = [prefixes.length > 0 && `streams ${prefixes.map(text).join('*, ')}*`, erasures && 'with erasures', version > 0 && `version ${version}`,
        newer && `rolled back from version ${newer}`];
    return [element('bdi', {}, names.map(text).join(', ') || 'all events'), element('small', {}, details.filter(Boolean).join(', '))];
}

function clientRow(client) {
    return [nameAndAddress(client.name, client.addr), client.user, client.subscriptions, client.cmd,
        duration(Number(client.idle)), duration(Number(client.age)), `${client['lib-name']} ${client['lib-ver']}`];
}

function nameAndAddress(name, address) {
    return name ? [name, element('small', {}, address)] : address;
}

function nameOf(position) {
    return position.stream_id === undefined ? `partition ${position.partition_id}` : text(position.stream_id);
}

function follows({streams, partitions, positions = []}) {
    const all = streams ?? partitions;
    if (all === undefined) {
        return 'unknown';
    }
    return all > 0 && all <= positions.length ? positions.map(nameOf).join(', ')
        : streams === undefined ? counted(all, 'partition') : counted(all, 'stream');
}

function furthest({lag = null, positions = []}) {
    const [first] = positions;
    return lag === null ? 'unknown' : !first || lag === 0 ? 'caught up'
        : `${nameOf(first)}: ${progressOf(first)}`;
}

/** The end of a restored partition is not its number of events. */
function progressOf({next, end}) {
    return next === null ? 'locating the start position' : end < MIN_JUMP ? `${count(next)} of ${count(end)}` : `at sequence ${next}`;
}

/** One that is full waits for the client, who may have forgotten to acknowledge. */
function windowOf({window, sent, acknowledged}) {
    if (window === null || window === undefined) {
        return window === null ? 'none' : 'unknown';
    }
    const open = sent - acknowledged;
    return open < window ? `${count(open)} of ${count(window)}`
        : [element('strong', {class: 'warning'}, 'full'), element('small', {}, `${count(window)} unacknowledged`)];
}

/** A line for each client: {@code name=value} with blanks between them. */
function clientsOf(list) {
    return list.split('\n').filter(Boolean).map((line) =>
        Object.fromEntries(line.split(' ').map((part) => {
            const end = part.indexOf('=');
            return [part.slice(0, end), part.slice(end + 1)];
        })));
}
