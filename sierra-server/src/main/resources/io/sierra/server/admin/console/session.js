import {Connection, ConnectionLost} from './connection.js';
import {fieldsOf} from './info.js';
import {randomId, saveLogin} from './saved-login.js';

const RETRY_MILLIS = 2000;

/**
 * The server, as one user sees it. The password is kept in memory for new connections, and encrypted
 * for a reload.
 */
export class Session extends EventTarget {
    #login = null;
    #connection = null;

    /** The port of other clients; null if the user may not ask for it. */
    port = null;

    /** Connects; fails with NOAUTH if one has to log in first. */
    async open(login = this.#login) {
        const tab = login && randomId();
        const connection = await Connection.open(login, undefined, tab);
        this.#login = login;
        this.#connection = connection;
        let isClosed = false;
        connection.addEventListener('close', () => {
            isClosed = true;
            this.#onClose();
        });
        // Asked now, so that a command with it can be copied during a click.
        connection.call('INFO', 'server').then((info) => this.port = fieldsOf(info).get('tcp_port'), () => this.port = null);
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
        this.#tell('lost');
        const again = async () => {
            try {
                await this.open();
            } catch (problem) {
                if (problem instanceof ConnectionLost) {
                    setTimeout(again, RETRY_MILLIS);
                } else {
                    this.#tell('refused', problem);
                }
            }
        };
        setTimeout(again, RETRY_MILLIS);
    }

    #tell(name, detail) {
        this.dispatchEvent(new CustomEvent(name, {detail}));
    }
}
