import {contentOf} from './content.js';
import {differences, textOf} from './difference.js';
import {element, failure} from './dom.js';
import {isErased, pageOf} from './events.js';
import {counted} from './text.js';

/** Longer payloads are not compared: the page would stand still. */
export const LONGEST_BYTES = 256 << 10;

/** How the payload of an event differs from that of another one in its stream. */
export class Comparison {
    #session;
    #event;
    #summary = element('summary', {}, 'Differences');
    #version = element('input', {type: 'number', min: '0', 'aria-label': 'Version to compare with',
        change: () => this.#compareWithChosen()});
    #result = element('div', {});

    /** The range of the latest request. Replies to earlier requests are ignored. */
    #range = null;

    constructor(session, event) {
        this.#session = session;
        this.#event = event;
        if (event.payload_bytes > LONGEST_BYTES || contentOf(event.payload).kind !== 'json') {
            this.element = null;
            return;
        }
        this.element = element('details', {class: 'part'}, this.#summary,
            element('p', {class: 'compared'}, 'Compared with version ', this.#version), this.#result);
        if (event.stream_version > 0) {
            void this.#compare({from: event.stream_version - 1, filter: {names: [event.event_name]}});
        }
    }

    #compareWithChosen() {
        const version = this.#version.valueAsNumber;
        if (Number.isSafeInteger(version) && version >= 0) {
            void this.#compare({from: version, to: version});
        } else {
            this.#range = null;
            this.#tell('Enter a version to compare with');
        }
    }

    /** The newest event of a range. A filtered page can be empty although the range has more events. */
    async #newestIn(range) {
        const {stream_id: stream, partition_key: key} = this.#event;
        const {events: [newest], next} = await pageOf(this.#session, stream, {newestFirst: true, count: 1, key, ...range,
            filter: {...range.filter, preview: LONGEST_BYTES}});
        return newest || next === null ? newest : this.#newestIn({...range, from: next});
    }

    /** @param range where the other event is, the last before this one unless somebody has chosen */
    async #compare(range) {
        const {event_name: name, payload} = this.#event;
        this.#range = range;
        try {
            const other = await this.#newestIn(range);
            if (range !== this.#range) {
                return;
            }
            if (!other) {
                this.#tell(range.filter ? `No earlier ${name} event to compare with` : `Version ${range.from} does not exist, or has expired`);
                return;
            }
            this.#version.value = other.stream_version;
            if (isErased(other)) {
                this.#tell(`Version ${other.stream_version} is erased`);
                return;
            }
            const old = other.payload_bytes <= LONGEST_BYTES ? contentOf(other.payload) : {};
            if (other.event_name !== name || old.kind !== 'json') {
                this.#tell(`Version ${other.stream_version} ${other.event_name === name ? 'is not JSON, or is too large to compare' : `has a different event name: ${other.event_name}`}`);
                return;
            }
            const rows = differences(old.value, contentOf(payload).value);
            this.#tell(rows.length ? `${counted(rows.length, 'difference')} from version ${other.stream_version}`
                : `Same payload as version ${other.stream_version}`, rows);
        } catch (problem) {
            if (range === this.#range) {
                this.#summary.textContent = 'The comparison failed';
                this.#result.replaceChildren(failure(problem, () => this.#compare(range)));
            }
        }
    }

    #tell(summary, rows = []) {
        this.#summary.textContent = summary;
        this.#result.replaceChildren(...rows.length === 0 ? [] : [element('table', {class: 'changes'},
            element('thead', {}, element('tr', {}, ['Field', 'Other version', 'This version'].map((name) => element('th', {scope: 'col'}, name)))),
            element('tbody', {}, rows.map(([path, was, is]) => element('tr', {}, element('th', {scope: 'row'}, path),
                element('td', {}, element('del', {}, textOf(was))), element('td', {}, element('ins', {}, textOf(is)))))))]);
    }
}
