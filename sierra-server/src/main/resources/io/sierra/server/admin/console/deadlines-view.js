import {summarizeDeadlines} from './deadline-summary.js';
import {calmly, element, emptiness, failure, field} from './dom.js';
import {fieldsOf} from './info.js';
import {address, changed, slip} from './place.js';
import {Repetition} from './repetition.js';
import {text} from './resp.js';
import {Table} from './table.js';
import {counted, time} from './text.js';

const REFRESH_MILLIS = 5000;
const PAGE_SIZE = 100;
const PREVIEW_CHARACTERS = 100;

/** The pending deadlines: by due time if they fit on one page, and otherwise by stream ID, as ELATERS pages them. */
export class DeadlinesView {
    #session;
    #place;
    #repetition = new Repetition(() => this.#load(), REFRESH_MILLIS);
    #prefix = element('input', {name: 'prefix', type: 'search', input: calmly(() => this.#search())});
    #problem = element('div', {});
    #count = element('p', {class: 'said', role: 'status'});
    #none = emptiness('No pending deadlines', element('p', {}, 'Applications set deadlines with ELATER.'));
    #table = new Table('Pending deadlines', ['Stream', 'Due', 'Event', 'Payload'], {stacks: true});
    #next = element('a', {class: 'next', hidden: true}, 'Next page');

    constructor(session) {
        this.#session = session;
        this.#none.hidden = true;
        this.element = element('section', {class: 'page', 'aria-labelledby': 'deadlines-title'},
            element('h1', {id: 'deadlines-title'}, 'Deadlines'), this.#count, field('Stream prefix', this.#prefix),
            this.#problem, this.#none, this.#table.element, this.#next);
    }

    update(place) {
        document.title = 'Deadlines · SierraDB';
        this.#place = place;
        this.#prefix.value = place.options.get('prefix') ?? '';
        this.#repetition.start();
        void this.#load();
    }

    close() {
        this.#repetition.stop();
    }

    #search() {
        if (this.element.isConnected) {
            slip(changed(this.#place, {prefix: this.#prefix.value, after: null}));
        }
    }

    async #total(prefix) {
        const {pending, hasMore} = await summarizeDeadlines(this.#session, prefix);
        const fields = hasMore && prefix === '' && await this.#session.call('INFO', 'persistence', 'cluster').then(fieldsOf, () => null);
        return fields && !fields.has('cluster_this_node') ? counted(Math.max(pending, Number(fields.get('deadlines_pending'))), 'pending deadline')
            : `${hasMore ? 'More than ' : ''}${counted(pending, 'pending deadline')}`;
    }

    async #load() {
        const place = this.#place;
        const after = place.options.get('after');
        try {
            const page = await this.#session.call('ELATERS', 'PREFIX', place.options.get('prefix') ?? '',
                ...after ? ['AFTER', after] : [], 'COUNT', PAGE_SIZE);
            if (place !== this.#place) {
                return;
            }
            this.#problem.replaceChildren();
            this.#none.hidden = page.deadlines.length > 0;
            const isComplete = !after && !page.has_more;
            if (isComplete) {
                page.deadlines.sort((a, b) => Number(a.due) - Number(b.due));
            }
            this.#table.show(page.deadlines.map(cellsOf));
            this.#next.hidden = !page.has_more;
            this.#next.href = changed(place, {after: page.has_more ? text(page.deadlines.at(-1).stream_id) : null});
            const total = await this.#total(place.options.get('prefix') ?? '');
            if (place === this.#place) {
                this.#count.textContent = page.deadlines.length === 0 ? total : `${total}, sorted by ${isComplete ? 'due time' : 'stream'}`;
            }
        } catch (problem) {
            this.#problem.replaceChildren(failure(problem, () => this.#load()));
        }
    }
}

function cellsOf(deadline) {
    const stream = text(deadline.stream_id);
    const payload = text(deadline.payload);
    return [
        element('a', {href: address('streams', stream, {key: text(deadline.partition_key)})}, element('bdi', {}, stream)),
        time(deadline.due) + (Number(deadline.due) < Date.now() ? ' (overdue)' : ''),
        element('bdi', {}, text(deadline.event_name)),
        element('bdi', {}, payload.length > PREVIEW_CHARACTERS ? `${payload.slice(0, PREVIEW_CHARACTERS)}…` : payload)];
}
