import {Coverage, CoverageNotice} from './coverage.js';
import {summarizeDeadlines} from './deadline-summary.js';
import {calmly, element, emptiness, field} from './dom.js';
import {readInfo} from './info.js';
import {address, changed, slip} from './place.js';
import {Repetition} from './repetition.js';
import {text} from './resp.js';
import {serverNow} from './server-clock.js';
import {Table} from './table.js';
import {counted, time} from './text.js';
import {DEADLINES_REFRESH_MILLIS} from './timeouts.js';

const PAGE_SIZE = 100;
const PREVIEW_CHARACTERS = 100;

/** The pending deadlines: by due time if they fit on one page, and otherwise by stream ID, as ELATERS pages them. */
export class DeadlinesView {
    #session;
    #place;
    #repetition = new Repetition(() => this.#load(), DEADLINES_REFRESH_MILLIS);
    #prefix = element('input', {name: 'prefix', type: 'search', input: calmly(() => this.#search())});
    #notice = new CoverageNotice(() => this.#load());
    #count = element('p', {class: 'said', role: 'status'});
    #none = emptiness('No pending deadlines', element('p', {}, 'Applications set deadlines with ELATER.'));
    #table = new Table('Pending deadlines', ['Stream', 'Due', 'Event', 'Payload'], {stacks: true});
    #next = element('a', {class: 'next', hidden: true}, 'Next page');

    constructor(session) {
        this.#session = session;
        this.#none.hidden = true;
        this.element = element('section', {class: 'page', 'aria-labelledby': 'deadlines-title'},
            element('h1', {id: 'deadlines-title'}, 'Deadlines'), this.#count, field('Stream prefix', this.#prefix),
            this.#notice.element, this.#none, this.#table.element, this.#next);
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

    /** @param storeTotal the number of all pending deadlines, if it is known and all of them are listed */
    async #total(prefix, storeTotal) {
        const {pending, hasMore} = storeTotal === null ? await summarizeDeadlines(this.#session, prefix) : {pending: storeTotal};
        return `${hasMore ? 'More than ' : ''}${counted(pending, 'pending deadline')}`;
    }

    async #load() {
        const [session, place, coverage] = [this.#session, this.#place, new Coverage()];
        const [prefix, after] = [place.options.get('prefix') ?? '', place.options.get('after')];
        const [fields, page, isCluster, readsAllStreams] = await Promise.all([
            coverage.attempt("the server's time, and whether a restore holds the deadlines", () => readInfo(session, 'persistence')),
            coverage.attempt('deadlines', () => session.call('ELATERS', 'PREFIX', prefix, ...after ? ['AFTER', after] : [], 'COUNT', PAGE_SIZE)),
            coverage.checkReadMode(session),
            coverage.checkStreamAccess(session, 'deadlines'),
        ]);
        const listsWholeStore = fields && prefix === '' && readsAllStreams && !isCluster;
        const total = page && await coverage.attempt('total', () => this.#total(prefix, listsWholeStore ? Number(fields.get('deadlines_pending')) : null));
        if (place !== this.#place) {
            return;
        }
        if (fields?.get('restore_holds_deadlines') === '1') {
            coverage.remarks.push('The deadlines from before the restore are held. They do not fire until you run ERESTORE DEADLINES.');
        }
        this.#notice.show(coverage);
        const {deadlines, has_more: hasMore} = page ?? {deadlines: [], has_more: false};
        const isComplete = !after && !hasMore;
        if (isComplete) {
            deadlines.sort((a, b) => Number(a.due) - Number(b.due));
        }
        this.#none.hidden = !page || deadlines.length > 0;
        this.#none.firstChild.textContent = `No pending deadlines${after ? ' on this page' : prefix ? ' with this prefix' : readsAllStreams ? '' : ' in your streams'}`;
        this.#table.show(deadlines.map((deadline) => cellsOf(deadline, fields ? 'overdue' : "overdue by your browser's clock")));
        this.#next.hidden = !hasMore;
        this.#next.href = changed(place, {after: hasMore ? text(deadlines.at(-1).stream_id) : null});
        this.#count.textContent = total && deadlines.length > 0 ? `${total}, sorted by ${isComplete ? 'due time' : 'stream'}` : total;
    }
}

function cellsOf(deadline, overdueLabel) {
    const stream = text(deadline.stream_id);
    const payload = text(deadline.payload);
    return [
        element('a', {href: address('streams', stream, {key: text(deadline.partition_key)})}, element('bdi', {}, stream)),
        time(deadline.due) + (Number(deadline.due) < serverNow() ? ` (${overdueLabel})` : ''),
        element('bdi', {}, text(deadline.event_name)),
        element('bdi', {}, payload.length > PREVIEW_CHARACTERS ? `${payload.slice(0, PREVIEW_CHARACTERS)}…` : payload)];
}
