import {eventOf} from './events.js';
import {ServerError, text} from './resp.js';
import {HEARTBEAT_MILLIS, SILENCE_MILLIS} from './timeouts.js';

/** @typedef {import('./connection.js').Connection} Connection */

/** The server sends at most this many events that have not been taken. It keeps the others for later. */
const WINDOW = 2000;

/** Receives the events that are appended to partitions from now on. It ends with its connection. */
export class Subscription {
    #connection;
    #onEvent;
    #onEnd;
    #id = null;
    #lastCursor = -1;
    #waiting = [];
    #isEnded = false;

    /** When the server last showed that the subscription is alive. */
    lastPushTime = Date.now();

    /** True if the window was full at the last {@link take}, so that more events may wait on the server. */
    isBehind = false;

    /**
     * @param {Connection} connection must have no other subscription
     * @param {(event: object) => void} onEvent called when an event is ready to be taken
     * @param {(problem: Error) => void} onEnd called once if the server or the network ends the subscription
     */
    constructor(connection, onEvent, onEnd) {
        this.#connection = connection;
        this.#onEvent = onEvent;
        this.#onEnd = onEnd;
        connection.addEventListener('push', ({detail}) => this.#receive(detail));
        connection.addEventListener('close', ({detail}) => this.#end(detail));
    }

    /**
     * @param {string} partitions `*` or a partition key
     * @param {{names?: string[], prefix?: string}} filter
     * @returns {Promise<void>}
     */
    async start(partitions, {names = [], prefix}) {
        this.#id = await this.#connection.call('EPSUB', partitions, 'WINDOW', WINDOW, 'WITH', 'HEARTBEAT', HEARTBEAT_MILLIS,
            ...names.length > 0 ? ['NAMES', names.length, ...names] : [], ...prefix ? ['STREAMPREFIX', prefix] : []);
        this.lastPushTime = Date.now();
    }

    /** A node sends no heartbeats while it cannot reach the leaders, long before it ends the subscription. */
    get isSilent() {
        return Date.now() - this.lastPushTime > SILENCE_MILLIS;
    }

    /**
     * Lets the server send as many events as this call returns.
     *
     * @returns {object[]} the events since the last call
     */
    take() {
        const events = this.#waiting.splice(0);
        this.isBehind = events.length >= WINDOW;
        if (events.length > 0) {
            this.#connection.call('EACK', this.#id, this.#lastCursor).catch((problem) => this.#end(problem));
        }
        return events;
    }

    /** Ends the subscription, and keeps the connection. */
    stop() {
        this.#connection.call('EUNSUB', this.#id).catch((problem) => this.#end(problem));
    }

    /** @param {unknown[]} push */
    #receive([kind, , detail, map]) {
        if (kind === 'error') {
            this.#end(new ServerError(text(detail)));
            return;
        }
        this.lastPushTime = Date.now();
        if (kind === 'message') {
            const event = eventOf(map);
            this.#lastCursor = detail;
            this.#waiting.push(event);
            this.#onEvent(event);
        }
    }

    /** @param {Error} problem */
    #end(problem) {
        if (!this.#isEnded) {
            this.#isEnded = true;
            this.#onEnd(problem);
        }
    }
}
