import {Connection, ConnectionLost} from './connection.js';
import {Heartbeat} from './heartbeat.js';
import {fieldsOf} from './info.js';
import {randomId, saveLogin} from './saved-login.js';
import {RETRY_MILLIS} from './timeouts.js';

/**
 * The server, as one user sees it. The password is kept in memory for new connections, and encrypted
 * for a reload.
 *
 * Events: `open` after each connect, `refused` if the login no longer works, and `outage` whenever {@link outage} changes.
 */
export class Session extends EventTarget {
    #login = null;
    #connection = null;

    /**
     * The port of other clients; null if the user may not ask for it.
     *
     * @type {{number: string, usesTls: boolean} | null}
     */
    port = null;

    /**
     * Null while the server answers. Otherwise everything that a page shows may be outdated.
     *
     * @type {{since: number, isDisconnected: boolean} | null}
     */
    outage = null;

    /** Connects; fails with NOAUTH if one has to log in first. */
    async open(login = this.#login) {
        const tab = login && randomId();
        const connection = await Connection.open(login, undefined, tab);
        this.#login = login;
        this.#connection = connection;
        let isClosed = false;
        const heartbeat = new Heartbeat(() => this.another(), (since) => this.#setOutage(since, false));
        this.#setOutage(null, false);
        connection.addEventListener('close', () => {
            isClosed = true;
            heartbeat.stop();
            this.#onClose();
        });
        // Asked now, so that a command with it can be copied during a click.
        connection.call('INFO', 'server').then(fieldsOf).then(
            (fields) => this.port = {number: fields.get('tcp_port'), usesTls: fields.get('tcp_port_tls') === '1'},
            () => this.port = null);
        if (login) {
            await saveLogin(tab, login);
        }
        if (!isClosed) {
            this.#tell('open');
        }
    }

    get user() {
        return this.#login?.user ?? null;
    }

    call(...words) {
        return this.#connection ? this.#connection.call(...words) : Promise.reject(new ConnectionLost());
    }

    /**
     * A connection of its own, for what is to come by itself, or much. The caller closes it.
     *
     * @param options those of {@link Connection#open}
     */
    another(options) {
        return Connection.open(this.#login, options);
    }

    #onClose() {
        this.#setOutage(Date.now(), true);
        const again = async () => {
            try {
                await this.open();
            } catch (problem) {
                if (['NOAUTH', 'WRONGPASS'].includes(problem.code)) {
                    this.#tell('refused', problem);
                } else {
                    setTimeout(again, RETRY_MILLIS);
                }
            }
        };
        setTimeout(again, RETRY_MILLIS);
    }

    #setOutage(since, isDisconnected) {
        const outage = since === null ? null : {since: this.outage?.since ?? since, isDisconnected};
        if (outage?.isDisconnected !== this.outage?.isDisconnected) {
            this.outage = outage;
            this.#tell('outage');
        }
    }

    #tell(name, detail) {
        this.dispatchEvent(new CustomEvent(name, {detail}));
    }
}
