import {beginningOf, contains, eventOf} from './events.js';
import {text} from './resp.js';
import {isListed} from './system-streams.js';

/** Events on their way. More come when these were taken. */
const WINDOW = 2000;

/** New events of all streams that fit, as they come. */
export class Arrivals {
    #connection;
    #subscription;
    #lastCursor = -1;
    #waiting = [];
    #isEnded = false;

    /** The sequence of the first one, by partition. */
    #first = new Map();

    constructor(connection) {
        this.#connection = connection;
    }

    /**
     * Subscribes; whatever is stored from then on comes. The connection closes with them.
     *
     * @param scope the beginning of ids, names, and a text to be found
     * @param isKnown whether an event was read by other means and is not to come
     * @param onEnd told why there will be no more
     */
    static async begin(connection, {prefix, names, find, system}, isKnown, onEnd) {
        const isSkipped = (event) => isKnown(event) || !isListed(event.stream_id, {system, prefix});
        const arrivals = new Arrivals(connection);
        connection.addEventListener('push', ({detail: [kind, , cursor, event]}) => {
            if (kind === 'message') {
                arrivals.#add(cursor, eventOf(event), find, isSkipped);
            } else if (kind === 'error') {
                arrivals.#end(text(cursor), onEnd);
            }
        });
        connection.addEventListener('close', () => arrivals.#end('The connection was lost.', onEnd));
        const filters = [...names.length ? ['NAMES', names.length, ...names] : [], ...prefix ? ['STREAMPREFIX', prefix] : []];
        arrivals.#subscription = await connection.call('EPSUB', '*', 'WINDOW', WINDOW, ...filters.length ? ['WITH', ...filters] : []);
        return arrivals;
    }

    #add(cursor, event, find, isKnown) {
        this.#lastCursor = cursor;
        if (!isKnown(event) && (!find || contains(event, find))) {
            if (!this.#first.has(event.partition_id)) {
                this.#first.set(event.partition_id, event.partition_sequence);
            }
            this.#waiting.push(beginningOf(event));
        }
    }

    #end(reason, onEnd) {
        if (!this.#isEnded) {
            this.close();
            onEnd(reason);
        }
    }

    /** Whether an event of this position has come, or will. */
    has({partition_id: partition, partition_sequence: sequence}) {
        return sequence >= (this.#first.get(partition) ?? Infinity);
    }

    /** Takes those that wait, and lets as many others come: never more than the page can bear. */
    take() {
        if (this.#lastCursor >= 0) {
            this.#connection.call('EACK', this.#subscription, this.#lastCursor).catch(() => {
                // The end of the connection is told of by itself.
            });
            this.#lastCursor = -1;
        }
        return this.#waiting.splice(0);
    }

    close() {
        this.#isEnded = true;
        this.#connection.close();
    }
}
