import {element} from './dom.js';

/** A table with a heading that shows what changes all the time. Its first column names its rows. */
export class Table {
    #isNumber;
    #labels;
    #body = element('tbody', {});

    /**
     * @param columns their names; an array of one has numbers in it
     * @param stacks true to show each row as a card in a narrow window, so that its buttons are visible
     */
    constructor(title, columns, {stacks = false} = {}) {
        this.#labels = stacks ? columns.flat() : [];
        this.#isNumber = columns.map(Array.isArray);
        this.element = element('section', {hidden: true}, element('h2', {}, title),
            // With a tabindex, so that the keyboard can move it to the side.
            element('div', {class: stacks ? 'wide stacks' : 'wide', role: 'region', 'aria-label': title, tabindex: '0'}, element('table', {},
                element('thead', {}, element('tr', {}, columns.flat().map((name, index) =>
                    element('th', {scope: 'col', class: this.#isNumber[index] && 'number'}, name)))),
                this.#body)));
    }

    /**
     * What is the same stays in the page, so that one can select it.
     *
     * @param rows of cells, which are text, elements or arrays of them; without any there is no table
     */
    show(rows) {
        this.element.hidden = rows.length === 0;
        const before = [...this.#body.children];
        rows.map((cells) => this.#row(cells)).forEach((row, index) => {
            if (index >= before.length) {
                this.#body.append(row);
            } else if (!before[index].isEqualNode(row)) {
                before[index].replaceWith(row);
            }
        });
        before.slice(rows.length).forEach((row) => row.remove());
    }

    #row(cells) {
        return element('tr', {}, cells.map((cell, index) => element(index === 0 ? 'th' : 'td',
            {scope: index === 0 && 'row', class: this.#isNumber[index] && 'number', 'data-label': this.#labels[index]}, ...[cell].flat())));
    }
}
