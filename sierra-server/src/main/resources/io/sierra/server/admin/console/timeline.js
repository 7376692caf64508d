import {preview} from './content.js';
import {calmly, element, emptiness, failure, field} from './dom.js';
import {EraseButton} from './erase-button.js';
import {BEGINNING_BYTES, beginningOf, isErased, pageOf, titleOf} from './events.js';
import {address, changed, slip} from './place.js';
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
    #state = element('a', {}, 'State');
    #erase;
    #trim;

    /** @param onErased told when events were erased or trimmed here */
    constructor(session, onErased) {
        this.#session = session;
        this.#erase = new EraseButton(session, 'Erase …', onErased);
        this.#trim = new TrimButton(session, onErased);
        this.#body = element('div', {class: 'body'},
            element('form', {submit: (event) => event.preventDefault()},
                field('Contains', this.#find), this.#times.fields),
            this.#times.spans, this.#range, this.#deadline,
            element('div', {class: 'line'}, this.#said, this.#direction), this.#list.element);
        this.element = element('section', {class: 'pane timeline', tabindex: '-1', 'aria-labelledby': 'timeline-title'},
            this.#back, element('div', {class: 'line'}, this.#title,
                element('span', {class: 'line'}, this.#state, this.#erase.element, this.#trim.element)), this.#body);
    }

    /** Reads the events again. */
    refresh() {
        this.#shown = null;
        this.update(this.#place);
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
        if (document.activeElement !== this.#find) {
            this.#find.value = own.find ?? '';
        }
        this.#times.show(own);
        this.#direction.textContent = this.#isOldestFirst() ? 'Oldest first ↑' : 'Newest first ↓';
        this.#showRange(own);
        void this.#load();
        void this.#showDeadline(wanted, target);
    }

    /** Shows nothing to a user who may not list deadlines. */
    async #showDeadline(wanted, {stream, key}) {
        this.#deadline.hidden = true;
        const page = await this.#session.call('ELATERS', 'PREFIX', stream, 'COUNT', 1).catch(() => null);
        const pending = page?.deadlines.find((one) => text(one.stream_id) === stream && (!key || text(one.partition_key) === key));
        if (pending && wanted === this.#shown) {
            this.#deadline.replaceChildren(element('a', {href: address('deadlines', null, {prefix: stream})}, 'Pending deadline'), ': ',
                element('strong', {}, element('bdi', {}, text(pending.event_name))), ` is due at ${time(pending.due)}.`);
            this.#deadline.hidden = false;
        }
    }

    #isOldestFirst() {
        return this.#place.options.get('direction') === 'oldest';
    }

    #turn() {
        slip(changed(this.#place, {direction: this.#isOldestFirst() ? null : 'oldest'}));
    }

    #filter() {
        slip(changed(this.#place, {find: this.#find.value, ...this.#times.options}));
    }

    #showRange({from, to}) {
        this.#range.hidden = !from && !to;
        this.#range.replaceChildren(
            `Versions ${from ?? 0} to ${to ?? 'latest'}. `,
            element('a', {href: changed(this.#place, {from: null, to: null})}, 'Show all'));
    }

    async #load() {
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
        const mine = this.#shown;
        if (this.#isReading || !this.#hasMore) {
            return;
        }
        this.#isReading = true;
        const length = this.#events.length;
        try {
            while (mine === this.#shown && this.#hasMore && this.#events.length < length + 20) {
                this.#said.textContent = this.#events.length ? `${this.#found()} …` : 'Loading …';
                await this.#readPage(mine);
                // The next page may take long, as one event can fill it.
                if (mine === this.#shown) {
                    this.#list.show(this.#events.length, {isChanged: false});
                }
            }
        } catch (problem) {
            if (mine === this.#shown) {
                this.#said.replaceChildren(failure(problem, () => this.#more()));
            }
            return;
        } finally {
            if (mine === this.#shown) {
                this.#isReading = false;
            }
        }
        if (mine === this.#shown) {
            if (length === 0) {
                this.#list.reveal(this.#events.findIndex((event) => this.#isCurrent(event)));
            }
            this.#said.textContent = this.#found();
            if (this.#events.length === 0 && !this.#place.options.has('key')) {
                await this.#findKey(mine);
            }
        }
    }

    /** An address without a key means the stream of the default one; where there is none, the first of that name. */
    async #findKey(mine) {
        const page = await this.#session.call('ESTREAMS', 'PREFIX', this.#place.item, 'COUNT', 1).catch(() => null);
        const [stream] = page?.streams ?? [];
        if (mine === this.#shown && stream && text(stream.stream_id) === this.#place.item) {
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
        const page = await pageOf(this.#session, this.#place.item,
            {newestFirst, from: this.#next ?? first, to, count: PAGE, key: options.get('key'), filter});
        if (mine === this.#shown) {
            this.#events.push(...page.events.map(beginningOf));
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
