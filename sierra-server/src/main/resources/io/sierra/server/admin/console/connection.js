import {encode, joined, Reader, ServerError} from './resp.js';

/** The server takes no longer messages. */
const PIECE_BYTES = 32 << 10;

/** One client of the server, as by any other library: commands, replies in their order, pushes. */
export class Connection extends EventTarget {
    #socket;
    #waiting = [];
    #unsent = [];
    #reader;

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
        this.#socket.addEventListener('message', ({data}) =>
            this.#reader.feed(new Uint8Array(data), (value, isPush) => this.#on(value, isPush)));
        return new Promise((resolve, reject) => {
            this.#socket.addEventListener('open', resolve);
            this.#socket.addEventListener('close', () => {
                const problem = new ConnectionLost();
                reject(problem);
                this.#waiting.splice(0).forEach((one) => one.reject(problem));
                this.dispatchEvent(new Event('close'));
            });
        });
    }

    #on(value, isPush) {
        if (isPush) {
            this.dispatchEvent(new CustomEvent('push', {detail: value}));
            return;
        }
        const {resolve, reject} = this.#waiting.shift() ?? {};
        if (value instanceof ServerError) {
            reject?.(value);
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
        return new Promise((resolve, reject) => this.#waiting.push({resolve, reject}));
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
    constructor() {
        super('The server is not reachable.');
    }
}
