import {element, failure} from './dom.js';
import {explain, isDenial} from './errors.js';

/** @typedef {{effect: string, problem: Error}} Gap how a view is outdated or incomplete, and why */

/** Says how a view is outdated or incomplete, and offers to read it again. */
export class GapNotice {
    #reload;

    /** @type {Gap | null} */
    #gap = null;

    element = element('div', {class: 'gap', hidden: true});

    /** @param {() => void} reload */
    constructor(reload) {
        this.#reload = reload;
    }

    /** @param {Gap | null} gap */
    show(gap) {
        if (gap !== this.#gap) {
            this.#gap = gap;
            this.element.hidden = gap === null;
            this.element.replaceChildren(...gap === null ? [] : [this.#describe(gap)]);
        }
    }

    /**
     * A missing permission is normal for its user, so it is not shown as a failure.
     *
     * @param {Gap} gap
     * @returns {HTMLElement}
     */
    #describe({effect, problem}) {
        if (isDenial(problem)) {
            return element('p', {}, `${effect} `, element('button', {type: 'button', class: 'link', click: this.#reload}, 'Refresh'),
                element('br'), explain(problem));
        }
        const box = failure(problem, this.#reload);
        box.querySelector('p').prepend(`${effect} `);
        return box;
    }
}
