import {ExactNumber} from './content.js';
import {element} from './dom.js';

/** More children than that are shown when somebody asks. */
const PART = 200;

/** Objects that have no entries, and are shown as text. */
const SCALAR_TYPES = [ExactNumber, Date, RegExp, Error];

/** A value of JSON as a tree that opens and closes. */
export function tree(value, {depth = 2} = {}) {
    return element('div', {class: 'tree'}, node(null, value, depth));
}

function node(key, value, depth) {
    const name = key === null ? [] : [element('span', {class: 'key'}, String(key)), ': '];
    if (!isContainer(value)) {
        return element('div', {}, name, element('span', {class: kindOf(value)}, scalar(value)));
    }
    const entries = entriesOf(value);
    const [open, close] = isList(value) ? '[]' : '{}';
    if (entries.length === 0) {
        return element('div', {}, name, open + close);
    }
    const inside = element('div', {class: 'inside'});
    const made = element('details', {open: depth > 0},
        element('summary', {}, name, element('span', {class: 'count'}, `${open} ${entries.length} ${close}`)), inside);
    const fill = () => made.open && !inside.hasChildNodes() && showPart(inside, entries, 0, depth - 1);
    made.addEventListener('toggle', fill);
    fill();
    return made;
}

function showPart(inside, entries, start, depth) {
    inside.append(...entries.slice(start, start + PART).map(([key, value]) => node(key, value, depth)));
    const rest = entries.length - start - PART;
    if (rest > 0) {
        const button = element('button', {type: 'button', click: () => {
            button.remove();
            showPart(inside, entries, start + PART, depth);
        }}, `${rest} more`);
        inside.append(button);
    }
}

export function isContainer(value) {
    return typeof value === 'object' && value !== null && !SCALAR_TYPES.some((type) => value instanceof type);
}

/** Whether the entries of a container are numbered. A Map with objects as keys is a list of pairs. */
export function isList(value) {
    return value instanceof Map ? value.keys().some(isContainer) : Symbol.iterator in value;
}

export function entriesOf(value) {
    if (isList(value)) {
        return [...value].map((item, index) => [String(index), item]);
    }
    return value instanceof Map ? [...value] : Object.entries(value);
}

function kindOf(value) {
    return value === null ? 'null' : typeof value === 'string' ? 'string' : 'number';
}

/** In JSON. Marks that turn text are escaped: they would show something else than there is. */
export function scalar(value) {
    if (value instanceof Date) {
        return value.toJSON() ?? String(value);
    }
    if (Object.is(value, -0)) {
        return '-0';
    }
    return typeof value === 'string' ? JSON.stringify(value).replace(/[\u200e\u200f\u202a-\u202e\u2066-\u2069]/g,
        (mark) => `\\u${mark.charCodeAt(0).toString(16)}`) : String(value);
}
