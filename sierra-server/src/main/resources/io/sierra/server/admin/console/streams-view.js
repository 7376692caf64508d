import {agoElement} from './ago.js';
import {appendButton} from './append-button.js';
import {Catalogue, MOST_SORTED, patiently} from './catalogue.js';
import {calmly, choice, element, failure, field} from './dom.js';
import {EventView, placeOfEvent, UUID} from './event-view.js';
import {eventById} from './events.js';
import {address, changed, slip} from './place.js';
import {SystemStreamsToggle} from './system-streams.js';
import {count, counted} from './text.js';
import {Timeline} from './timeline.js';
import {Upkeep} from './upkeep.js';
import {VirtualList} from './virtual-list.js';

const ORDERS = [['', 'by name'], ['size', 'most events first'], ['time', 'latest event first']];

/** All streams, the one that was chosen as a timeline, and an event of it. */
export class StreamsView {
    #session;
    #place = null;
    #searched = null;
    #streams = [];
    #catalogue = null;
    #list = new VirtualList({name: 'Streams', rowHeight: 52, row: (index) => this.#row(index),
        onEnd: () => this.#more()});
    #said = element('p', {class: 'said', role: 'status'});
    #find = element('input', {type: 'search', placeholder: 'any part', autocomplete: 'off',
        spellcheck: 'false', autocapitalize: 'off', input: calmly(() => this.#search())});
    #order = choice({change: () => this.#search()}, ORDERS, '');
    #system = new SystemStreamsToggle(() => this.#search());
    #timeline;
    #event;
    #upkeep;

    constructor(session) {
        this.#session = session;
        const refresh = () => {
            this.#timeline.refresh();
            this.#event.refresh();
        };
        const refreshAll = () => {
            this.#searched = null;
            this.update(this.#place);
            refresh();
        };
        this.#timeline = new Timeline(session, refreshAll);
        this.#event = new EventView(session, refresh);
        this.#upkeep = new Upkeep(session);
        const append = appendButton(session, () => ({stream: this.#place.item, key: this.#place.options.get('key')}), (event) => {
            refreshAll();
            location.hash = placeOfEvent(event);
        });
        this.element = element('div', {class: 'panes streams'},
            element('section', {class: 'pane', tabindex: '-1', 'aria-labelledby': 'streams-title'},
                element('div', {class: 'line'}, element('h1', {id: 'streams-title'}, 'Streams'), append),
                element('form', {role: 'search', submit: (event) => event.preventDefault()},
                    field('Stream or event ID', this.#find), field('Sort', this.#order)),
                element('div', {class: 'line'}, this.#said, this.#system.element), this.#list.element),
            this.#timeline.element, this.#event.element, this.#upkeep.element);
    }

    /** Shows what an address says. */
    update(place) {
        const hadFocus = this.element.contains(document.activeElement);
        this.#place = place;
        // It was the beginning of an id once, and addresses are kept.
        const prefix = (place.options.get('prefix') ?? '').trim();
        const order = place.options.get('order') ?? '';
        const system = place.options.get('system');
        const isOpen = place.item !== null;
        const event = place.options.get('event');
        document.title = `${place.item ?? 'Streams'} · SierraDB`;
        this.element.dataset.level = event === null ? isOpen ? 'stream' : 'list' : 'event';
        if (this.#searched !== `${system} ${order} ${prefix}`) {
            this.#searched = `${system} ${order} ${prefix}`;
            if (document.activeElement !== this.#find) {
                this.#find.value = prefix;
            }
            this.#order.value = order;
            this.#system.value = system;
            void this.#load(prefix, order);
        } else {
            this.#list.show(this.#streams.length);
        }
        this.#timeline.update(place);
        this.#event.update(place);
        if (this.element.dataset.level === 'list') {
            this.#upkeep.start();
        } else {
            this.#upkeep.stop();
        }
        if (hadFocus) {
            this.#keepFocus();
        }
    }

    /** In a narrow window what was clicked is gone, and the keyboard is to go on with what came. */
    #keepFocus() {
        const focused = document.activeElement;
        if (!this.element.contains(focused) || focused.getClientRects().length === 0) {
            [...this.element.children].findLast((pane) => pane.getClientRects().length > 0)?.focus();
        }
    }

    close() {
        this.#upkeep.stop();
        this.#searched = null;
    }

    #search() {
        slip(changed(this.#place, {prefix: this.#find.value, order: this.#order.value, system: this.#system.value}));
    }

    async #load(prefix, order) {
        const mine = this.#searched;
        const isWanted = () => this.#searched === mine;
        const catalogue = new Catalogue(this.#session, prefix, this.#system.value);
        this.#said.textContent = 'Loading …';
        try {
            const event = UUID.test(prefix) ? await eventById(this.#session, prefix) : null;
            if (event && isWanted()) {
                location.hash = placeOfEvent(event);
                return;
            }
            await patiently(() => catalogue.more(), isWanted, (problem) => {
                this.#said.textContent = problem.message;
            });
            const streams = order ? await catalogue.sorted(order, isWanted) : catalogue.streams;
            if (isWanted()) {
                this.#catalogue = order ? null : catalogue;
                this.#streams = streams;
                this.#list.toTop();
                this.#list.show(streams.length);
                this.#tell(catalogue.hasMore, order);
                // Who searches goes on from the first.
                if (!this.element.contains(document.activeElement)) {
                    this.#list.reveal(streams.findIndex((stream) => this.#isCurrent(stream)));
                }
            }
        } catch (problem) {
            if (isWanted()) {
                this.#streams = [];
                this.#list.show(0);
                this.#said.replaceChildren(failure(problem, () => this.#load(prefix, order)));
            }
        }
    }

    async #more() {
        const catalogue = this.#catalogue;
        if (!catalogue?.hasMore) {
            return;
        }
        try {
            await catalogue.more();
        } catch (problem) {
            this.#said.replaceChildren(failure(problem, () => this.#more()));
            return;
        }
        if (catalogue === this.#catalogue) {
            this.#list.show(catalogue.streams.length, {isChanged: false});
            this.#tell(catalogue.hasMore, '');
        }
    }

    #tell(hasMore, order) {
        const length = this.#streams.length;
        if (length === 0 && hasMore) {
            this.#said.textContent = `Searching … ${counted(this.#catalogue?.read ?? 0, 'stream')} scanned`;
        } else if (length === 0) {
            this.#said.replaceChildren(...this.#find.value ? ['No stream ID contains this text.']
                : ['There are no streams yet. Append an event to create one: ', element('code', {}, 'EAPPEND user-1 Registered')]);
        } else if (hasMore && order) {
            this.#said.textContent = `Only the first ${count(MOST_SORTED)} streams by name are sorted. Narrow the search to find others.`;
        } else {
            this.#said.textContent = counted(length, 'stream') + (hasMore ? this.#find.value ? ', searching for more …' : ', scroll for more' : '');
        }
    }

    #isCurrent({stream_id: id, partition_key: key}) {
        return id === this.#place.item && (this.#place.options.get('key') ?? key) === key;
    }

    #row(index) {
        const stream = this.#streams[index];
        const {prefix, order, system} = Object.fromEntries(this.#place.options);
        const key = stream.partition_key;
        return element('a', {class: 'row', href: address('streams', stream.stream_id, {prefix, order, system, key}),
            'aria-current': this.#isCurrent(stream) ? 'true' : null},
            element('strong', {}, element('bdi', {}, stream.stream_id)),
            element('small', {}, element('span', stream.hasNamesake ? {title: `partition_key ${key}`} : {},
                counted(Number(stream.events), 'event'), stream.hasNamesake ? ` · key ${key}` : ''),
                agoElement(stream.timestamp)));
    }
}

