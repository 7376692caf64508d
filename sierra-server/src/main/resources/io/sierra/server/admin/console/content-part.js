import {contentOf, hexDump, textOf} from './content.js';
import {copyButton} from './copy.js';
import {element, failure} from './dom.js';
import {size} from './text.js';
import {tree} from './tree.js';

/** Longer ones begin with so much; the rest is shown when somebody asks, since the page stands still meanwhile. */
const BEGINNING_BYTES = 64 << 10;

/** Browsers take seconds to show more, and nobody reads it. */
const LONGEST_BYTES = 2 << 20;

/**
 * Payload or metadata, as JSON, text or bytes.
 *
 * @param start all of it, or the beginning of a long one
 * @param lengthBytes of all
 * @param load promises all
 */
export function contentPart(name, start, lengthBytes, load, file) {
    if (lengthBytes === 0) {
        return element('p', {class: 'said'}, `No ${name.toLowerCase()}.`);
    }
    const said = element('div', {});
    const body = element('div', {});
    const views = element('span', {class: 'buttons'});
    let bytes = start;
    const whole = async () => {
        if (bytes.length < lengthBytes) {
            bytes = await load();
        }
        return bytes;
    };
    const withWhole = (act) => async () => {
        try {
            act(await whole());
            said.replaceChildren();
        } catch (problem) {
            said.replaceChildren(failure(problem));
        }
    };
    const show = (length) => {
        const isWhole = length >= lengthBytes;
        const shown = bytes.subarray(0, length);
        const content = isWhole ? contentOf(shown) : beginningOf(shown);
        const kinds = {
            JSON: content.kind === 'json' && (() => tree(content.value)),
            Text: content.kind !== 'bytes' && (() => element('pre', {tabindex: '0'}, content.text)),
            Hex: () => element('pre', {tabindex: '0'}, hexDump(shown.subarray(0, BEGINNING_BYTES))),
        };
        const rest = isWhole ? [] : [element('p', {class: 'line said'}, `Showing the first ${size(length)} of ${size(lengthBytes)}.`,
            length < LONGEST_BYTES ? element('button', {type: 'button', click: withWhole(() => show(LONGEST_BYTES))},
                lengthBytes <= LONGEST_BYTES ? 'Show all' : `Show ${size(LONGEST_BYTES)}`) : ' Download it to see the rest.')];
        const restOfHex = length <= BEGINNING_BYTES ? rest
            : [element('p', {class: 'said'}, `Showing the first ${size(BEGINNING_BYTES)} of ${size(lengthBytes)}. Download it to see the rest.`)];
        const buttons = Object.entries(kinds).filter(([, make]) => make).map(([kind, make]) =>
            element('button', {type: 'button', 'aria-pressed': 'false', click: ({currentTarget}) => {
                buttons.forEach((button) => button.setAttribute('aria-pressed', String(button === currentTarget)));
                body.replaceChildren(make(), ...kind === 'Hex' ? restOfHex : rest);
            }}, kind));
        views.replaceChildren(...buttons);
        buttons[0].click();
    };
    show(Math.min(lengthBytes, BEGINNING_BYTES));
    return element('section', {class: 'part', 'aria-label': name},
        element('div', {class: 'line'}, element('h3', {}, name), element('small', {}, size(lengthBytes)),
            element('span', {class: 'buttons'}, views,
                copyButton('Copy', () => bytes.length < lengthBytes ? whole().then(asText) : asText(bytes)),
                element('button', {type: 'button', click: withWhole((all) => save(all, file))}, 'Download'))),
        said, body);
}

function asText(bytes) {
    return textOf(bytes) ?? hexDump(bytes);
}

/** Text if it begins so; a character may be cut at the end. */
function beginningOf(bytes) {
    const text = new TextDecoder().decode(bytes, {stream: true});
    return text.includes('\ufffd') ? {kind: 'bytes'} : {kind: 'text', text};
}

/** Hands bytes to the browser as a file. */
export function save(bytes, name) {
    const url = URL.createObjectURL(new Blob([bytes]));
    const link = element('a', {href: url, download: name.replace(/[^\p{L}\p{N}.-]+/gu, '-')});
    link.click();
    setTimeout(() => URL.revokeObjectURL(url), 10_000);
}
