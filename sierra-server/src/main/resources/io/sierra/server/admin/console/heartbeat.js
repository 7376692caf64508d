import {Repetition} from './repetition.js';
import {HEARTBEAT_MILLIS, SILENCE_MILLIS} from './timeouts.js';

/** @typedef {import('./connection.js').Connection} Connection */

/** Notices a server that stops answering. It uses its own connection, because a slow command delays those behind it. */
export class Heartbeat {
    #connect;
    #onChange;
    #repetition = new Repetition(() => this.#beat(), HEARTBEAT_MILLIS);
    #isStopped = false;

    /** @type {Connection | null} */
    #connection = null;

    /**
     * Starts at once.
     *
     * @param {() => Promise<Connection>} connect
     * @param {(silentSince: number | null) => void} onChange receives the time of the unanswered heartbeat, and then null
     */
    constructor(connect, onChange) {
        this.#connect = connect;
        this.#onChange = onChange;
        this.#repetition.start();
    }

    /** @returns {Promise<void>} */
    async #beat() {
        const sent = Date.now();
        const alarm = setTimeout(() => this.#tell(sent), SILENCE_MILLIS);
        try {
            if (!this.#connection?.isOpen) {
                this.#connection = await this.#connect();
            }
            await this.#connection.ping();
            this.#tell(null);
        } catch {
            // The session reports a lost connection, and the next heartbeat connects again.
        } finally {
            clearTimeout(alarm);
            if (this.#isStopped) {
                this.#connection?.close();
            }
        }
    }

    /** @param {number | null} silentSince */
    #tell(silentSince) {
        if (!this.#isStopped) {
            this.#onChange(silentSince);
        }
    }

    stop() {
        this.#isStopped = true;
        this.#repetition.stop();
        this.#connection?.close();
    }
}
