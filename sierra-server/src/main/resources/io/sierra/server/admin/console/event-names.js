import {element} from './dom.js';
import {ServerError} from './resp.js';
import {Table} from './table.js';
import {count, counted} from './text.js';
import {SYSTEM_STREAMS} from './system-streams.js';

/** ECOUNT omits the other system streams unless a prefix selects them. */
const COUNTED = SYSTEM_STREAMS.filter((prefix) => !['$pending-', '$deadline-'].includes(prefix));

/** The others are few events each, and would only make the page long. */
const MOST_ROWS = 50;

/** How many events there are of each name, the most frequent ones first. */
export class EventNames {
    /** The number of events in system streams at the last look. */
    systemEvents = 0;

    #session;
    #table = new Table('Events by name', ['Name', ['Events'], '']);
    #rest = element('p', {class: 'said'});

    constructor(session) {
        this.#session = session;
        this.element = element('div', {class: 'names'}, this.#table.element, this.#rest);
    }

    async look() {
        const names = [...await this.#applicationCounts()]
            .filter(([, events]) => events > 0)
            .sort((a, b) => b[1] - a[1]);
        const most = names[0]?.[1];
        this.#table.show(names.slice(0, MOST_ROWS).map(([name, events]) => [name || '(no name)', count(events),
            element('meter', {max: most, value: events, 'aria-hidden': 'true'})]));
        this.#rest.textContent = names.length > MOST_ROWS ? `and ${counted(names.length - MOST_ROWS, 'more name')}` : '';
    }

    async #applicationCounts() {
        const [all, ...system] = await Promise.all(['', ...COUNTED].map((prefix) => this.#count(prefix)));
        const counts = new Map(Object.entries(all.names ?? {}).map(([name, events]) => [name, Number(events)]));
        for (const [name, events] of system.flatMap(({names}) => Object.entries(names ?? {}))) {
            counts.set(name, (counts.get(name) ?? 0) - Number(events));
        }
        this.systemEvents = system.reduce((sum, {events}) => sum + Number(events ?? 0), 0);
        return counts;
    }

    /** None if the server refuses: it counts for a user who may not see every stream only if there are few events. */
    async #count(prefix) {
        try {
            return await this.#session.call('ECOUNT', 'PREFIX', prefix, 'BY', 'NAME');
        } catch (problem) {
            if (problem instanceof ServerError) {
                return {};
            }
            throw problem;
        }
    }
}
