import {announce, choice, element, field} from './dom.js';
import {explain, isTemporary} from './errors.js';
import {Question, nameInput, named} from './question.js';
import {counted} from './text.js';

const EXTENTS = [['keep', 'all but the newest events'], ['before', 'the events before a version'], ['all', 'the whole stream']];

/** What a trim removes when, as in docs/concepts/deleting-events.md. */
const STAGES = 'As soon as you confirm, clients can no longer read the events. Data files keep them until compaction has finished, '
    + 'by default after one to two hours. Existing backups and exports keep them until you remove those. A tombstone keeps the stream ID.';

/** Takes the oldest events out of a stream for good. Who may not do that does not see the button. */
export class TrimButton {
    #session;
    #onTrimmed;
    #target = null;

    /** @param onTrimmed told when events have gone, since what the page shows of them has to go */
    constructor(session, onTrimmed) {
        this.#session = session;
        this.#onTrimmed = onTrimmed;
        this.element = element('button', {type: 'button', class: 'trim', hidden: true,
            click: () => this.#ask().catch((problem) => announce(explain(problem), true))}, 'Trim …');
    }

    /** @param target {@code stream} and {@code key}; null for none */
    async offer(target) {
        this.#target = target;
        this.element.hidden = true;
        // Nothing is before version 0: the answer tells only whether the user may.
        const may = target !== null && await this.#call('ETRIM', target, 'BEFORE', 0).then(() => true, isTemporary);
        if (target === this.#target) {
            this.element.hidden = !may;
        }
    }

    #call(command, {stream, key}, ...words) {
        return this.#session.call(command, stream, ...words, ...key ? ['PARTITION_KEY', key] : []);
    }

    async #ask() {
        const target = this.#target;
        const life = await this.#call('ESLIFE', target);
        if (life.last_version === null || life.last_version < life.begins) {
            throw new Error('The stream has no events.');
        }
        const end = Number(life.last_version) + 1;
        const first = Number(life.first_version ?? end);
        const show = () => {
            const isAll = extent.value === 'all';
            // The server rejects such a number, which is usually a timestamp.
            const isBeyondEnd = extent.value === 'before' && Number(number.value) > end;
            const going = isBeyondEnd ? 0 : before() - first;
            const events = counted(going, 'event');
            numberField.hidden = isAll;
            number.disabled = isAll; // a hidden field with an invalid value would block the form
            numberField.firstChild.textContent = extent.value === 'keep' ? 'Events to keep' : 'First version to keep';
            loss.className = isBeyondEnd ? 'warning' : '';
            loss.replaceChildren(...isBeyondEnd ? [`The stream ends at version ${end - 1}. Enter a version, not a timestamp.`]
                : going === 0 && !isAll ? ['No events will be deleted.'] : lossOf(target.stream, first, before(), end, isAll));
            question.show(going === 0 && !isAll ? 'Trim this stream?' : `Permanently delete ${events}?`, `Trim ${events}`,
                typed.value === target.stream && (going > 0 || isAll));
        };
        const extent = choice({name: 'extent', change: show}, EXTENTS, 'keep');
        const number = element('input', {name: 'number', type: 'number', min: '0', step: '1', input: show});
        const numberField = field('', number);
        const typed = nameInput({name: 'stream', input: show});
        const loss = element('p', {role: 'status'});
        // By version, so that no more goes than the question says if the stream grows meanwhile.
        const before = () => extent.value === 'all' ? end : !/^\d+$/.test(number.value) ? first
            : Math.max(first, Math.min(end, extent.value === 'keep' ? end - Number(number.value) : Number(number.value)));
        const question = new Question([field('Delete', extent), numberField, loss, element('p', {class: 'said'}, STAGES),
            field('Type the stream ID to confirm', typed)], async () => {
            await this.#call('ETRIM', target, ...extent.value === 'all' ? ['ALL'] : ['BEFORE', before()]);
            this.#onTrimmed();
        });
        show();
    }
}

function lossOf(stream, first, before, end, isAll) {
    const versions = before - first === 1 ? `version ${first}` : `versions ${first} to ${before - 1}`;
    return isAll
        ? ['All events of ', named(stream), before > first ? `, ${versions}` : '', ', will be permanently deleted, along with its '
            + 'snapshots and any events appended before you confirm. You can reuse the stream ID, and version numbers will continue.']
        : ['In ', named(stream), `, ${versions} will be permanently deleted. ${counted(end - before, 'event')} will remain. `
            + 'An application that rebuilds state from this stream needs a snapshot that covers the deleted events.'];
}
