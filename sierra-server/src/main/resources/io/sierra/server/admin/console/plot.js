import {element} from './dom.js';
import {duration} from './text.js';

const SVG = 'http://www.w3.org/2000/svg';
const WIDTH = 300;
const HEIGHT = 60;

/** As long as there are few values, they have so much room. */
const SHORTEST = 60;

/** A line through values of the last while, with its name and its newest value. */
export class Plot {
    #line = document.createElementNS(SVG, 'path');
    #area = document.createElementNS(SVG, 'path');
    #value = element('strong');
    #most = element('small');
    #start = element('span');
    #length;
    #shown;

    /**
     * @param length how many values there is room for
     * @param shown makes text of a value
     */
    constructor(name, length, shown) {
        this.#length = length;
        this.#shown = shown;
        const picture = document.createElementNS(SVG, 'svg');
        picture.setAttribute('viewBox', `0 -1 ${WIDTH} ${HEIGHT + 2}`);
        picture.setAttribute('preserveAspectRatio', 'none');
        picture.setAttribute('aria-hidden', 'true');
        this.#area.setAttribute('class', 'area');
        picture.append(this.#area, this.#line);
        this.element = element('figure', {class: 'plot'},
            element('figcaption', {}, element('span', {}, name), this.#value), this.#most, picture,
            element('small', {class: 'axis'}, this.#start, element('span', {}, 'now')));
    }

    /** All values, the oldest first. */
    show(values, secondsPerValue) {
        const most = Math.max(0, ...values);
        const shown = Math.min(this.#length, Math.max(SHORTEST, values.length));
        const step = WIDTH / (shown - 1);
        const start = shown - values.length;
        const points = values.map((one, index) =>
            `${((start + index) * step).toFixed(1)} ${(HEIGHT - (most > 0 ? one / most : 0) * HEIGHT).toFixed(1)}`);
        const isEmpty = values.length === 0;
        this.#line.setAttribute('d', isEmpty ? '' : `M${points.join('L')}`);
        this.#area.setAttribute('d', isEmpty ? '' : `M${(start * step).toFixed(1)} ${HEIGHT}L${points.join('L')}L${WIDTH} ${HEIGHT}z`);
        this.#value.textContent = isEmpty ? '–' : this.#shown(values.at(-1));
        this.#most.textContent = isEmpty ? 'no data yet' : most > 0 ? `peak ${this.#shown(most)}` : 'no activity';
        this.#start.textContent = `${duration(shown * secondsPerValue)} ago`;
    }
}
