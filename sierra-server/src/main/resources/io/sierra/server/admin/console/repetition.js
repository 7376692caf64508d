import {REFRESH_MILLIS} from './timeouts.js';

/** Does something at once and then again and again, until it is stopped. */
export class Repetition {
    #act;
    #millis;
    #timer = null;
    #isBusy = false;

    /** @param act asynchronous; it is not begun again before it has ended */
    constructor(act, millis = REFRESH_MILLIS) {
        this.#millis = millis;
        this.#act = act;
    }

    /** Begins, unless it has. */
    start() {
        if (this.#timer === null) {
            this.#timer = setInterval(() => this.#once(), this.#millis);
            void this.#once();
        }
    }

    stop() {
        clearInterval(this.#timer);
        this.#timer = null;
    }

    async #once() {
        if (this.#isBusy) {
            return;
        }
        this.#isBusy = true;
        try {
            await this.#act();
        } finally {
            this.#isBusy = false;
        }
    }
}
