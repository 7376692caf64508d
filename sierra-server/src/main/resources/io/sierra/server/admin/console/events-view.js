import {copyButton, quoted, redisCli} from './copy.js';
import {preview} from './content.js';
import {calmly, element, field, setText} from './dom.js';
import {EventList} from './event-list.js';
import {placeOfEvent} from './event-view.js';
import {isErased, titleOf} from './events.js';
import {GapNotice} from './gap-notice.js';
import {ifReadable} from './permissions.js';
import {changed, slip} from './place.js';
import {named} from './question.js';
import {isListed, SystemStreamsToggle} from './system-streams.js';
import {clock, count, counted, time} from './text.js';
import {TimeRange} from './time-field.js';
import {VirtualList} from './virtual-list.js';

/** Subscriptions deliver these system streams only if the prefix selects them. */
const UNFOLLOWED = ['$pending-', '$deadline-'];

/** The events of all streams, the newest first, and each new one as it comes. */
export class EventsView {
    #session;
    #place = null;
    #wanted = null;
    #events = null;
    #isPaused = false;
    #prefix = searchField('e.g. user-', () => this.#filter());
    #names = searchField('e.g. Placed Paid', () => this.#filter());
    #find = searchField('text in any field', () => this.#filter());
    #times = new TimeRange(() => this.#filter());
    #system = new SystemStreamsToggle(() => this.#filter());
    #direction = element('button', {type: 'button', click: () => this.#turn()});
    #pause = element('button', {type: 'button', 'aria-pressed': 'false', click: () => this.#halt()}, 'Pause');
    #search = element('button', {type: 'button', hidden: true, click: () => this.#events.toggleSearch()}, 'Stop');
    #command = copyButton('Copy as redis-cli command', () => this.#asCommand(),
        {title: 'The command has no end time, and grep only approximates the filters.'});
    #said = element('p', {class: 'said', role: 'status'});
    #range = element('p', {class: 'range', hidden: true});
    #correlation = element('p', {class: 'range correlation', hidden: true});
    #unfollowed = element('p', {class: 'range', hidden: true},
        `New records of ${UNFOLLOWED.join(' and ')} streams appear live only with one of these prefixes.`);
    #gap = new GapNotice(() => this.reload());
    #list = new VirtualList({name: 'Events', rowHeight: 58, row: (index) => this.#row(index), onEnd: () => this.#events?.more()});

    constructor(session) {
        this.#session = session;
        this.element = element('section', {class: 'pane events', 'aria-labelledby': 'events-title'},
            element('div', {class: 'line'}, element('h1', {id: 'events-title'}, 'Events'), this.#times.spans),
            element('form', {role: 'search', submit: (event) => event.preventDefault()},
                field('Contains', this.#find), field('Stream prefix', this.#prefix), field('Event names', this.#names),
                this.#times.fields),
            this.#range, this.#correlation, this.#unfollowed, this.#gap.element,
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
            if (input.value !== (value ?? '')) {
                input.value = value ?? '';
            }
        }
        this.#times.show(options);
        this.#system.value = options.system;
        this.#direction.textContent = options.direction === 'oldest' ? 'Oldest first ↑' : 'Newest first ↓';
        const scope = this.#scope(options);
        this.#showRange(scope);
        this.#showCorrelation(scope);
        this.#unfollowed.hidden = !UNFOLLOWED.some((id) => id.startsWith(scope.prefix ?? '') && id !== scope.prefix && isListed(id, scope));
        this.#load(scope);
    }

    /** Reads the events again. */
    reload() {
        this.#load(this.#scope(Object.fromEntries(this.#place.options)));
    }

    /** States the time range of a text search, because more matches may lie outside the range. */
    #showRange({find, correlation, since, until}) {
        const bounds = [...since === null ? [] : [`from ${time(since)}`], ...until === null ? [] : [`until ${time(until)}`]];
        this.#range.hidden = !(find || correlation) || bounds.length === 0;
        this.#range.replaceChildren(`This search covers only the events ${bounds.join(' ')}. `,
            element('a', {href: changed(this.#place, {since: null, until: null})}, 'Search all history'));
    }

    #showCorrelation({correlation}) {
        this.#correlation.hidden = !correlation;
        this.#correlation.replaceChildren('Only events with the correlation ID ', named(correlation), ' are shown. ',
            element('a', {href: changed(this.#place, {correlation: null})}, 'Remove this filter'));
    }

    #scope({prefix, names, find, correlation, since, until, direction, system}) {
        const number = (value) => value === undefined ? null : Number(value);
        return {prefix, find, correlation, names: (names ?? '').split(/[\s,]+/).filter(Boolean), since: number(since), until: number(until),
            newestFirst: direction !== 'oldest', system};
    }

    close() {
        this.#events?.close();
    }

    #filter() {
        // The user may have left the view since the last key.
        if (this.element.isConnected) {
            slip(changed(this.#place, {prefix: this.#prefix.value, names: this.#names.value, find: this.#find.value,
                system: this.#system.value, ...this.#times.options}));
        }
    }

    #turn() {
        slip(changed(this.#place, {direction: this.#place.options.get('direction') === 'oldest' ? null : 'oldest'}));
    }

    #load(scope) {
        this.#events?.close();
        this.#events = new EventList(this.#session, scope, (change) => this.#show(change));
        this.#events.isPaused = this.#isPaused;
        this.#list.toTop();
        this.#show();
    }

    #halt() {
        this.#isPaused = !this.#isPaused;
        this.#events.isPaused = this.#isPaused;
        this.#pause.setAttribute('aria-pressed', String(this.#isPaused));
        this.#pause.textContent = this.#isPaused ? 'Resume' : 'Pause';
        this.#show({isChanged: false});
    }

    #show(change) {
        const events = this.#events;
        this.#list.show(events.length, change);
        this.#gap.show(events.gap);
        this.#pause.hidden = !events.isFollowing;
        this.#search.hidden = events.hasFailed || !isSearching(events);
        setText(this.#search, events.isStopped ? 'Continue search' : 'Stop');
        setText(this.#said, statusOf(events, this.#session));
    }

    /** Everything since the first time that is asked for, and what comes, as any client can have it. */
    #asCommand() {
        const {prefix, names, find, correlation, since} = this.#scope(Object.fromEntries(this.#place.options));
        const from = `?from=${since === null ? 0 : new Date(since).toISOString()}`;
        const literalPrefix = prefix?.replace(/[*?[\]\\]/g, '\\$&');
        const command = redisCli(this.#session,
            ...prefix ? ['PSUBSCRIBE', `sierra:stream:${literalPrefix}*${from}`] : ['SUBSCRIBE', `sierra:all${from}`]);
        const ofNames = names.flatMap((name) => ['-e', `"event_name":${JSON.stringify(name)}`]);
        const ofText = (wanted) => spellingsOf(wanted).flatMap((form) => ['-e', form]).map(quoted).join(' ');
        return [command, ...names.length ? [`grep --line-buffered -F ${ofNames.map(quoted).join(' ')}`] : [],
            ...find ? [`grep --line-buffered -iF ${ofText(find)}`] : [],
            ...correlation ? [`grep --line-buffered -wF ${ofText(correlation)}`] : []].join(' | ');
    }

    #row(index) {
        const event = this.#events.at(index);
        return element('a', {class: isErased(event) ? 'row erased' : 'row', href: placeOfEvent(event)},
            element('span', {class: 'line'}, element('strong', {}, element('bdi', {}, event.stream_id)),
                element('small', {}, element('bdi', {}, titleOf(event)), element('time', {}, clock(event.timestamp)))),
            element('code', {}, isErased(event) ? 'erased' : preview(event.payload)));
    }
}

function isSearching({history, isReading, isStopped}) {
    return (isReading || isStopped) && history.hasMore;
}

function statusOf(events, session) {
    const {history, length} = events;
    if (events.hasFailed) {
        return '';
    }
    if (history === null) {
        return 'Loading …';
    }
    if (isSearching(events)) {
        const reached = history.reached === null ? '' : `, reached ${time(history.reached)}`;
        return `${counted(length, 'event')} found, ${count(history.read)} scanned${reached}${events.isReading ? ' …' : ''}`;
    }
    return [length === 0 ? `No events yet${ifReadable(session)}` : counted(length, 'event'), ...history.hasMore ? ['scroll for more'] : [],
        ...events.isTruncated ? ['older events are no longer listed'] : [], freshnessOf(events)].join(', ');
}

function freshnessOf(events) {
    const asOf = `as of ${clock(events.time)}`;
    if (!events.isFollowing) {
        return asOf;
    }
    if (events.isPaused) {
        return `${asOf}, live updates paused`;
    }
    if (!events.isConnected) {
        return `${asOf}, waiting for the server`;
    }
    return events.isBehind ? 'catching up with new events' : 'updating live';
}

/** A message contains JSON payloads verbatim, perhaps with escapes for all but ASCII, and other text as JSON strings. */
function spellingsOf(text) {
    const json = JSON.stringify(text).slice(1, -1);
    const ascii = json.replace(/[^\0-\x7f]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
    return [...new Set([text, json, ascii])];
}

function searchField(placeholder, onChange) {
    return element('input', {type: 'search', autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', placeholder,
        input: calmly(onChange, 400)});
}
