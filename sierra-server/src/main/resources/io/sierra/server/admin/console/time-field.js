import {element, field} from './dom.js';
import {firstMoment, lastMoment, partsOf} from './zone.js';

const FORM = /^(\d{4})(?:-(\d\d?)(?:-(\d\d?)(?:[ T]+(\d\d?):(\d\d)(?::(\d\d))?)?)?)?$/;
const MINUTE_MILLIS = 60_000;

/** First and last millisecond of a time as it was written: 2015 is a year, 2015-03 a month. Null if it is none. */
export function parseTime(text) {
    const parts = FORM.exec(text.trim())?.slice(1).filter((part) => part !== undefined).map(Number);
    if (!parts) {
        return null;
    }
    const days = daysOf(parts[0], parts[1] ?? 12);
    const most = [Infinity, 12, days, 23, 59, 59];
    if (parts.some((part, index) => part > most[index]) || parts[1] === 0 || parts[2] === 0) {
        return null;
    }
    // The server has no times before 1970.
    return {first: Math.max(0, firstMoment(parts)),
        last: Math.max(-1, lastMoment([...parts, ...most.slice(parts.length)]))};
}

function daysOf(year, month) {
    return new Date(Date.UTC(year, month, 0)).getUTCDate();
}

/** The shortest text that stands for this millisecond. */
function shortest(millis, end) {
    const [year, ...rest] = partsOf(millis).map((part) => String(part).padStart(2, '0'));
    const date = [year, ...rest.slice(0, 2)].join('-');
    const time = rest.slice(2).join(':');
    const forms = [date.slice(0, 4), date.slice(0, 7), date, `${date} ${time.slice(0, 5)}`, `${date} ${time}`];
    return forms.find((text) => parseTime(text)[end] === millis) ?? forms.at(-1);
}

/** A field for the beginning or the end of a time. */
class TimeField {
    #end;

    /** @param end first or last: what a month or a day stands for */
    constructor(end, onChange) {
        this.#end = end;
        this.element = element('input', {placeholder: 'YYYY-MM-DD', autocomplete: 'off', change: () => {
            const isWrong = this.element.value.trim() !== '' && parseTime(this.element.value) === null;
            this.element.setCustomValidity(isWrong ? 'Enter a time, day or month, as YYYY-MM-DD hh:mm, YYYY-MM-DD or YYYY-MM.' : '');
            if (this.element.reportValidity()) {
                onChange();
            }
        }});
    }

    /** In milliseconds; null if there is none. */
    get millis() {
        return parseTime(this.element.value)?.[this.#end] ?? null;
    }

    set millis(value) {
        // What the user has typed stays only while it means the same.
        if (document.activeElement !== this.element || String(this.millis) !== String(value)) {
            this.element.setCustomValidity('');
            this.element.value = value === null ? '' : shortest(Number(value), this.#end);
        }
    }
}

/** Two fields for the time since when and until when, and the spans that are asked for most. */
export class TimeRange {
    #since;
    #until;
    #onChange;

    constructor(onChange) {
        this.#onChange = onChange;
        this.#since = new TimeField('first', onChange);
        this.#until = new TimeField('last', onChange);
        this.fields = [field('Since', this.#since.element), field('Until', this.#until.element)];
        const spans = {
            'Last 15 min': () => Date.now() - 15 * MINUTE_MILLIS,
            'Last hour': () => Date.now() - 60 * MINUTE_MILLIS,
            Today: () => firstMoment(partsOf(Date.now()).slice(0, 3)),
        };
        this.spans = element('div', {class: 'spans', role: 'group', 'aria-label': 'Time range'},
            Object.entries(spans).map(([name, since]) =>
                element('button', {type: 'button', class: 'link', click: () => this.#choose(since())}, name)));
    }

    #choose(since) {
        // Whole minutes can be read in the field.
        this.#since.millis = Math.floor(since / MINUTE_MILLIS) * MINUTE_MILLIS;
        this.#until.millis = null;
        this.#onChange();
    }

    /** Milliseconds of both ends as options of an address; null if there is none. */
    get options() {
        return {since: this.#since.millis, until: this.#until.millis};
    }

    /** Takes them from an address. */
    show({since, until}) {
        this.#since.millis = since ?? null;
        this.#until.millis = until ?? null;
    }
}
