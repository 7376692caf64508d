import {element} from './dom.js';
import {Table} from './table.js';
import {clock, count, counted} from './text.js';
import {SYSTEM_STREAMS} from './system-streams.js';

/** ECOUNT omits the other system streams unless a prefix selects them. */
const COUNTED = SYSTEM_STREAMS.filter((prefix) => !['$pending-', '$deadline-'].includes(prefix));

/** The others are few events each, and would only make the page long. */
const MOST_ROWS = 50;

/** How many events there are of each name, the most frequent ones first. */
export class EventNames {
    /** The number of events in system streams at the last look; 0 if it is unknown. */
    systemEvents = 0;

    #exact = new Table('Events by name', ['Name', ['Events'], '']);
    #estimated = new Table('Events by name', ['Name', ['Events (estimate)'], '']);
    #note = element('p', {class: 'said'});
    #canExpire = true;

    /** Null until the events are counted, and after a failure. */
    #result = null;

    element = element('div', {class: 'names'}, this.#note);

    /** Running totals include expired events, so the counts are exact only in a store where no event can expire. */
    set canExpire(value) {
        this.#canExpire = value;
        this.#show();
    }

    async look(connection) {
        const [all, ...system] = await Promise.allSettled(['', ...COUNTED].map((prefix) => connection.call('ECOUNT', 'PREFIX', prefix, 'BY', 'NAME')));
        // The count of a prefix fails if the prefix has very many events.
        const known = system.filter(({status}) => status === 'fulfilled').map(({value}) => value);
        const hasSystemEvents = known.length < system.length;
        this.systemEvents = hasSystemEvents ? 0 : known.reduce((sum, {events}) => sum + Number(events), 0);
        this.#result = all.status === 'fulfilled' ? {names: subtract(all.value, known), hasSystemEvents, millis: Date.now()} : null;
        this.#show();
        if (all.status === 'rejected') {
            throw all.reason;
        }
    }

    #show() {
        const {names = [], hasSystemEvents, millis} = this.#result ?? {};
        const table = this.#canExpire ? this.#estimated : this.#exact;
        table.show(names.slice(0, MOST_ROWS).map(([name, events]) => [name || '(no name)', count(events),
            element('meter', {max: names[0][1], value: events, 'aria-hidden': 'true'})]));
        if (!table.element.parentNode) {
            this.element.replaceChildren(table.element, this.#note);
        }
        this.#note.textContent = names.length === 0 ? '' : [
            names.length > MOST_ROWS && `And ${counted(names.length - MOST_ROWS, 'more name')}.`,
            this.#canExpire && 'The counts are estimates: they include trimmed and expired events until compaction removes them.',
            hasSystemEvents && 'The counts include events of system streams.',
            `Erased events count under their former name. As of ${clock(millis)}.`,
        ].filter(Boolean).join(' ');
    }
}

/** Takes replies of ECOUNT BY NAME, and returns names with their counts, in descending order. */
function subtract(all, parts) {
    const counts = new Map(Object.entries(all.names).map(([name, events]) => [name, Number(events)]));
    for (const [name, events] of parts.flatMap(({names}) => Object.entries(names))) {
        counts.set(name, (counts.get(name) ?? 0) - Number(events));
    }
    return [...counts].filter(([, events]) => events > 0).sort((a, b) => b[1] - a[1]);
}
