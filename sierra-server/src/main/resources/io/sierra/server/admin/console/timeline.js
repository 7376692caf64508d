import {preview} from './content.js';
import {calmly, element, emptiness, failure, field} from './dom.js';
import {EraseButton} from './erase-button.js';
import {explain} from './errors.js';
import {BEGINNING_BYTES, beginningOf, isErased, pageOf, titleOf} from './events.js';
import {GapNotice} from './gap-notice.js';
import {address, changed, slip} from './place.js';
import {Repetition} from './repetition.js';
import {text} from './resp.js';
import {counted, time} from './text.js';
import {TimeRange} from './time-field.js';
import {TrimButton} from './trim-button.js';
import {VirtualList} from './virtual-list.js';

/** Events that are read at a time. */
const PAGE = 500;

/** The events of one stream, as its address says: in which order, between which, with what in them. */
export class Timeline {
    #session;
    #place = null;
    #shown = null;
    #deletions = null;

    /** Identifies the current load, so that late replies to an earlier one are ignored. */
    #run = null;

    /** The newest version when the events were read, or -1; null until it is known. */
    #newest = null;
    #repetition = null;
    #events = [];
    #next = null;
    #hasMore = false;
    #isReading = false;
    #title = element('h2', {id: 'timeline-title'});
    #said = element('p', {class: 'said', role: 'status'});
    #list = new VirtualList({name: 'Events', rowHeight: 58, row: (index) => this.#row(index),
        onEnd: () => this.#more()});
    #find = element('input', {type: 'search', autocomplete: 'off', spellcheck: 'false',
        input: calmly(() => this.#filter(), 300)});
    #times = new TimeRange(() => this.#filter());
    #direction = element('button', {type: 'button', click: () => this.#turn()});
    #back = element('a', {class: 'back'}, 'All streams');
    #body;
    #range = element('p', {class: 'range'});
    #deadline = element('p', {class: 'deadline', hidden: true});
    #newer = element('p', {class: 'newer', role: 'status', hidden: true});
    #gap;
    #onChanged;
    #state = element('a', {}, 'State');
    #erase;
    #trim;

    /** @param onChanged told when the stream has to be read again */
    constructor(session, onChanged) {
        this.#session = session;
        this.#onChanged = onChanged;
        this.#gap = new GapNotice(onChanged);
        this.#erase = new EraseButton(session, 'Erase …', onChanged);
        this.#trim = new TrimButton(session, onChanged);
        this.#body = element('div', {class: 'body'},
            element('form', {submit: (event) => event.preventDefault()},
                field('Contains', this.#find), this.#times.fields),
            this.#times.spans, this.#range, this.#deadline, this.#gap.element, this.#newer,
            element('div', {class: 'line'}, this.#said, this.#direction), this.#list.element);
        this.element = element('section', {class: 'pane timeline', tabindex: '-1', 'aria-labelledby': 'timeline-title'},
            this.#back, element('div', {class: 'line'}, this.#title,
                element('span', {class: 'line'}, this.#state, this.#erase.element, this.#trim.element)), this.#body);
    }

    /** Takes the Deletions of another stream, or null; the next {@link update} reads the events again. */
    follow(deletions) {
        this.#shown = null;
        this.#deletions = deletions;
        this.#gap.show(null);
        deletions?.addEventListener('gap', () => this.#gap.show(deletions.gap));
        deletions?.addEventListener('deletion', () => {
            this.#events = deletions.apply(this.#events);
            this.#list.show(this.#events.length);
            if (!this.#isReading && !this.#said.querySelector('.problem')) {
                this.#said.textContent = this.#found();
            }
        });
    }

    close() {
        this.#run = null;
        this.#repetition?.stop();
    }

    update(place) {
        this.#place = place;
        this.#back.href = changed({...place, item: null},
            {event: null, direction: null, find: null, since: null, until: null, from: null, to: null, key: null});
        const {event, prefix, order, system, ...own} = Object.fromEntries(place.options);
        const wanted = JSON.stringify([place.item, own]);
        if (wanted === this.#shown) {
            this.#list.show(this.#events.length);
            return;
        }
        this.#shown = wanted;
        this.close();
        this.#body.hidden = place.item === null;
        this.#state.hidden = place.item === null;
        this.#state.href = address('state', null, {stream: place.item, key: own.key, run: 1});
        this.#title.textContent = place.item ?? '';
        const target = place.item === null ? null : {stream: place.item, key: own.key};
        void this.#erase.offer(target);
        void this.#trim.offer(target);
        this.element.querySelector('.empty')?.remove();
        if (place.item === null) {
            this.element.append(emptiness('No stream selected', element('p', {}, 'Select a stream to see its events.')));
            return;
        }
        if (this.#find.value !== (own.find ?? '')) {
            this.#find.value = own.find ?? '';
        }
        this.#times.show(own);
        this.#direction.textContent = this.#isOldestFirst() ? 'Oldest first ↑' : 'Newest first ↓';
        this.#showRange(own);
        void this.#load();
    }

    /** Looks for what has changed since the events were read. Deletions arrive without that. */
    #check() {
        return Promise.all([this.#showNewer(this.#run), this.#showDeadline(this.#run)]);
    }

    async #showNewer(mine) {
        const newest = this.#newest;
        const parts = newest === null ? [] : await this.#readNewest().then(
            (version) => version > newest
                ? ['The stream has newer events. ', element('button', {type: 'button', class: 'link', click: this.#onChanged}, 'Show them')] : [],
            (problem) => [`The stream may have newer events. ${explain(problem)}`]);
        if (mine === this.#run) {
            showLine(this.#newer, parts);
        }
    }

    async #readNewest() {
        const {events: [event]} = await pageOf(this.#session, this.#place.item,
            {newestFirst: true, count: 1, key: this.#place.options.get('key'), filter: {preview: 0}});
        return event?.stream_version ?? -1;
    }

    async #showDeadline(mine) {
        const stream = this.#place.item;
        const key = this.#place.options.get('key');
        const parts = await this.#session.call('ELATERS', 'PREFIX', stream, 'COUNT', 1).then(({deadlines}) => {
            const pending = deadlines.find((one) => text(one.stream_id) === stream && (!key || text(one.partition_key) === key));
            return pending ? [element('a', {href: address('deadlines', null, {prefix: stream})}, 'Pending deadline'), ': ',
                element('strong', {}, element('bdi', {}, text(pending.event_name))), ` is due at ${time(pending.due)}.`] : [];
        }, (problem) => [`The stream may have a pending deadline. ${explain(problem)}`]);
        if (mine === this.#run) {
            showLine(this.#deadline, parts);
        }
    }

    #isOldestFirst() {
        return this.#place.options.get('direction') === 'oldest';
    }

    #turn() {
        slip(changed(this.#place, {direction: this.#isOldestFirst() ? null : 'oldest'}));
    }

    #filter() {
        // The user may have left the view since the last key.
        if (this.element.isConnected) {
            slip(changed(this.#place, {find: this.#find.value, ...this.#times.options}));
        }
    }

    #showRange({from, to}) {
        this.#range.hidden = !from && !to;
        this.#range.replaceChildren(
            `Versions ${from ?? 0} to ${to ?? 'latest'}. `,
            element('a', {href: changed(this.#place, {from: null, to: null})}, 'Show all'));
    }

    async #load() {
        this.#run = Symbol('load');
        this.#newest = null;
        showLine(this.#newer, []);
        showLine(this.#deadline, []);
        this.#repetition = new Repetition(() => this.#check());
        this.#repetition.start();
        this.#events = [];
        this.#next = null;
        this.#hasMore = true;
        this.#isReading = false;
        this.#list.toTop();
        this.#list.show(0);
        await this.#more();
    }

    /** Reads on until there is something to show or nothing more. */
    async #more() {
        const mine = this.#run;
        if (mine === null || this.#isReading || !this.#hasMore) {
            return;
        }
        this.#isReading = true;
        const length = this.#events.length;
        try {
            while (mine === this.#run && this.#hasMore && this.#events.length < length + 20) {
                this.#said.textContent = this.#events.length ? `${this.#found()} …` : 'Loading …';
                await this.#readPage(mine);
                // The next page may take long, as one event can fill it.
                if (mine === this.#run) {
                    this.#list.show(this.#events.length, {isChanged: false});
                }
            }
        } catch (problem) {
            if (mine === this.#run) {
                this.#said.replaceChildren(failure(problem, () => this.#more()));
            }
            return;
        } finally {
            if (mine === this.#run) {
                this.#isReading = false;
            }
        }
        if (mine === this.#run) {
            if (length === 0) {
                this.#list.reveal(this.#events.findIndex((event) => this.#isCurrent(event)));
            }
            this.#said.textContent = this.#found();
            if (this.#newest === -1 && !this.#place.options.has('key')) {
                await this.#findKey(mine);
            }
        }
    }

    /** An address without a key means the stream of the default one; where there is none, the first of that name. */
    async #findKey(mine) {
        const page = await this.#session.call('ESTREAMS', 'PREFIX', this.#place.item, 'COUNT', 1).catch((problem) => {
            if (mine === this.#run) {
                this.#said.append(` It may exist with another partition key, but that check failed. ${explain(problem)}`);
            }
        });
        const [stream] = page?.streams ?? [];
        if (mine === this.#run && stream && text(stream.stream_id) === this.#place.item) {
            slip(changed(this.#place, {key: text(stream.partition_key)}));
        }
    }

    async #readPage(mine) {
        const options = this.#place.options;
        const number = (name) => options.has(name) ? Number(options.get(name)) : null;
        const newestFirst = !this.#isOldestFirst();
        const ends = [number('from'), number('to')];
        const [first, to] = newestFirst ? ends.reverse() : ends;
        const filter = {since: number('since'), until: number('until'), find: options.get('find'), preview: BEGINNING_BYTES};
        await this.#deletions.ready;
        if (mine !== this.#run) {
            return;
        }
        const newest = this.#newest ?? await this.#readNewest();
        const page = await pageOf(this.#session, this.#place.item,
            {newestFirst, from: this.#next ?? first, to, count: PAGE, key: options.get('key'), filter});
        if (mine === this.#run) {
            this.#newest = Math.max(newest, ...page.events.map((event) => Number(event.stream_version)));
            this.#events.push(...this.#deletions.apply(page.events).map(beginningOf));
            this.#next = page.next;
            this.#hasMore = page.next !== null;
        }
    }

    #found() {
        const length = this.#events.length;
        const {find, since, until, from, to} = Object.fromEntries(this.#place.options);
        return length === 0 ? find || since || until || from || to ? 'No events match the filters.' : 'This stream has no events.'
            : counted(length, 'event') + (this.#hasMore ? ', scroll for more' : '');
    }

    #isCurrent({stream_version: version}) {
        return String(version) === this.#place.options.get('event');
    }

    #row(index) {
        const event = this.#events[index];
        return element('a', {class: isErased(event) ? 'row erased' : 'row', href: changed(this.#place, {event: event.stream_version}),
            'aria-current': this.#isCurrent(event) ? 'true' : null},
            element('span', {class: 'line'}, element('strong', {}, element('bdi', {}, titleOf(event))),
                element('small', {}, element('span', {}, `${event.stream_version} · `, element('time', {}, time(event.timestamp))))),
            element('code', {}, isErased(event) ? 'erased' : preview(event.payload)));
    }
}

/** Leaves a line with the same text alone, so that its link keeps the focus. */
function showLine(line, parts) {
    line.hidden = parts.length === 0;
    if (line.textContent !== parts.map((part) => part.textContent ?? part).join('')) {
        line.replaceChildren(...parts);
    }
}
