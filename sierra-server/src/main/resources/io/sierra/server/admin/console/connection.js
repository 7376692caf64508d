import {encode, joined, Reader, ServerError} from './resp.js';
import {duration} from './text.js';
import {KEEPALIVE_MILLIS, REPLY_MILLIS} from './timeouts.js';

/** The server takes no longer messages. */
const PIECE_BYTES = 32 << 10;

/** One client of the server, as by any other library: commands, replies in their order, pushes. */
export class Connection extends EventTarget {
    #socket;
    #waiting = [];
    #unsent = [];
    #reader;
    #user = 'default';
    #isClosed = false;

    /** Fails the connection if the server is silent, or pings the server if nothing is awaited. */
    #timer = 0;

    /** How many partitions the server has. */
    partitionCount = 0;

    constructor(options) {
        super();
        this.#reader = new Reader(options);
    }

    /**
     * Connects, and logs in if there is a login.
     *
     * @param options those of a {@link Reader}
     * @param tab the id under which the server keeps a key for saved-login.js, if any
     */
    static async open(login, options, tab = null) {
        const connection = new Connection(options);
        connection.#user = login?.user ?? connection.#user;
        await connection.#connect(tab);
        try {
            const words = login ? ['AUTH', login.user, login.password] : [];
            const server = await connection.call('HELLO', 3, ...words, 'SETNAME', 'console');
            connection.partitionCount = server.num_partitions;
        } catch (problem) {
            connection.close();
            throw problem;
        }
        return connection;
    }

    #connect(tab) {
        const address = new URL(`/console/connection${tab ? `?tab=${tab}` : ''}`, location.href);
        address.protocol = location.protocol === 'https:' ? 'wss:' : 'ws:';
        this.#socket = new WebSocket(address);
        this.#socket.binaryType = 'arraybuffer';
        this.#socket.addEventListener('message', ({data}) => {
            if (!this.#isClosed) {
                this.#reader.feed(new Uint8Array(data), (value, isPush) => this.#on(value, isPush));
                this.#restartTimer();
            }
        });
        this.#socket.addEventListener('open', () => this.#waiting.shift()?.resolve());
        this.#socket.addEventListener('close', () => this.#fail(new ConnectionLost()));
        return this.#expect([]);
    }

    #expect(words) {
        const reply = new Promise((resolve, reject) => this.#waiting.push({resolve, reject, words}));
        if (this.#waiting.length === 1) {
            this.#restartTimer();
        }
        return reply;
    }

    #restartTimer() {
        clearTimeout(this.#timer);
        if (this.#isClosed) {
            return;
        }
        this.#timer = this.#waiting.length > 0
            ? setTimeout(() => this.#fail(new ConnectionLost(`The server did not answer within ${duration(REPLY_MILLIS / 1000)}.`)), REPLY_MILLIS)
            : setTimeout(() => this.ping().catch(() => {}), KEEPALIVE_MILLIS);
    }

    /** Does not wait for the socket, because a silent server never confirms that it is closed. */
    #fail(problem) {
        if (!this.#isClosed) {
            this.#isClosed = true;
            clearTimeout(this.#timer);
            this.#socket.close();
            this.#waiting.splice(0).forEach(({reject, words}) => reject(Object.assign(new ConnectionLost(problem.message), {words})));
            this.dispatchEvent(new CustomEvent('close', {detail: problem}));
        }
    }

    #on(value, isPush) {
        if (isPush) {
            this.dispatchEvent(new CustomEvent('push', {detail: value}));
            return;
        }
        const {resolve, reject, words} = this.#waiting.shift() ?? {};
        if (value instanceof ServerError) {
            reject?.(Object.assign(value, {words, user: this.#user}));
        } else {
            resolve?.(value);
        }
    }

    get isOpen() {
        return this.#socket.readyState === WebSocket.OPEN;
    }

    /** Sends a command; fails with a {@link ServerError} if the server refuses it. */
    call(...words) {
        if (!this.isOpen) {
            return Promise.reject(new ConnectionLost());
        }
        if (this.#unsent.length === 0) {
            queueMicrotask(() => this.#send());
        }
        this.#unsent.push(encode(words));
        return this.#expect(words);
    }

    /** Waits for an answer. Unlike PING, HELLO needs no permission. */
    ping() {
        return this.call('HELLO');
    }

    /** Sends together what was called together: each message costs a browser more than its bytes. */
    #send() {
        const bytes = joined(this.#unsent.splice(0));
        for (let start = 0; start < bytes.length; start += PIECE_BYTES) {
            this.#socket.send(bytes.subarray(start, start + PIECE_BYTES));
        }
    }

    close() {
        this.#socket.close();
    }
}

export class ConnectionLost extends Error {
    constructor(message = 'The server is not reachable.') {
        super(message);
    }
}
