import {agoElement} from './ago.js';
import {appendButton} from './append-button.js';
import {Catalogue, MOST_SORTED, patiently} from './catalogue.js';
import {Deletions} from './deletions.js';
import {calmly, choice, element, failure, field} from './dom.js';
import {explain} from './errors.js';
import {EventView, placeOfEvent, UUID} from './event-view.js';
import {eventById} from './events.js';
import {ifReadable} from './permissions.js';
import {address, changed, slip} from './place.js';
import {Repetition} from './repetition.js';
import {SystemStreamsToggle} from './system-streams.js';
import {clock, count, counted} from './text.js';
import {Timeline} from './timeline.js';
import {Upkeep} from './upkeep.js';
import {VirtualList} from './virtual-list.js';

const ORDERS = [['', 'by name'], ['size', 'most events first'], ['time', 'latest event first']];

/** All streams, the one that was chosen as a timeline, and an event of it. */
export class StreamsView {
    #session;
    #pendingReads = 0;
    #place = null;
    #searched = null;
    #streams = [];
    #catalogue = null;
    #repetition = new Repetition(() => this.#refreshList());

    /** Identifies the current load of the list, so that late replies to an earlier one are ignored. */
    #run = null;

    /** The id and key of the stream whose deletions are followed. */
    #followed = null;
    #deletions = null;
    #list = new VirtualList({name: 'Streams', rowHeight: 52, row: (index) => this.#row(index),
        onEnd: () => this.#more()});
    #said = element('p', {class: 'said', role: 'status'});
    #time = element('span');
    #asOf = element('p', {class: 'range as-of', hidden: true}, this.#time, ' ',
        element('button', {type: 'button', class: 'link', click: () => this.reload()}, 'Refresh'));
    #find = element('input', {type: 'search', placeholder: 'any part', autocomplete: 'off',
        spellcheck: 'false', autocapitalize: 'off', input: calmly(() => this.#search())});
    #order = choice({change: () => this.#search()}, ORDERS, '');
    #system = new SystemStreamsToggle(() => this.#search());
    #timeline;
    #event;
    #upkeep;

    constructor(session) {
        this.#session = session;
        this.#timeline = new Timeline(session, () => this.reload());
        this.#event = new EventView(session, () => this.reload());
        this.#upkeep = new Upkeep(session);
        const append = appendButton(session, () => ({stream: this.#place.item, key: this.#place.options.get('key')}), (event) => {
            this.reload();
            location.hash = placeOfEvent(event);
        });
        this.element = element('div', {class: 'panes streams'},
            element('section', {class: 'pane', tabindex: '-1', 'aria-labelledby': 'streams-title'},
                element('div', {class: 'line'}, element('h1', {id: 'streams-title'}, 'Streams'), append),
                element('form', {role: 'search', submit: (event) => event.preventDefault()},
                    field('Stream or event ID', this.#find), field('Sort', this.#order)),
                element('div', {class: 'line'}, this.#said, this.#system.element), this.#asOf, this.#list.element),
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
            if (this.#find.value.trim() !== prefix) {
                this.#find.value = prefix;
            }
            this.#order.value = order;
            this.#system.value = system;
            void this.#load(prefix, order);
        } else {
            this.#list.show(this.#streams.length);
        }
        this.#repetition.start();
        this.#followDeletions(place.item, place.options.get('key'));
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

    /** Reads everything again. */
    reload() {
        // A dialog can finish after the user has left the view.
        if (this.element.isConnected) {
            this.#searched = null;
            this.#followed = null;
            this.update(this.#place);
        }
    }

    #followDeletions(stream, key) {
        const followed = JSON.stringify([stream, key]);
        if (followed !== this.#followed) {
            this.#followed = followed;
            this.#deletions?.close();
            this.#deletions = stream === null ? null : new Deletions(this.#session, {stream, key});
            this.#timeline.follow(this.#deletions);
            this.#event.follow(this.#deletions);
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
        this.#repetition.stop();
        this.#timeline.close();
        this.#deletions?.close();
        this.#run = null;
        this.#catalogue = null;
    }

    /** An event id opens its event as a new page, so that Back returns to the list as it was. */
    async #search() {
        const typed = this.#find.value;
        // If the lookup fails, the list repeats it and shows the failure.
        const event = await this.#eventWithId(typed.trim()).catch(() => null);
        if (!this.element.isConnected || typed !== this.#find.value) {
            return;
        }
        if (event) {
            this.#find.value = this.#place.options.get('prefix') ?? '';
            location.hash = placeOfEvent(event);
        } else {
            slip(changed(this.#place, {prefix: typed, order: this.#order.value, system: this.#system.value}));
        }
    }

    async #eventWithId(text) {
        return UUID.test(text) ? await eventById(this.#session, text) : null;
    }

    async #load(prefix, order) {
        const mine = Symbol('load');
        const isWanted = () => this.#run === mine;
        const catalogue = new Catalogue(this.#session, prefix, this.#system.value);
        this.#run = mine;
        this.#catalogue = null;
        this.#said.textContent = 'Loading …';
        try {
            const event = await this.#eventWithId(prefix);
            if (event && isWanted()) {
                // This address redirects, so it must not stay in the history.
                slip(placeOfEvent(event));
                return;
            }
            await patiently(() => catalogue.more(), isWanted, (problem) => {
                this.#said.textContent = explain(problem);
            });
            const streams = order ? await catalogue.sorted(order, isWanted) : catalogue.streams;
            if (isWanted()) {
                this.#catalogue = catalogue;
                this.#streams = streams;
                this.#list.toTop();
                this.#list.show(streams.length);
                this.#tell();
                // Who searches goes on from the first.
                if (!this.element.contains(document.activeElement)) {
                    this.#list.reveal(streams.findIndex((stream) => this.#isCurrent(stream)));
                }
            }
        } catch (problem) {
            if (isWanted()) {
                this.#streams = [];
                this.#list.show(0);
                this.#asOf.hidden = true;
                this.#said.replaceChildren(failure(problem, () => this.#load(prefix, order)));
            }
        }
    }

    /** Keeps a small list current. A large one only states its time. */
    async #refreshList() {
        const old = this.#catalogue;
        const isWanted = () => old === this.#catalogue && old.isSmall;
        if (!old?.isSmall) {
            return;
        }
        try {
            const catalogue = await old.again();
            const streams = this.#order.value ? await catalogue.sorted(this.#order.value, isWanted) : catalogue.streams;
            if (isWanted()) {
                const isChanged = summaryOf(streams) !== summaryOf(this.#streams);
                this.#catalogue = catalogue;
                this.#streams = streams;
                this.#list.show(streams.length, {isChanged});
                this.#tell();
            }
        } catch (problem) {
            if (isWanted()) {
                this.#said.replaceChildren(failure(problem));
            }
        }
    }

    async #more() {
        const catalogue = this.#catalogue;
        if (!catalogue?.hasMore || this.#order.value) {
            return;
        }
        this.#pendingReads++;
        try {
            await catalogue.more();
        } catch (problem) {
            if (catalogue === this.#catalogue) {
                this.#said.replaceChildren(failure(problem, () => this.#more()));
            }
            return;
        } finally {
            this.#pendingReads--;
        }
        if (catalogue === this.#catalogue) {
            this.#list.show(catalogue.streams.length, {isChanged: false});
            this.#tell();
        }
    }

    #tell() {
        const status = element('span', {}, this.#status());
        // A screen reader would announce an unchanged status again.
        if (status.textContent !== this.#said.textContent) {
            this.#said.replaceChildren(status);
        }
        this.#time.textContent = `As of ${clock(this.#catalogue.time)}.`;
        this.#asOf.hidden = false;
    }

    #status() {
        const {hasMore, read} = this.#catalogue;
        const length = this.#streams.length;
        const readable = ifReadable(this.#session);
        const find = (this.#place.options.get('prefix') ?? '').trim();
        if (length === 0 && hasMore) {
            return `Searching … ${counted(read, 'stream')} scanned`;
        }
        if (length === 0 && find) {
            return `No stream ID${readable} contains this text${UUID.test(find) ? `, and no event${readable} has this ID` : ''}.`;
        }
        if (length === 0) {
            return [`There are no streams yet${readable}. Append an event to create one: `, element('code', {}, 'EAPPEND user-1 Registered')];
        }
        if (hasMore && this.#order.value) {
            return `Only the first ${count(MOST_SORTED)} streams by name are sorted. Narrow the search to find others.`;
        }
        return counted(length, 'stream') + (hasMore ? find && this.#pendingReads > 0 ? ', searching for more …' : ', scroll for more' : '');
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

/** All that the rows show. */
function summaryOf(streams) {
    return streams.map((stream) => [stream.stream_id, stream.partition_key, stream.events, stream.timestamp]).join('\n');
}
