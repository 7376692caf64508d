import {ServerError, text} from './resp.js';
import {isListed} from './system-streams.js';
import {RETRY_MILLIS} from './timeouts.js';

const PAGE = 1000;

/** So many can be put into another order than that of their names. */
export const MOST_SORTED = 200_000;

/** The server gives no more at once. */
const LONGEST_PAGE = 10_000;

/**
 * The streams with a text in their ids, read as far as somebody looks: first those that begin with
 * it, which the server finds by itself, then the others, whatever the case of their letters.
 */
export class Catalogue {
    #session;
    #find;
    #system;
    #reading = null;
    #last = null;

    /** Whether those that begin with the text are there, and all ids are looked through. */
    #isSearching = false;
    streams = [];
    hasMore = true;

    /** Streams that were looked at. */
    read = 0;

    /** When the reading began. */
    time = Date.now();

    constructor(session, find, system) {
        this.#session = session;
        this.#find = find;
        this.#system = system;
    }

    /** Reads the next page, a longer one for a list that is long already; calls at the same time are one. */
    more(count = Math.min(Math.max(PAGE, this.streams.length), 5 * PAGE)) {
        this.#reading ??= this.#read(this.#isSearching ? LONGEST_PAGE : count).finally(() => {
            this.#reading = null;
        });
        return this.#reading;
    }

    async #read(count) {
        const words = ['ESTREAMS', ...(this.#find && !this.#isSearching ? ['PREFIX', this.#find] : []),
            ...(this.#last ? ['AFTER', this.#last] : []), 'COUNT', count, 'WITH', 'TIME', 'EVENTS'];
        const page = await this.#session.call(...words);
        const wanted = this.#find.toLowerCase();
        for (const stream of page.streams) {
            // As bytes they would keep the whole reply, and cost the garbage collector more.
            stream.stream_id = text(stream.stream_id);
            stream.partition_key = text(stream.partition_key);
            const id = stream.stream_id;
            if (!isListed(id, {system: this.#system, prefix: this.#find})) {
                continue;
            }
            if (!this.#isSearching || (id.toLowerCase().includes(wanted) && !id.startsWith(this.#find))) {
                const before = this.streams.at(-1);
                if (before?.stream_id === id) {
                    before.hasNamesake = true;
                    stream.hasNamesake = true;
                }
                this.streams.push(stream);
            }
        }
        this.read += page.streams.length;
        this.hasMore = page.has_more && page.streams.length > 0;
        this.#last = page.streams.at(-1)?.stream_id;
        if (!this.hasMore && this.#find && !this.#isSearching) {
            this.#isSearching = true;
            this.hasMore = true;
            this.#last = null;
        }
    }

    /** Whether it is complete, and cheap to read again. */
    get isSmall() {
        return !this.hasMore && this.read <= PAGE;
    }

    /** The same streams as they are now; for a small one only. */
    async again() {
        const catalogue = new Catalogue(this.#session, this.#find, this.#system);
        while (catalogue.hasMore && catalogue.read <= PAGE) {
            await catalogue.more();
        }
        return catalogue;
    }

    /**
     * All of them in another order.
     *
     * @param isWanted asked after each page
     */
    async sorted(order, isWanted) {
        while (this.hasMore && this.streams.length < MOST_SORTED && isWanted()) {
            await this.more(10 * PAGE);
        }
        const by = {size: (one) => one.events, time: (one) => one.timestamp}[order];
        return this.streams.toSorted((a, b) => Number(by(b)) - Number(by(a)));
    }
}

/** Does something again while the server is not ready for it. */
export async function patiently(act, isWanted, onWait) {
    for (;;) {
        try {
            return await act();
        } catch (problem) {
            if (!(problem instanceof ServerError) || problem.code !== 'TRYAGAIN' || !isWanted()) {
                throw problem;
            }
            onWait(problem);
            await new Promise((resolve) => setTimeout(resolve, RETRY_MILLIS));
        }
    }
}
