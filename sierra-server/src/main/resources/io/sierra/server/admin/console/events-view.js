import {Arrivals} from './arrivals.js';
import {copyButton, quoted, redisCli} from './copy.js';
import {preview} from './content.js';
import {calmly, element, failure, field} from './dom.js';
import {placeOfEvent} from './event-view.js';
import {isErased, titleOf} from './events.js';
import {History} from './history.js';
import {changed, slip} from './place.js';
import {SystemStreamsToggle} from './system-streams.js';
import {clock, count, counted, time} from './text.js';
import {TimeRange} from './time-field.js';
import {VirtualList} from './virtual-list.js';

/** Stored events that are read when somebody comes to the end of the list. */
const PAGE = 100;

/** New events that are kept; the stored ones make room for them. */
const MOST_NEW = 10_000;
const DRAW_MILLIS = 200;

/** The events of all streams, the newest first, and each new one as it comes. */
export class EventsView {
    #session;
    #place = null;
    #wanted = null;
    #connection = null;
    #history = null;
    #arrivals = null;
    #new = [];
    #isReading = false;
    #isStopped = false;
    #isPaused = false;
    #timer = null;
    #prefix = searchField('e.g. user-', () => this.#filter());
    #names = searchField('e.g. Placed Paid', () => this.#filter());
    #find = searchField('text in any field', () => this.#filter());
    #times = new TimeRange(() => this.#filter());
    #system = new SystemStreamsToggle(() => this.#filter());
    #direction = element('button', {type: 'button', click: () => this.#turn()});
    #pause = element('button', {type: 'button', 'aria-pressed': 'false', click: () => this.#halt()}, 'Pause');
    #search = element('button', {type: 'button', hidden: true, click: () => this.#stopOrGoOn()}, 'Stop');
    #command = copyButton('Copy as redis-cli command', () => this.#asCommand());
    #said = element('p', {class: 'said', role: 'status'});
    #range = element('p', {class: 'range', hidden: true});
    #list = new VirtualList({name: 'Events', rowHeight: 58, row: (index) => this.#row(index), onEnd: () => this.#more()});

    constructor(session) {
        this.#session = session;
        this.element = element('section', {class: 'pane events', 'aria-labelledby': 'events-title'},
            element('div', {class: 'line'}, element('h1', {id: 'events-title'}, 'Events'), this.#times.spans),
            element('form', {role: 'search', submit: (event) => event.preventDefault()},
                field('Contains', this.#find), field('Stream prefix', this.#prefix), field('Event names', this.#names),
                this.#times.fields),
            this.#range,
            element('div', {class: 'line'}, this.#said,
                element('span', {class: 'buttons'}, this.#system.element, this.#search, this.#pause, this.#direction, this.#command)),
            this.#list.element);
    }

    update(place) {
        document.title = 'Events · SierraDB';
        this.#place = place;
        const options = Object.fromEntries(place.options);
        const wanted = JSON.stringify(options);
        if (wanted === this.#wanted) {
            return;
        }
        this.#wanted = wanted;
        for (const [input, value] of [[this.#prefix, options.prefix], [this.#names, options.names], [this.#find, options.find]]) {
            if (document.activeElement !== input) {
                input.value = value ?? '';
            }
        }
        this.#times.show(options);
        this.#system.value = options.system;
        this.#direction.textContent = options.direction === 'oldest' ? 'Oldest first ↑' : 'Newest first ↓';
        const scope = this.#scope(options);
        this.#showRange(scope);
        void this.#load(scope);
    }

    /** States the time range of a text search, because more matches may lie outside the range. */
    #showRange({find, since, until}) {
        const bounds = [...since === null ? [] : [`from ${time(since)}`], ...until === null ? [] : [`until ${time(until)}`]];
        this.#range.hidden = !find || bounds.length === 0;
        this.#range.replaceChildren(`This search covers only the events ${bounds.join(' ')}. `,
            element('a', {href: changed(this.#place, {since: null, until: null})}, 'Search all history'));
    }

    #scope({prefix, names, find, since, until, direction, system}) {
        const number = (value) => value === undefined ? null : Number(value);
        return {prefix, find, names: (names ?? '').split(/[\s,]+/).filter(Boolean), since: number(since), until: number(until),
            newestFirst: direction !== 'oldest', system};
    }

    close() {
        this.#wanted = null;
        this.#end();
    }

    #end() {
        clearInterval(this.#timer);
        this.#history?.stop();
        this.#arrivals?.close();
        this.#connection?.close();
        this.#history = null;
        this.#arrivals = null;
        this.#connection = null;
    }

    #filter() {
        slip(changed(this.#place, {prefix: this.#prefix.value, names: this.#names.value, find: this.#find.value,
            system: this.#system.value, ...this.#times.options}));
    }

    #turn() {
        slip(changed(this.#place, {direction: this.#place.options.get('direction') === 'oldest' ? null : 'oldest'}));
    }

    async #load(scope) {
        const wanted = this.#wanted;
        this.#end();
        // It opens while the page is laid out.
        const opening = this.#session.another();
        this.#new = [];
        this.#isReading = false;
        this.#isStopped = false;
        this.#list.toTop();
        this.#list.show(0);
        this.#said.textContent = 'Loading …';
        // New events come at the top, and have no end.
        const isFollowing = scope.newestFirst && scope.until === null;
        this.#pause.hidden = !isFollowing;
        try {
            const connection = await opening;
            if (wanted !== this.#wanted) {
                connection.close();
                return;
            }
            this.#connection = connection;
            // Before anything is read, so that no event is missed in between.
            const arrivals = isFollowing ? await Arrivals.begin(connection, scope,
                (event) => this.#history?.has(event) ?? false, (reason) => wanted === this.#wanted && this.#fail(reason)) : null;
            if (wanted !== this.#wanted) {
                return;
            }
            this.#arrivals = arrivals;
            this.#history = new History(connection, scope, (event) => arrivals?.has(event) ?? false);
            if (arrivals) {
                this.#timer = setInterval(() => this.#draw(), DRAW_MILLIS);
            }
            await this.#more();
        } catch (problem) {
            if (wanted === this.#wanted) {
                this.#fail(problem);
            }
        }
    }

    #fail(problem) {
        this.#end();
        this.#search.hidden = true;
        this.#said.replaceChildren(failure(problem, () => {
            this.#wanted = null;
            this.update(this.#place);
        }));
    }

    /** Reads older events, or newer ones if the oldest are first. */
    async #more() {
        const history = this.#history;
        if (!history?.hasMore || this.#isReading || this.#isStopped) {
            return;
        }
        this.#isReading = true;
        try {
            await history.more(PAGE, () => history === this.#history && this.#show());
        } catch (problem) {
            if (history === this.#history) {
                this.#fail(problem);
            }
            return;
        }
        if (history === this.#history) {
            this.#isReading = false;
            this.#show();
        }
    }

    #stopOrGoOn() {
        this.#isStopped = !this.#isStopped;
        if (this.#isStopped) {
            this.#history.stop();
        }
        void this.#more();
    }

    /** Shows what was found further down. */
    #show() {
        this.#list.show(this.#new.length + this.#history.events.length, {isChanged: false});
        this.#tell();
    }

    #draw() {
        if (this.#isPaused) {
            return;
        }
        const added = this.#arrivals.take();
        if (added.length === 0) {
            return;
        }
        this.#new.push(...added);
        if (this.#new.length > 2 * MOST_NEW) {
            this.#new.splice(0, this.#new.length - MOST_NEW);
            this.#history.stop();
            this.#history.events = [];
            this.#history.hasMore = false;
        }
        this.#list.show(this.#new.length + this.#history.events.length, {added: added.length});
        this.#tell();
    }

    #halt() {
        this.#isPaused = !this.#isPaused;
        this.#pause.setAttribute('aria-pressed', String(this.#isPaused));
        this.#pause.textContent = this.#isPaused ? 'Resume' : 'Pause';
        this.#tell();
    }

    #tell() {
        const {events, read, reached, hasMore} = this.#history;
        this.#search.hidden = !(this.#isReading || this.#isStopped) || !hasMore;
        this.#search.textContent = this.#isStopped ? 'Continue search' : 'Stop';
        const found = this.#new.length + events.length;
        this.#said.textContent = this.#isReading || (this.#isStopped && hasMore)
            ? `${counted(found, 'event')} found, ${count(read)} scanned${reached === null ? '' : `, reached ${time(reached)}`}${this.#isReading ? ' …' : ''}`
            : [found === 0 ? 'No events yet' : counted(found, 'event'), ...hasMore ? ['scroll for more'] : [],
                ...this.#isPaused ? ['live updates paused'] : this.#arrivals ? ['updating live'] : []].join(', ');
    }

    /** Everything since the first time that is asked for, and what comes, as any client can have it. */
    #asCommand() {
        const {prefix, names, find, since} = this.#scope(Object.fromEntries(this.#place.options));
        const from = `?from=${since === null ? 0 : new Date(since).toISOString()}`;
        const literalPrefix = prefix?.replace(/[*?[\]\\]/g, '\\$&');
        const command = redisCli(this.#session,
            ...prefix ? ['PSUBSCRIBE', `sierra:stream:${literalPrefix}*${from}`] : ['SUBSCRIBE', `sierra:all${from}`]);
        const ofNames = names.flatMap((name) => ['-e', `"event_name":${JSON.stringify(name)}`]);
        // A message contains JSON payloads verbatim, and all other text as JSON strings.
        const ofText = [...new Set(find ? [find, JSON.stringify(find).slice(1, -1)] : [])].flatMap((form) => ['-e', form]);
        return [command, ...names.length ? [`grep --line-buffered -F ${ofNames.map(quoted).join(' ')}`] : [],
            ...find ? [`grep --line-buffered -iF ${ofText.map(quoted).join(' ')}`] : []].join(' | ');
    }

    #row(index) {
        const event = this.#new.at(-1 - index) ?? this.#history.events[index - this.#new.length];
        return element('a', {class: isErased(event) ? 'row erased' : 'row', href: placeOfEvent(event)},
            element('span', {class: 'line'}, element('strong', {}, element('bdi', {}, event.stream_id)),
                element('small', {}, element('bdi', {}, titleOf(event)), element('time', {}, clock(event.timestamp)))),
            element('code', {}, isErased(event) ? 'erased' : preview(event.payload)));
    }
}

function searchField(placeholder, onChange) {
    return element('input', {type: 'search', autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', placeholder,
        input: calmly(onChange, 400)});
}
