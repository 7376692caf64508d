import {element, failure, field} from './dom.js';
import {counted} from './text.js';

/** Erases events for good. Who may not do that does not see the button. */
export class EraseButton {
    #session;
    #onErased;
    #range = null;

    /** @param onErased told when events were erased, since what the page shows of them has to go */
    constructor(session, name, onErased) {
        this.#session = session;
        this.#onErased = onErased;
        this.element = element('button', {type: 'button', class: 'erase', hidden: true,
            click: () => this.#ask().catch((problem) => this.element.after(failure(problem)))}, name);
    }

    /**
     * Offers to erase events of a stream.
     *
     * @param range null for none; {@code first} and {@code last} version, or without them all that
     *     the stream has when somebody asks
     */
    async offer(range) {
        this.#range = range;
        this.element.hidden = true;
        // Nothing is in this range: the answer tells only whether the user may.
        const may = range !== null && await this.#erase({...range, first: 1, last: 0}).then(() => true, () => false);
        if (range === this.#range) {
            this.element.hidden = !may;
        }
    }

    #erase({stream, key, first, last}) {
        return this.#session.call('EERASE', stream, first, last, ...ofKey(key));
    }

    async #ask() {
        const {stream, key} = this.#range;
        const life = this.#range.last === undefined ? await this.#session.call('ESLIFE', stream, ...ofKey(key)) : null;
        const hasEvents = life?.first_version !== null;
        const {first = life.first_version ?? 0, last = life.last_version ?? 0} = this.#range;
        const events = hasEvents ? counted(Number(last) - first + 1, 'event') : 'deadlines';
        const typed = element('input', {autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', input: () => {
            erase.disabled = typed.value !== stream;
        }});
        const erase = element('button', {class: 'main', disabled: true}, `Erase ${events}`);
        const said = element('div', {});
        const submit = async (event) => {
            event.preventDefault();
            erase.disabled = true;
            try {
                await this.#erase({stream, key, first, last});
                dialog.close();
                this.#onErased();
            } catch (problem) {
                said.replaceChildren(failure(problem));
                erase.disabled = false;
            }
        };
        const dialog = element('dialog', {'aria-labelledby': 'erase-title', close: () => dialog.remove()},
            element('form', {class: 'column', submit},
                element('h2', {id: 'erase-title'}, `Permanently erase ${events}?`),
                hasEvents ? element('p', {}, 'The payload and metadata of ', element('strong', {}, element('bdi', {}, stream)), ', ',
                    first === Number(last) ? `version ${first}` : `versions ${first} to ${last}`,
                    ', will be erased and cannot be recovered. Timestamps, event names and versions are kept.')
                    : element('p', {}, 'The stream has no events. Its deadlines, if any, will be canceled and erased.'),
                field('Type the stream ID to confirm', typed), said,
                element('span', {class: 'buttons'}, erase,
                    element('button', {type: 'button', click: () => dialog.close()}, 'Cancel'))));
        document.body.append(dialog);
        dialog.showModal();
        typed.focus();
    }
}

function ofKey(key) {
    return key ? ['PARTITION_KEY', key] : [];
}
