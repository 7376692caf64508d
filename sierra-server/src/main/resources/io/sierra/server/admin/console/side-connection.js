import {ConnectionLost} from './connection.js';

/** A connection for slow requests, which would delay all others on the session's connection. It connects on demand. */
export class SideConnection {
    #session;
    #isClosed = false;

    /** @type {import('./connection.js').Connection | null} */
    #connection = null;

    /** @type {Promise<import('./connection.js').Connection> | null} */
    #opening = null;

    /** @param {import('./session.js').Session} session */
    constructor(session) {
        this.#session = session;
    }

    /** @type {(...words: unknown[]) => Promise<any>} */
    async call(...words) {
        if (!this.#isClosed && !this.#connection?.isOpen) {
            this.#opening ??= this.#session.another().finally(() => this.#opening = null);
            this.#connection = await this.#opening;
        }
        if (this.#isClosed) {
            this.#connection?.close();
            throw new ConnectionLost();
        }
        return this.#connection.call(...words);
    }

    close() {
        this.#isClosed = true;
        this.#connection?.close();
    }
}
