import {contentOf} from './content.js';
import {element, failure, field} from './dom.js';
import {mayRun} from './permissions.js';
import {Question, nameInput, named} from './question.js';
import {randomId} from './saved-login.js';
import {isSystemStream} from './system-streams.js';
import {size} from './text.js';

/**
 * A button that appends one event. It is hidden from users who may not run EAPPEND.
 *
 * @param selected returns the `stream` and `key` to prefill; either can be null
 * @param onAppended receives the reply of EAPPEND, with `stream_id` added
 */
export function appendButton(session, selected, onAppended) {
    const button = element('button', {type: 'button', class: 'append', hidden: true,
        click: () => openForm(session, selected(), onAppended)}, 'Append event …');
    void mayRun(session, 'EAPPEND').then((isAllowed) => {
        button.hidden = !isAllowed;
    });
    return button;
}

function openForm(session, selected, onAppended) {
    const isPrefilled = selected.stream !== null && !isSystemStream(selected.stream);
    const key = nameInput({name: 'key', placeholder: 'derived from the stream ID', value: isPrefilled && selected.key});
    const stream = nameInput({name: 'stream', required: true, value: isPrefilled && selected.stream, input: () => {
        // The prefilled key belongs to the prefilled stream only.
        if (key.value === key.defaultValue || key.value === '') {
            key.value = stream.value === stream.defaultValue ? key.defaultValue : '';
        }
    }});
    const name = nameInput({name: 'event', required: true, placeholder: 'e.g. OrderPlaced', autofocus: isPrefilled});
    const payload = element('textarea', {name: 'payload', class: 'code', rows: '5', spellcheck: 'false'});
    const metadata = element('textarea', {name: 'metadata', class: 'code', rows: '2', spellcheck: 'false'});
    const version = nameInput({name: 'version', required: true, value: 'any', pattern: 'any|empty|exists|[0-9]+'});
    const problem = element('div', {});
    // One ID for all attempts, so that a retry after a lost reply stores no duplicate.
    const eventId = randomUuid();

    const append = async () => {
        const reply = await session.call('EAPPEND', stream.value, name.value, 'PAYLOAD', payload.value, 'METADATA', metadata.value,
            'EXPECTED_VERSION', version.value, 'EVENT_ID', eventId, ...key.value ? ['PARTITION_KEY', key.value] : []);
        dialog.close();
        onAppended({...reply, stream_id: stream.value});
    };
    const review = (event) => {
        event.preventDefault();
        if (isSystemStream(stream.value)) {
            problem.replaceChildren(failure('The console does not append to system streams.'));
            return;
        }
        problem.replaceChildren();
        new Question([
            element('p', {}, 'The event ', named(name.value), ' will be appended to the stream ', named(stream.value),
                '. Consumers receive it immediately, and you cannot edit it afterward.'),
            summary('Payload', payload.value), summary('Metadata', metadata.value),
        ], append).show('Append this event?', 'Append event');
    };
    const dialog = element('dialog', {class: 'append', 'aria-labelledby': 'append-title', close: () => dialog.remove()},
        element('form', {class: 'column', submit: review},
            element('h2', {id: 'append-title'}, 'Append an event'),
            field('Stream ID', stream), field('Event name', name), field('Payload', payload), field('Metadata', metadata),
            field('Expected version', version, 'any, empty, exists, or the last version of the stream'),
            field('Partition key (optional)', key), problem,
            element('span', {class: 'buttons'}, element('button', {class: 'main'}, 'Review …'),
                element('button', {type: 'button', click: () => dialog.close()}, 'Cancel'))));
    document.body.append(dialog);
    dialog.showModal();
}

function summary(title, value) {
    const bytes = new TextEncoder().encode(value);
    const isJson = contentOf(bytes).kind === 'json';
    return element('p', {class: !isJson && /^\s*[[{]/.test(value) ? 'warning' : 'said'},
        `${title}: ${value === '' ? 'empty' : `${size(bytes.length)}, ${isJson ? 'valid JSON' : 'not JSON'}`}`);
}

/** crypto.randomUUID is unavailable over plain HTTP. */
function randomUuid() {
    return randomId().replace(/(.{8})(.{4}).(.{3}).(.{3})(.{12})/, '$1-$2-4$3-8$4-$5');
}
