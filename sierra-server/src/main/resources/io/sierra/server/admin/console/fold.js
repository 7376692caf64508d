import {isErased} from './events.js';
import {inOrder} from './in-order.js';

const ADDRESS = '/console/fold-worker.js';

/** The one script that is named at run time. */
const policy = globalThis.trustedTypes?.createPolicy('fold-worker', {createScriptURL: () => ADDRESS});

/** Fields of an event that are numbers, and those that are texts; the worker takes them in this order. */
const NUMBERS = 4;
const TEXTS = 7;

/**
 * Events as one text and numbers: objects take longer to be handed to a worker than to be folded.
 * Each event has its numbers, and then the length of each of its texts.
 */
function batchOf(events) {
    const numbers = new Float64Array(events.length * (NUMBERS + TEXTS));
    const texts = [];
    let at = 0;
    for (const event of events) {
        numbers[at++] = event.partition_id;
        numbers[at++] = event.partition_sequence;
        numbers[at++] = event.stream_version;
        numbers[at++] = event.timestamp;
        for (const text of [event.event_id, event.partition_key, event.transaction_id, event.stream_id, event.event_name,
            event.metadata, event.payload]) {
            numbers[at++] = text.length;
            texts.push(text);
        }
    }
    return {numbers, text: texts.join('')};
}

/** One run of a function over events, in a thread that can be stopped whatever it does. */
export class Fold {
    #worker = new Worker(policy?.createScriptURL('') ?? ADDRESS);
    #isStopped = false;
    #onProblem;

    /**
     * @param onRead told how many events there are so far
     * @param onState told the state, after how many events, and the time of the last one
     */
    constructor({onRead, onState, onProblem}) {
        this.#onProblem = onProblem;
        this.#worker.addEventListener('message', ({data}) => {
            if (this.#isStopped) {
                return;
            }
            if (data.problem) {
                this.stop();
                onProblem(data.problem);
            } else if ('read' in data) {
                onRead(data.read);
            } else {
                onState(data);
            }
        });
        this.#worker.addEventListener('error', (event) => onProblem({message: event.message}));
    }

    /** Feeds all events of a scope; the number of them. */
    async run(session, source, scope) {
        this.#worker.postMessage({source});
        let length = 0;
        let connection = null;
        try {
            connection = await session.another({inText: true});
            for await (const events of inOrder(connection, scope)) {
                if (this.#isStopped) {
                    return length;
                }
                const left = events.filter((event) => !isErased(event));
                length += left.length;
                const batch = batchOf(left);
                this.#worker.postMessage({batch}, [batch.numbers.buffer]);
            }
            this.show(length);
        } catch (problem) {
            this.stop();
            this.#onProblem(problem);
        } finally {
            connection?.close();
        }
        return length;
    }

    /** Asks for the state after so many events. */
    show(at) {
        this.#worker.postMessage({at});
    }

    stop() {
        this.#isStopped = true;
        this.#worker.terminate();
    }
}
