import {agoElement} from './ago.js';
import {Comparison, LONGEST_BYTES} from './comparison.js';
import {contentPart} from './content-part.js';
import {copyButton, redisCli} from './copy.js';
import {idsOf} from './correlation.js';
import {element, failure} from './dom.js';
import {EraseButton} from './erase-button.js';
import {eventById, isErased, pageOf, titleOf, transactionOf} from './events.js';
import {GapNotice} from './gap-notice.js';
import {ifReadable} from './permissions.js';
import {address, changed} from './place.js';
import {failureNotices} from './set-aside.js';
import {counted, isRecent, time} from './text.js';

export const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

const HOUR_MILLIS = 3_600_000;

/** One event with all that is known of it. */
export class EventView {
    #session;
    #shown = null;
    #place = null;
    #content = element('div', {class: 'body'});
    #back = element('a', {class: 'back'}, 'All events');
    #erase;
    #gap;
    #deletions = null;

    /** Identifies the current load, so that late replies to an earlier one are ignored. */
    #run = null;

    /** @param onChanged told when the stream has to be read again */
    constructor(session, onChanged) {
        this.#session = session;
        this.#erase = new EraseButton(session, 'Erase …', onChanged);
        this.#gap = new GapNotice(onChanged);
        this.element = element('section', {class: 'pane event', tabindex: '-1', 'aria-label': 'Event'},
            this.#back, this.#gap.element, this.#content);
    }

    /** Takes the Deletions of another stream, or null; the next {@link update} reads the event again. */
    follow(deletions) {
        this.#shown = undefined;
        this.#deletions = deletions;
        this.#gap.show(null);
        deletions?.addEventListener('gap', () => this.#gap.show(deletions.gap));
        // Any deletion in the stream counts, because the comparison shows a second event.
        deletions?.addEventListener('deletion', () => this.#reload());
    }

    update(place) {
        this.#place = place;
        const version = place.options.get('event');
        const key = place.options.get('key');
        this.#back.href = changed(place, {event: null});
        const wanted = version === null || place.item === null ? null : JSON.stringify([place.item, version, key]);
        if (wanted !== this.#shown) {
            this.#shown = wanted;
            this.#reload();
        }
    }

    #reload() {
        this.#run = Symbol('load');
        this.#content.replaceChildren();
        if (this.#shown !== null) {
            void this.#load(this.#place.item, Number(this.#place.options.get('event')), this.#place.options.get('key'));
        }
    }

    async #load(stream, version, key) {
        const mine = this.#run;
        try {
            await this.#deletions.ready;
            const page = await pageOf(this.#session, stream,
                {newestFirst: true, from: version, count: 1, key, filter: {preview: LONGEST_BYTES}});
            if (mine !== this.#run) {
                return;
            }
            const [event] = page.events;
            if (event?.stream_version !== version) {
                throw new Error(`The stream has no version ${version}. The event was deleted, or never existed.`);
            }
            this.#show(event);
            const header = this.#content.firstChild;
            const transaction = await transactionOf(this.#session, event);
            if (mine === this.#run && transaction.events.length > 1) {
                this.#content.append(this.#transaction(event, transaction));
            }
            const notices = await failureNotices(this.#session, event);
            if (header.isConnected) {
                header.after(...notices);
            }
        } catch (problem) {
            if (mine === this.#run) {
                this.#content.append(failure(problem, () => this.#reload()));
            }
        }
    }

    /** All of a long event, by a connection of its own: nobody else is to wait for it. */
    async #whole({stream_id: stream, stream_version: version, partition_key: key}) {
        const connection = await this.#session.another();
        try {
            const {events: [event]} = await pageOf(connection, stream, {from: version, to: version, count: 1, key});
            if (!event || isErased(event)) {
                throw new Error('The event has been erased or deleted.');
            }
            return event;
        } finally {
            connection.close();
        }
    }

    /** Payload or metadata. */
    #part(title, name, event, file) {
        return contentPart(title, event[name], event[`${name}_bytes`], async () => (await this.#whole(event))[name], file);
    }

    #show(event) {
        const {stream_id: stream, partition_key: key, stream_version: version} = event;
        void this.#erase.offer(isErased(event) ? null : {stream, key, first: version, last: version});
        this.#content.replaceChildren(...[
            element('header', {},
                element('h2', {}, element('bdi', {}, titleOf(event))),
                element('p', {}, `Version ${event.stream_version} · ${time(event.timestamp)}`, isRecent(event.timestamp) && [' · ', agoElement(event.timestamp)] || ''),
                element('p', {class: 'buttons'},
                    copyButton('Copy link', () => new URL(placeOfEvent(event), location.href).href),
                    copyButton('Copy as redis-cli command', () => redisCli(this.#session, 'EGET', event.event_id)),
                    this.#erase.element)),
            ...isErased(event) ? [element('p', {class: 'said'}, 'The payload and metadata have been erased.')] : [
                this.#part('Payload', 'payload', event, `${stream}-${version}`),
                new Comparison(this.#session, event).element,
                this.#part('Metadata', 'metadata', event, `${stream}-${version}-metadata`),
                this.#links(event)],
            this.#facts(event)].filter(Boolean));
    }

    /** Metadata often names the event that this one came of, and what all events of one cause have in common. */
    #links(event) {
        const links = [
            ...idsOf(event, 'correlationid').map(([name, id]) => [name, `events with ${id}`, () => this.#correlated(id, event)]),
            ...idsOf(event, 'causationid').filter(([, id]) => UUID.test(id) && id !== event.event_id)
                .map(([name, id]) => [name, id, () => this.#follow(id)]),
        ];
        return links.length > 0 ? element('ul', {class: 'links', 'aria-label': 'Related events'},
            links.map(([name, title, go]) => element('li', {}, `${name}: `,
                element('button', {type: 'button', class: 'link', click: ({currentTarget: button}) =>
                    go().catch((problem) => button.after(failure(problem)))}, title)))) : null;
    }

    async #follow(id) {
        const event = await eventById(this.#session, id);
        if (!event) {
            throw new Error('No event that you can read has this ID.');
        }
        location.hash = placeOfEvent(event);
    }

    /** Searches from the event that has the correlation id as its id, or else around the displayed event. */
    async #correlated(id, event) {
        const first = UUID.test(id) ? await eventById(this.#session, id) : null;
        const range = first ? {since: Math.min(first.timestamp, event.timestamp)}
            : {since: Math.max(0, event.timestamp - HOUR_MILLIS), until: event.timestamp + HOUR_MILLIS};
        location.hash = address('events', null, {correlation: id, direction: 'oldest', ...range});
    }

    #facts(event) {
        const facts = ['stream_id', 'event_id', 'transaction_id', 'partition_id', 'partition_sequence', 'partition_key'];
        const here = (options) => changed(this.#place, {...options, event: null});
        return element('details', {class: 'part', open: true}, element('summary', {}, 'IDs and position'),
            element('dl', {class: 'facts'}, facts.flatMap((name) =>
                [element('dt', {}, name), element('dd', {}, element('bdi', {}, String(event[name])),
                    copyButton('Copy', () => String(event[name]), {class: 'link', 'aria-label': `Copy ${name}`}))])),
            element('p', {class: 'line'},
                element('a', {href: here({from: event.stream_version})}, 'Events from this version'),
                element('a', {href: here({to: event.stream_version})}, 'Events up to this version')));
    }

    #transaction(event, {events: together, mayHaveMore}) {
        return element('details', {class: 'part', open: true},
            element('summary', {}, `Transaction of ${mayHaveMore ? 'at least ' : ''}${counted(together.length, 'event')}${ifReadable(this.#session)}`),
            element('ol', {class: 'transaction'}, together.map((one) => element('li', {},
                element('a', {href: placeOfEvent(one), 'aria-current': one.event_id === event.event_id ? 'true' : null},
                    element('bdi', {}, one.stream_id), ' · ', element('bdi', {}, titleOf(one)))))));
    }
}

/** With the key: there may be a stream of the same name under another one. */
export function placeOfEvent(event) {
    return address('streams', event.stream_id, {key: event.partition_key, event: event.stream_version});
}
