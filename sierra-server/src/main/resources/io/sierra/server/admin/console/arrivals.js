import {isCorrelated} from './correlation.js';
import {beginningOf, withText} from './events.js';
import {Subscription} from './subscription.js';
import {isListed} from './system-streams.js';

/** New events of all streams that fit, as they come. */
export class Arrivals {
    #connection;
    #scope;

    /** The sequence of the first one, by partition. */
    #first = new Map();
    subscription;

    /**
     * @param scope that of a History
     * @param onEnd told why there will be no more
     */
    constructor(connection, scope, onEnd) {
        this.#connection = connection;
        this.#scope = scope;
        this.subscription = new Subscription(connection, (event) => {
            if (!this.#first.has(event.partition_id)) {
                this.#first.set(event.partition_id, event.partition_sequence);
            }
        }, onEnd);
    }

    /** Subscribes; whatever is stored from then on comes. */
    start() {
        return this.subscription.start('*', this.#scope);
    }

    /** Whether an event of this position has come, or will. */
    has({partition_id: partition, partition_sequence: sequence}) {
        return sequence >= (this.#first.get(partition) ?? Infinity);
    }

    /** Takes those that wait, and lets as many others come: never more than the page can bear. */
    async take() {
        const {find} = this.#scope;
        const events = this.subscription.take().filter((event) => this.#fits(event));
        return (find ? await withText(this.#connection, events, this.#scope) : events).map(beginningOf);
    }

    #fits(event) {
        const {since, until, correlation} = this.#scope;
        return isListed(event.stream_id, this.#scope)
            && event.timestamp >= (since ?? 0) && event.timestamp <= (until ?? Infinity)
            && (!correlation || isCorrelated(event, correlation));
    }
}
