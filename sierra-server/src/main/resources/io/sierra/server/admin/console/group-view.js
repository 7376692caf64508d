import {groupRow, groupTable} from './consumers-view.js';
import {announce, element, emptiness, failure, field} from './dom.js';
import {partitionGroupActions} from './group-actions.js';
import {mayRun} from './permissions.js';
import {Question, nameInput, named} from './question.js';
import {text} from './resp.js';
import {SetAside, pauseTable} from './set-aside.js';
import {clock, counted} from './text.js';

const BATCH_STREAMS = 1000;

/** The page of one consumer group. It refreshes only on request, so that no row moves under the pointer. */
export class GroupView {
    #session;
    #name = '';
    /** Changes to cancel the running load. */
    #generation = 0;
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
    }

    /** @returns {Promise<void>} */
    async #load() {
        const [name, generation, reload] = [this.#name, ++this.#generation, () => void this.#load()];
        const status = element('p', {class: 'said'}, 'Loading …');
        const body = element('div', {class: 'part'});
        this.element.replaceChildren(element('a', {href: '#/consumers'}, 'All consumers'),
            element('h1', {id: 'group-title'}, 'Consumer group ', element('bdi', {}, name)),
            element('div', {class: 'line'}, status, element('button', {type: 'button', class: 'refresh', click: reload}, 'Refresh')), body);
        try {
            const group = (await this.#session.call('ESUBS', 'GROUPS')).find((one) => text(one.group) === name);
            const streams = [];
            if (group) {
                const [summary, actions] = [groupTable('Summary'), await partitionGroupActions(this.#session, reload)];
                summary.show([[...groupRow(group), actions(name)]]);
                body.append(summary.element, pauseTable(group.pauses ?? []));
            }
            for (let cursor = ''; group && cursor !== null && generation === this.#generation;) {
                const page = await this.#session.call('ESUBS', 'GROUP', name, 'AFTER', cursor, 'COUNT', BATCH_STREAMS);
                streams.push(...page.set_aside);
                cursor = page.next;
                status.textContent = `Loading … ${counted(streams.length, 'stream')}`;
            }
            const mayChange = await mayRun(this.#session, 'EGROUP');
            if (generation === this.#generation) {
                body.append(...streams.length > 0 ? this.#list(name, streams, mayChange)
                    : [emptiness(group ? 'No streams are parked or delayed' : 'No EFEED or EPSUB group has this name')]);
            }
        } catch (problem) {
            body.append(failure(problem, reload));
        }
        status.textContent = `As of ${clock(Date.now())}`;
    }

    /** @type {(name: string, streams: object[], mayChange: boolean) => HTMLElement[]} */
    #list(name, streams, mayChange) {
        const list = new SetAside(this.#session, name, streams, mayChange);
        this.#search.oninput = () => list.show(this.#search.value);
        list.show(this.#search.value);
        const ask = () => new Question([element('p', {}, 'The group ', named(name),
            ' will retry all its parked and delayed streams now, including those that are not shown.')],
        async () => announce(await list.redeliver())).show('Redeliver all streams?', 'Redeliver all');
        return [element('h2', {}, 'Streams by reason'), element('div', {class: 'fields'}, field('Find a stream or reason', this.#search),
            mayChange ? element('button', {type: 'button', class: 'redeliver-all', click: ask}, 'Redeliver all …') : null), list.element];
    }
}
