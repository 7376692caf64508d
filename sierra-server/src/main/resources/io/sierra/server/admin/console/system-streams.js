import {element} from './dom.js';
import {text} from './resp.js';

/** The streams that docs/reference/protocol.md lists under "System streams". */
export const SYSTEM_STREAMS = ['$erased', '$users', '$retention', '$group-', '$processor-', '$pending-', '$deadline-'];

/** An ACL rule that contains a password or its hash. */
const PASSWORD_RULE = /(^|\s)([#!<>])[^ \t]+/g;

export function isSystemStream(id) {
    return SYSTEM_STREAMS.some((name) => name.endsWith('-') ? id.startsWith(name) : id === name);
}

/** System streams are listed only on request: with the checkbox, or with a stream ID or prefix that starts with $. */
export function isListed(id, {system, stream, prefix}) {
    return !isSystemStream(id) || Boolean(system) || (stream || prefix || '').startsWith('$');
}

/** The checkbox for the URL option `system`. */
export class SystemStreamsToggle {
    #box;

    constructor(onChange) {
        this.#box = element('input', {type: 'checkbox', name: 'system', change: onChange});
        this.element = element('label', {class: 'toggle'}, this.#box, 'System streams');
    }

    get value() {
        return this.#box.checked ? '1' : null;
    }

    set value(option) {
        this.#box.checked = Boolean(option);
    }
}

/** Removes passwords and their hashes from an event of $users. Every event passes through here before any view gets it. */
export function redactPasswords(event) {
    if (event.stream_id !== '$users') {
        return;
    }
    const original = event.payload;
    const redacted = text(original).replace(PASSWORD_RULE, '$1$2(hidden)');
    event.payload = typeof original === 'string' ? redacted : new TextEncoder().encode(redacted);
    if (event.payload_bytes !== undefined) {
        event.payload_bytes += event.payload.length - original.length;
    }
}
