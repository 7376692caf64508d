import {explain} from './errors.js';

/**
 * Makes an element. Whatever is text stays text: nothing here, or elsewhere in the console, reads
 * markup.
 *
 * @param attributes by name; a function is a listener, true an attribute without a value, and null
 *     or false none at all
 */
export function element(name, attributes = {}, ...children) {
    const made = document.createElement(name);
    for (const [key, value] of Object.entries(attributes)) {
        if (typeof value === 'function') {
            made.addEventListener(key, value);
        } else if (value !== null && value !== undefined && value !== false) {
            made.setAttribute(key, value === true ? '' : value);
        }
    }
    made.append(...children.flat().filter((child) => child !== null && child !== undefined));
    return made;
}

/**
 * Leaves unchanged text alone, because a screen reader would announce it again.
 *
 * @param {HTMLElement} node
 * @param {string} text
 */
export function setText(node, text) {
    if (node.textContent !== text) {
        node.textContent = text;
    }
}

/**
 * Leaves unchanged children alone, so that they keep the focus and the selection.
 *
 * @param {HTMLElement} node
 * @param {HTMLElement[]} children
 */
export function setChildren(node, children) {
    const fresh = node.cloneNode();
    fresh.append(...children);
    if (!fresh.isEqualNode(node)) {
        node.replaceChildren(...children);
    }
}

/** Says that something has failed, and how to try again. */
export function failure(problem, again) {
    return element('div', {class: 'problem', role: 'alert'},
        element('p', {}, explain(problem)),
        again && element('button', {type: 'button', click: again}, 'Try again'));
}

const ANNOUNCEMENT_MILLIS = 10_000;

/** Shows the result of an action in an overlay, which moves nothing. */
export function announce(words, hasFailed = false) {
    const message = element('p', {class: hasFailed ? 'problem' : 'deadline'}, words);
    document.getElementById('announcement').replaceChildren(message);
    setTimeout(() => message.remove(), ANNOUNCEMENT_MILLIS);
}

/** Says why there is nothing. */
export function emptiness(title, ...more) {
    return element('div', {class: 'empty'}, element('h2', {}, title), ...more);
}

/** A field with its name. */
export function field(name, input, hint) {
    return element('label', {class: 'field'}, element('span', {}, name), input,
        hint && element('small', {}, hint));
}

/** A choice of one; options are [value, text]. */
export function choice(attributes, options, chosen) {
    return element('select', attributes, options.map(([value, text]) =>
        element('option', {value, selected: value === chosen}, text)));
}

/** Calls a function when there was no further call for a moment. */
export function calmly(act, millis = 150) {
    let timer = 0;
    return (...values) => {
        clearTimeout(timer);
        timer = setTimeout(() => act(...values), millis);
    };
}
