import {element} from './dom.js';
import {ServerError} from './resp.js';
import {Table} from './table.js';
import {count, counted} from './text.js';

/** The others are few events each, and would only make the page long. */
const MOST_ROWS = 50;

/** How many events there are of each name, the most frequent ones first. */
export class EventNames {
    #session;
    #table = new Table('Events by name', ['Name', ['Events'], '']);
    #rest = element('p', {class: 'said'});

    constructor(session) {
        this.#session = session;
        this.element = element('div', {class: 'names'}, this.#table.element, this.#rest);
    }

    async look() {
        const names = Object.entries(await this.#counts())
            .map(([name, events]) => [name, Number(events)])
            .sort((a, b) => b[1] - a[1]);
        const most = names[0]?.[1];
        this.#table.show(names.slice(0, MOST_ROWS).map(([name, events]) => [name || '(no name)', count(events),
            element('meter', {max: most, value: events, 'aria-hidden': 'true'})]));
        this.#rest.textContent = names.length > MOST_ROWS ? `and ${counted(names.length - MOST_ROWS, 'more name')}` : '';
    }

    /** None if the server refuses: it counts for a user who may not see every stream only if there are few events. */
    async #counts() {
        try {
            return (await this.#session.call('ECOUNT', 'BY', 'NAME')).names;
        } catch (problem) {
            if (problem instanceof ServerError) {
                return {};
            }
            throw problem;
        }
    }
}
