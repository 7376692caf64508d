import {element} from './dom.js';
import {entriesOf, isContainer, isList, scalar} from './tree.js';
import {count, counted} from './text.js';

const MOST_ROWS = 500;

/** Numbers by name, the largest first; null if the state is something else. */
export function stateTable(state) {
    const entries = isContainer(state) && !isList(state) ? entriesOf(state) : [];
    if (entries.length < 2 || !entries.every(([, value]) => Number.isFinite(value))) {
        return null;
    }
    const sorted = entries.toSorted(([, a], [, b]) => b - a);
    const most = sorted[0][1];
    const rows = sorted.slice(0, MOST_ROWS).map(([name, value]) => element('tr', {},
        element('th', {scope: 'row'}, String(name)), element('td', {class: 'number'}, count(scalar(value))),
        element('td', {class: 'share', 'aria-hidden': 'true'}, element('meter', {min: 0, max: Math.max(most, 1), value}))));
    const rest = sorted.length - MOST_ROWS;
    return element('div', {}, element('table', {class: 'numbers'}, element('tbody', {}, rows)),
        rest > 0 && element('p', {class: 'said'}, `and ${counted(rest, 'more row')}`) || '');
}
