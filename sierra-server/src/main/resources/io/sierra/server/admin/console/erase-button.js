import {announce, element, failure, field} from './dom.js';
import {explain, isTemporary} from './errors.js';
import {counted} from './text.js';

/** What an erasure removes when, as in docs/operate/gdpr.md. */
const STAGES = [
    'As soon as you confirm, clients can no longer read the data, except with local reads on an unreachable node. You cannot undo this.',
    'Data files keep the data until compaction has finished, by default after about an hour. A node that is down compacts after it restarts.',
    'Existing backups, exports, and copies in read models or other systems keep the data until you remove them.',
    'Stream IDs, event names, event IDs, timestamps and versions are never erased.',
];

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
            click: () => this.#ask().catch((problem) => announce(explain(problem), true))}, name);
    }

    /**
     * Offers to erase events of a stream.
     *
     * @param range null for none; {@code first} and {@code last} version, or without them the whole
     *     stream, with its snapshots and trimmed events
     */
    async offer(range) {
        this.#range = range;
        this.element.hidden = true;
        const may = range !== null && await this.#mayErase(range);
        if (range === this.#range) {
            this.element.hidden = !may;
        }
    }

    /** The server rejects a reversed range only after it has checked the user and the stream. */
    #mayErase(range) {
        return this.#erase({...range, first: 1, last: 0})
            .then(() => true, (problem) => isTemporary(problem) || problem.message.includes('the range is reversed'));
    }

    #erase({stream, key, first, last}) {
        return this.#session.call('EERASE', stream, first, last, ...ofKey(key));
    }

    async #ask() {
        const {stream, key, first = '-', last = '+'} = this.#range;
        const isWhole = last === '+';
        const subject = isWhole ? 'the whole stream' : countOf(first, last);
        const scope = isWhole ? wholeStream(await this.#session.call('ESLIFE', stream, ...ofKey(key))) : versions(first, last);
        const typed = element('input', {autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', input: () => {
            erase.disabled = typed.value !== stream;
        }});
        const erase = element('button', {class: 'main', disabled: true}, `Erase ${subject}`);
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
                element('h2', {id: 'erase-title'}, `Permanently erase ${subject}?`),
                element('p', {}, 'The payload and metadata of ', element('strong', {}, element('bdi', {}, stream)),
                    `, ${scope}, will be erased. Snapshots and receipts are erased too.`),
                element('ul', {class: 'stages'}, STAGES.map((stage) => element('li', {}, stage))),
                field('Type the stream ID to confirm', typed), said,
                element('span', {class: 'buttons'}, erase,
                    element('button', {type: 'button', click: () => dialog.close()}, 'Cancel'))));
        document.body.append(dialog);
        dialog.showModal();
        typed.focus();
    }
}

function countOf(first, last) {
    return counted(Number(last) - Number(first) + 1, 'event');
}

function versions(first, last) {
    return first === last ? `version ${first}` : `versions ${first} to ${last}`;
}

/** Takes the reply to ESLIFE. */
function wholeStream({first_version: first, last_version: last}) {
    return `which now has ${first === null ? 'no events' : countOf(first, last)}, including its deadlines and any events that arrive before you confirm`;
}

function ofKey(key) {
    return key ? ['PARTITION_KEY', key] : [];
}
