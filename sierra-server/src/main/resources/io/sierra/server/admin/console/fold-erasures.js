import {contentOf} from './content.js';
import {explain, explainUnreadable, isPrefixDenial} from './errors.js';
import {eventOf} from './events.js';
import {Repetition} from './repetition.js';
import {TOMBSTONE_STREAM} from './tombstones.js';

/** Makes EFEED return no events. With a name, the server skips the events by its index. */
const NO_EVENTS = ['NAMES', 1, '$console-no-event'];

/** Polls for the erasures and stream deletions in a scope. The token of the feed outlives a lost connection. */
export class FoldErasures {
    #session;
    #prefix;
    #filter;
    #listener;
    #token = null;
    #polls = new Repetition(() => this.#attempt(() => this.#poll()));
    #isStopped = false;

    /**
     * @param {import('./session.js').Session} session
     * @param {import('./fold-coverage.js').Scope} scope
     * @param {{onErased: (stream: string, partitionKey: string) => void, onStatus: (failure: ?string) => void}} listener
     *     `onStatus` receives the reason why erasures cannot be detected, or null
     */
    constructor(session, {stream, prefix}, listener) {
        this.#session = session;
        this.#prefix = stream ?? prefix;
        this.#listener = listener;
        // ERASURES needs no permission for the stream of tombstones, but it needs a prefix.
        this.#filter = this.#prefix ? ['STREAMPREFIX', this.#prefix, ...NO_EVENTS, 'ERASURES']
            : ['STREAMPREFIX', TOMBSTONE_STREAM, 'NAMES', 2, 'StreamErased', 'StreamTrimmed'];
    }

    /** Marks the position from which {@link watch} reports. */
    begin() {
        return this.#attempt(async () => {
            if (!this.#prefix) {
                // Fails without permission, whereas the feed would silently omit the tombstones.
                await this.#session.call('ESVER', TOMBSTONE_STREAM);
            }
            this.#token = (await this.#session.call('EFEED', 'FROM', 'LATEST', ...this.#filter)).token;
        });
    }

    watch() {
        if (this.#token !== null) {
            this.#polls.start();
        }
    }

    stop() {
        this.#isStopped = true;
        this.#polls.stop();
    }

    async #attempt(request) {
        let failure = null;
        try {
            await request();
        } catch (problem) {
            failure = isPrefixDenial(problem) ? explainUnreadable(problem.user, this.#prefix) : explain(problem);
        }
        if (!this.#isStopped) {
            this.#listener.onStatus(failure);
        }
    }

    async #poll() {
        let page;
        do {
            page = await this.#session.call('EFEED', 'AFTER', this.#token, ...this.#filter);
            this.#token = page.token;
            page.events.map(eventOf).filter((event) => event.stream_id === TOMBSTONE_STREAM).forEach((event) => this.#report(event));
        } while (!page.caught_up && !this.#isStopped);
    }

    #report({event_name: name, payload}) {
        const {stream, partition_key: key, all} = contentOf(payload).value;
        if (!this.#isStopped && (name === 'StreamErased' || all)) {
            this.#listener.onErased(stream, key);
        }
    }
}
