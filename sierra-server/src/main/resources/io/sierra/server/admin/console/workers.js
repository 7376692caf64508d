import {listStreamGroups} from './backlog.js';
import {element} from './dom.js';
import {streamGroupActions} from './group-actions.js';
import {text} from './resp.js';
import {giveOutButton} from './set-aside.js';
import {Table} from './table.js';
import {count, counted} from './text.js';

const SHOWN_IDS = 3;

/** Most entries that one click gives out again, and one command. */
const MOST_IDS = 10_000;
const BATCH_IDS = 1000;

/** Groups of workers on streams, with a button for the entries that one has set aside. */
export class Workers {
    #session;
    #table = new Table('Consumer groups (XREADGROUP)', ['Stream', 'Group', ['Not delivered'], ['Pending'], ['Consumers'], 'Parked', 'Actions'],
        {stacks: true});
    element = this.#table.element;

    constructor(session) {
        this.#session = session;
    }

    /** Returns true if there are groups. */
    async look(coverage, onChanged) {
        const groups = await coverage.attempt('XREADGROUP groups', () => listStreamGroups(this.#session, coverage, SHOWN_IDS)) ?? [];
        const actions = groups.length > 0 && await streamGroupActions(this.#session, onChanged);
        this.#table.show(groups.map((one) => this.#row(one, actions)));
        return groups.length > 0;
    }

    #row({stream_id: id, group: name, lag, pending, consumers, set_aside: aside, set_aside_ids: ids}, actions) {
        const [stream, group] = [text(id), text(name)];
        return [element('bdi', {}, stream), element('bdi', {}, group), count(lag), count(pending), count(consumers),
            aside === 0 ? 'none' : [element('strong', {class: 'warning'}, count(aside)),
                element('small', {}, ids.map(text).join(', ') + (aside > ids.length ? ` and ${count(aside - ids.length)} more` : ''))],
            [giveOutButton(() => this.#giveOut(stream, group), aside === 0), ...actions(stream, group)]];
    }

    /** Asks anew, so that nothing is taken from a worker that has it by now. */
    async #giveOut(stream, group) {
        const groups = await this.#session.call('ESUBS', 'WORKERS', MOST_IDS, stream);
        const found = groups.find((one) => text(one.group) === group);
        const ids = found?.set_aside_ids.map(text) ?? [];
        let released = 0;
        for (let first = 0; first < ids.length; first += BATCH_IDS) {
            const some = ids.slice(first, first + BATCH_IDS);
            released += await this.#session.call('XNACK', stream, group, 'FAIL', 'IDS', some.length, ...some, 'RETRYCOUNT', 0);
        }
        const remaining = (found?.set_aside ?? 0) - ids.length;
        return `${counted(released, 'entry', 'entries')} will be redelivered.${remaining > 0 ? ` Still parked: ${count(remaining)}.` : ''}`;
    }
}
