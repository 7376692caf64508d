import {BEGINNING_BYTES, beginningOf} from './events.js';
import {inOrder} from './in-order.js';

/** Stored events of all streams that fit, read as far as somebody looks. */
export class History {
    #parts;
    #isNew;
    #isStopped = false;

    /** The highest sequence that was found, by partition. */
    #newest = new Map();
    events = [];
    hasMore = true;

    /** Events that were looked at, and the time that this has come to. */
    read = 0;
    reached = null;

    /**
     * Reads nothing yet.
     *
     * @param scope of {@link inOrder}
     * @param isNew whether an event has come by itself meanwhile, and is not to be there twice
     */
    constructor(connection, scope, isNew) {
        this.#isNew = isNew;
        this.#parts = inOrder(connection, {...scope, preview: BEGINNING_BYTES}, (read, time) => {
            this.read += read;
            this.reached = Number.isFinite(time) ? time : this.reached;
        });
    }

    /** Whether an event of this position was found here, or would be next. */
    has({partition_id: partition, partition_sequence: sequence}) {
        return sequence <= (this.#newest.get(partition) ?? -1);
    }

    /** Finds so many more, unless there are fewer or it is stopped. */
    async more(count, onProgress) {
        this.#isStopped = false;
        const end = this.events.length + count;
        while (this.hasMore && !this.#isStopped && this.events.length < end) {
            const {value, done} = await this.#parts.next();
            this.hasMore = !done;
            for (const event of value ?? []) {
                if (!this.#isNew(event)) {
                    this.events.push(beginningOf(event));
                    this.#newest.set(event.partition_id,
                        Math.max(event.partition_sequence, this.#newest.get(event.partition_id) ?? -1));
                }
            }
            onProgress();
        }
    }

    /** Ends the search that is under way; {@link more} goes on with it. */
    stop() {
        this.#isStopped = true;
    }
}
