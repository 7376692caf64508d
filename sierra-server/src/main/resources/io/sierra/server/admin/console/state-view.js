import {save} from './content-part.js';
import {calmly, choice, element, emptiness, failure, field} from './dom.js';
import {placeOfEvent} from './event-view.js';
import {Fold} from './fold.js';
import {changed, slip} from './place.js';
import {EXAMPLES, OF_ALL, OF_STREAM, readFolds, savedFolds, saveFold} from './saved-folds.js';
import {stateTable} from './state-table.js';
import {count, counted, time} from './text.js';
import {TimeRange} from './time-field.js';
import {tree} from './tree.js';

const SCOPES = [['all', 'All streams'], ['prefix', 'Streams with a prefix'], ['stream', 'One stream']];

/** What a function makes of events, up to any of them. */
export class StateView {
    #session;
    #place = null;
    #shown = null;
    #fold = null;
    #folds = EXAMPLES;
    #began = null;
    #choice = element('select', {change: () => this.#choose()});
    #code = element('textarea', {rows: '9', spellcheck: 'false', autocapitalize: 'off', class: 'code',
        input: calmly(() => this.#remember(), 400)});
    #scope = choice({change: () => this.#remember()}, SCOPES, 'all');
    #id = element('input', {autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', change: () => this.#remember()});
    #idField = field('Stream ID or prefix', this.#id);
    #times = new TimeRange(() => this.#remember());
    #run = element('button', {class: 'main'}, 'Run');
    #stop = element('button', {type: 'button', disabled: true, click: () => this.#halt()}, 'Stop');
    #said = element('p', {class: 'said', role: 'status'});
    #slider = element('input', {type: 'range', min: '0', value: '0', input: () => this.#fold?.show(Number(this.#slider.value))});
    #at = element('output', {});
    #sliderField = element('div', {class: 'slider', hidden: true}, field('Events applied', this.#slider), this.#at);
    #result = element('div', {class: 'result'});
    #file = element('input', {type: 'file', accept: '.json,application/json', hidden: true, change: () => this.#import()});

    constructor(session) {
        this.#session = session;
        this.element = element('div', {class: 'panes state'},
            element('section', {class: 'pane', 'aria-labelledby': 'state-title'},
                element('h1', {id: 'state-title'}, 'State'),
                element('form', {class: 'column', submit: (event) => {
                    event.preventDefault();
                    this.#start();
                }},
                    field('Saved functions and examples', this.#choice),
                    field('Function (state, event) => state', this.#code,
                        'Events have the same fields as in ESCAN replies. JSON payloads and metadata are parsed.'),
                    element('div', {class: 'fields'}, field('Source', this.#scope), this.#idField),
                    element('div', {class: 'fields'}, this.#times.fields), this.#times.spans,
                    element('div', {class: 'line'},
                        element('span', {class: 'buttons'}, this.#run, this.#stop),
                        element('span', {class: 'buttons'},
                            element('button', {type: 'button', click: () => this.#save()}, 'Save'),
                            element('button', {type: 'button', click: () => this.#export()}, 'Export'),
                            element('button', {type: 'button', click: () => this.#file.click()}, 'Import'))),
                    this.#file)),
            element('section', {class: 'pane', 'aria-label': 'Result'}, this.#said, this.#sliderField, this.#result));
        this.#result.append(emptiness('Nothing computed yet',
            element('p', {}, 'Run a function to compute a state from the events.')));
        this.#list();
        void this.#loadSaved();
    }

    update(place) {
        document.title = 'State · SierraDB';
        this.#place = place;
        const options = place.options;
        const wanted = options.toString();
        if (wanted === this.#shown) {
            return;
        }
        this.#shown = wanted;
        const set = (input, value) => {
            if (document.activeElement !== input) {
                input.value = value;
            }
        };
        const scope = options.has('stream') ? 'stream' : options.has('prefix') ? 'prefix' : 'all';
        set(this.#scope, scope);
        set(this.#id, options.get('stream') ?? options.get('prefix') ?? '');
        this.#idField.hidden = scope === 'all';
        this.#times.show(Object.fromEntries(options));
        set(this.#code, options.get('code') ?? usual(scope).code);
        this.#mark();
        if (options.has('run')) {
            this.#start();
        }
    }

    close() {
        this.#fold?.stop();
    }

    #list() {
        this.#choice.replaceChildren(...this.#folds.map(({name}, index) => element('option', {value: index}, name)),
            element('option', {value: '-1', hidden: true}, 'Not saved'));
        this.#mark();
    }

    /** Which of the folds is in the editor. */
    #mark() {
        this.#choice.value = String(this.#folds.findIndex(({code}) => code === this.#code.value));
    }

    async #loadSaved() {
        try {
            this.#folds = [...EXAMPLES, ...await savedFolds(this.#session)];
            this.#list();
        } catch (problem) {
            this.#said.replaceChildren(failure(problem));
        }
    }

    #choose() {
        this.#code.value = this.#folds[Number(this.#choice.value)].code;
        this.#remember();
    }

    #scopeNow() {
        const chosen = this.#scope.value;
        return {
            stream: chosen === 'stream' ? this.#id.value : null,
            key: this.#id.value === this.#place.options.get('stream') ? this.#place.options.get('key') : null,
            prefix: chosen === 'prefix' ? this.#id.value : null,
            ...this.#times.options,
        };
    }

    /** Keeps all of it in the address. */
    #remember() {
        const scope = this.#scopeNow();
        this.#idField.hidden = this.#scope.value === 'all';
        this.#mark();
        const code = this.#code.value === usual(this.#scope.value).code ? null : this.#code.value;
        if (this.#idField.hidden || this.#id.value) {
            slip(changed(this.#place, {...scope, code, run: null}));
        }
    }

    #start() {
        this.#remember();
        this.#fold?.stop();
        this.#run.disabled = true;
        this.#stop.disabled = false;
        this.#sliderField.hidden = true;
        this.#result.replaceChildren();
        this.#said.textContent = 'Reading …';
        const began = performance.now();
        const fold = new Fold({
            onRead: (read) => this.#said.textContent = `${counted(read, 'event')} …`,
            onState: (state) => this.#show(state),
            onProblem: (problem) => this.#fail(problem),
        });
        this.#fold = fold;
        void fold.run(this.#session, this.#code.value, this.#scopeNow()).then((length) => {
            this.#slider.max = String(length);
            this.#slider.value = String(length);
            this.#began = began;
        });
    }

    #show({state, at, time: millis}) {
        this.#ready();
        if (this.#began !== null) {
            this.#said.textContent = `${counted(at, 'event')} in ${((performance.now() - this.#began) / 1000).toFixed(1)} s`;
            this.#began = null;
        }
        this.#sliderField.hidden = this.#slider.max === '0';
        this.#at.textContent = at === 0 ? 'before the first event' : `${count(at)}, at ${time(millis)}`;
        this.#slider.setAttribute('aria-valuetext', this.#at.textContent);
        const table = stateTable(state);
        this.#result.replaceChildren(table ?? (state === undefined
            ? emptiness('No events', element('p', {}, 'No events match. Check the stream ID and the time range.'))
            : tree(state)));
    }

    #ready() {
        this.#run.disabled = false;
        this.#stop.disabled = true;
    }

    #halt() {
        this.#fold?.stop();
        this.#ready();
        this.#said.textContent = 'Stopped.';
    }

    #fail({message, line, event}) {
        this.#ready();
        this.#said.textContent = '';
        this.#result.replaceChildren(element('div', {class: 'problem', role: 'alert'},
            element('p', {}, message, line ? `, in line ${line}` : ''),
            event && element('a', {href: placeOfEvent(event)},
                `${event.stream_id}, version ${event.stream_version}`)));
    }

    async #save() {
        const name = prompt('Name of the function');
        if (!name) {
            return;
        }
        await this.#keep([{name, code: this.#code.value}]);
    }

    async #keep(folds) {
        try {
            for (const fold of folds) {
                await saveFold(this.#session, fold);
            }
            await this.#loadSaved();
            this.#said.textContent = `${counted(folds.length, 'function')} saved on the server, where other users can load saved functions.`;
        } catch (problem) {
            this.#said.replaceChildren(failure(problem));
        }
    }

    #export() {
        const folds = this.#folds.slice(EXAMPLES.length);
        const all = folds.length ? folds : [{name: 'Not saved', code: this.#code.value}];
        save(new TextEncoder().encode(JSON.stringify(all, null, 2)), 'folds.json');
    }

    async #import() {
        const [file] = this.#file.files;
        this.#file.value = '';
        try {
            await this.#keep(readFolds(await file.text()));
        } catch (problem) {
            this.#said.replaceChildren(failure(problem));
        }
    }
}

/** The fold that most people want of a scope. */
function usual(scope) {
    return scope === 'stream' ? OF_STREAM : OF_ALL;
}
