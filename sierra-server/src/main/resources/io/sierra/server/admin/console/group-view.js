import {listPartitionGroups} from './backlog.js';
import {groupRow, groupTable} from './consumers-view.js';
import {Coverage, CoverageNotice} from './coverage.js';
import {Deletions} from './deletions.js';
import {announce, element, emptiness, field} from './dom.js';
import {GapNotice} from './gap-notice.js';
import {hiddenActions, partitionGroupActions} from './group-actions.js';
import {readInfo} from './info.js';
import {mayRun} from './permissions.js';
import {Question, nameInput, named} from './question.js';
import {SetAside, pauseTable} from './set-aside.js';
import {clock, counted} from './text.js';

const BATCH_STREAMS = 1000;

/** The page of one consumer group. It refreshes only on request, so that no row moves under the pointer, but drops erased reasons. */
export class GroupView {
    #session;
    #name = '';
    /** Changes to cancel the running load. */
    #generation = 0;
    /** @type {Deletions | null} */
    #deletions = null;
    #search = nameInput({type: 'search'});
    element = element('section', {class: 'page group', 'aria-labelledby': 'group-title'});

    /** @param {import('./session.js').Session} session */
    constructor(session) {
        this.#session = session;
    }

    /** @param {{options: URLSearchParams}} place */
    update({options}) {
        this.#name = options.get('group');
        this.#search.value = options.get('find') ?? '';
        document.title = `${this.#name} · SierraDB`;
        void this.#load();
    }

    close() {
        this.#generation++;
        this.#deletions?.close();
    }

    /** @returns {Promise<void>} */
    async #load() {
        const [name, generation, reload] = [this.#name, ++this.#generation, () => void this.#load()];
        const status = element('p', {class: 'said'}, 'Loading …');
        const body = element('div', {class: 'part'});
        const [session, coverage, notice] = [this.#session, new Coverage(), new CoverageNotice(reload)];
        const [deletions, gap] = [new Deletions(session), new GapNotice(reload)];
        this.#deletions?.close();
        this.#deletions = deletions;
        deletions.addEventListener('gap', () => gap.show(deletions.gap));
        this.element.replaceChildren(element('a', {href: '#/consumers'}, 'All consumers'),
            element('h1', {id: 'group-title'}, 'Consumer group ', element('bdi', {}, name)),
            element('div', {class: 'line'}, status, element('button', {type: 'button', class: 'refresh', click: reload}, 'Refresh')),
            notice.element, gap.element, body);
        await deletions.ready;
        await coverage.attempt('server time', () => readInfo(session));
        const [group] = await coverage.attempt('summary', () => listPartitionGroups(session, coverage, name)) ?? [];
        if (group) {
            const [summary, actions] = [groupTable('Summary'), await partitionGroupActions(session, reload)];
            summary.show([[...groupRow(group), actions(name)]]);
            body.append(summary.element, pauseTable(group.pauses ?? []));
        }
        const result = await coverage.attempt('parked and delayed streams', () => this.#readStreams(name, generation, status));
        await coverage.checkStreamAccess(session, 'parked and delayed events');
        await coverage.checkReadMode(session);
        coverage.remarks.push(...await hiddenActions(session, Boolean(group)));
        const mayChange = await mayRun(session, 'EGROUP');
        if (result && generation === this.#generation) {
            const none = coverage.isComplete ? 'No streams are parked or delayed' : 'No parked or delayed streams are visible';
            body.append(...result.streams.length > 0 ? this.#list(name, result.streams, mayChange, deletions)
                : [emptiness(result.exists ? none : 'No EFEED or EPSUB group has this name')]);
        }
        notice.show(coverage);
        status.textContent = `As of ${clock(Date.now())}`;
    }

    /** @type {(name: string, generation: number, status: HTMLElement) => Promise<{exists: boolean, streams: object[]}>} */
    async #readStreams(name, generation, status) {
        const streams = [];
        try {
            for (let cursor = ''; cursor !== null && generation === this.#generation;) {
                const page = await this.#session.call('ESUBS', 'GROUP', name, 'AFTER', cursor, 'COUNT', BATCH_STREAMS);
                streams.push(...page.set_aside);
                cursor = page.next;
                status.textContent = `Loading … ${counted(streams.length, 'stream')}`;
            }
        } catch (problem) {
            if (problem.code === 'NOTFOUND') {
                return {exists: false, streams: []};
            }
            throw problem;
        }
        return {exists: true, streams};
    }

    /** @type {(name: string, streams: object[], mayChange: boolean, deletions: Deletions) => HTMLElement[]} */
    #list(name, streams, mayChange, deletions) {
        const list = new SetAside(this.#session, name, streams, mayChange);
        this.#search.oninput = () => list.show(this.#search.value);
        deletions.addEventListener('deletion', () => list.dropReasons(deletions) && list.show(this.#search.value));
        list.dropReasons(deletions);
        list.show(this.#search.value);
        const ask = () => new Question([element('p', {}, 'The group ', named(name),
            ' will retry all its parked and delayed streams now, including those that are not shown.')],
        async () => announce(await list.redeliver())).show('Redeliver all streams?', 'Redeliver all');
        return [element('h2', {}, 'Streams by reason'), element('div', {class: 'fields'}, field('Find a stream or reason', this.#search),
            mayChange ? element('button', {type: 'button', class: 'redeliver-all', click: ask}, 'Redeliver all …') : null), list.element];
    }
}
