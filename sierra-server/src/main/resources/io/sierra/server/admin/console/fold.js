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
    #connection = null;

    /** The position that the worker is computing, and the latest one that was asked for. A rewind replays all events. */
    #requested = null;
    #wanted = null;

    /**
     * @param onRead told how many events there are so far
     * @param onState told the state, after how many events, the time of the last one, and what was inexact
     */
    constructor({onRead, onState, onProblem}) {
        this.#onProblem = onProblem;
        this.#worker.addEventListener('message', ({data}) => {
            if (this.#isStopped) {
                return;
            }
            if (data.problem) {
                this.#fail(data.problem);
            } else if ('read' in data) {
                onRead(data.read);
            } else {
                onState(data);
                const isOutdated = this.#wanted !== this.#requested;
                this.#requested = null;
                if (isOutdated) {
                    this.show(this.#wanted);
                }
            }
        });
        this.#worker.addEventListener('error', (event) => this.#fail({message: event.message ?? 'The function could not be started.'}));
    }

    /**
     * Applies the function to all events of a scope that the coverage selects.
     *
     * @returns the number of these events, or null if the run has stopped or failed
     */
    async run(session, source, scope, coverage) {
        if (this.#isStopped) {
            return null;
        }
        this.#worker.postMessage({source});
        let length = 0;
        try {
            this.#connection = await session.another({inText: true});
            for await (const events of inOrder(this.#connection, scope)) {
                if (this.#isStopped) {
                    break;
                }
                const selected = coverage.select(events);
                length += selected.length;
                const batch = batchOf(selected);
                this.#worker.postMessage({batch}, [batch.numbers.buffer]);
            }
        } catch (problem) {
            this.#fail(problem);
        } finally {
            this.#connection?.close();
        }
        return this.#isStopped ? null : length;
    }

    #fail(problem) {
        if (!this.#isStopped) {
            this.stop();
            this.#onProblem(problem);
        }
    }

    /** Asks for the state after so many events. */
    show(at) {
        this.#wanted = at;
        if (this.#requested === null) {
            this.#requested = at;
            this.#worker.postMessage({at});
        }
    }

    stop() {
        this.#isStopped = true;
        this.#worker.terminate();
        this.#connection?.close();
    }
}
