import {save} from './content-part.js';
import {calmly, choice, element, failure, field} from './dom.js';
import {changed, slip} from './place.js';
import {named, Question} from './question.js';
import {EXAMPLES, OF_ALL, OF_STREAM, readFolds, savedFolds, saveFolds} from './saved-folds.js';
import {StateResult} from './state-result.js';
import {counted} from './text.js';
import {TimeRange} from './time-field.js';

const SCOPES = [['all', 'All streams'], ['prefix', 'Streams with a prefix'], ['stream', 'One stream']];

/** What a function makes of events, up to any of them. */
export class StateView {
    #session;
    #place = null;
    #shown = null;
    #result;
    #isClosed = false;
    #folds = EXAMPLES;
    #choice = element('select', {change: () => this.#choose()});
    #code = element('textarea', {rows: '9', spellcheck: 'false', autocapitalize: 'off', class: 'code',
        input: calmly(() => this.#remember(), 400)});
    #scope = choice({change: () => this.#remember()}, SCOPES, 'all');
    #id = element('input', {autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', change: () => this.#remember()});
    #idField = field('Stream ID or prefix', this.#id);
    #times = new TimeRange(() => this.#remember());
    #run = element('button', {class: 'main'}, 'Run');
    #stop = element('button', {type: 'button', disabled: true, click: () => this.#result.stop()}, 'Stop');
    #loadStatus = element('div', {class: 'notes load-status'});
    #saveStatus = element('div', {class: 'notes save-status', role: 'status'});
    #file = element('input', {type: 'file', accept: '.json,application/json', hidden: true,
        change: () => this.#attempt(() => this.#import())});

    constructor(session) {
        this.#session = session;
        this.#result = new StateResult(session, (isRunning) => {
            this.#run.disabled = isRunning;
            this.#stop.disabled = !isRunning;
        });
        this.element = element('div', {class: 'panes state'},
            element('section', {class: 'pane', 'aria-labelledby': 'state-title'},
                element('h1', {id: 'state-title'}, 'State'),
                element('form', {class: 'column', input: () => this.#result.compareWith(this.#inputs()), submit: (event) => {
                    event.preventDefault();
                    this.#start();
                }},
                    field('Saved functions and examples', this.#choice), this.#loadStatus,
                    field('Function (state, event) => state', this.#code,
                        'Events have the same fields as in ESCAN replies. JSON payloads and metadata are parsed, with BigInt for integers beyond 2⁵³. Other arithmetic is floating-point.'),
                    element('div', {class: 'fields'}, field('Source', this.#scope), this.#idField),
                    element('div', {class: 'fields'}, this.#times.fields), this.#times.spans,
                    element('div', {class: 'line'},
                        element('span', {class: 'buttons'}, this.#run, this.#stop),
                        element('span', {class: 'buttons'},
                            element('button', {type: 'button', click: () => this.#attempt(() => this.#save())}, 'Save'),
                            element('button', {type: 'button', click: () => this.#attempt(() => this.#export())}, 'Export'),
                            element('button', {type: 'button', click: () => this.#file.click()}, 'Import'))),
                    this.#saveStatus, this.#file)),
            this.#result.element);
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
        this.#result.compareWith(this.#inputs());
        if (options.has('run')) {
            this.#start();
        }
    }

    close() {
        this.#isClosed = true;
        this.#result.close();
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
            const {folds, invalid} = await savedFolds(this.#session);
            this.#folds = [...EXAMPLES, ...folds.values()];
            this.#list();
            this.#loadStatus.replaceChildren(...invalid === 0 ? []
                : [element('small', {}, `${counted(invalid, 'saved function is', 'saved functions are')} invalid and not listed.`)]);
        } catch (problem) {
            const report = failure(problem, () => this.#loadSaved());
            report.firstChild.prepend('The saved functions are not listed. ');
            this.#loadStatus.replaceChildren(report);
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
        this.#result.compareWith(this.#inputs());
        if (!this.#isClosed && !this.#missingInput()) {
            slip(changed(this.#place, {...scope, code, run: null}));
        }
    }

    #inputs() {
        return {code: this.#code.value, scope: this.#scopeNow()};
    }

    /** The first required field that is empty, and the request to fill it in. */
    #missingInput() {
        if (this.#code.value.trim() === '') {
            return {input: this.#code, request: 'Enter a function.'};
        }
        if (this.#scope.value !== 'all' && this.#id.value === '') {
            return {input: this.#id, request: this.#scope.value === 'stream' ? 'Enter a stream ID.' : 'Enter a prefix, or select All streams.'};
        }
        return null;
    }

    #start() {
        const missing = this.#missingInput();
        if (missing) {
            this.#result.ask(missing.request);
            missing.input.focus();
            return;
        }
        this.#remember();
        void this.#result.run(this.#inputs());
    }

    /** Runs an action of the buttons Save, Export and Import, and shows its failure. */
    async #attempt(action) {
        this.#saveStatus.replaceChildren();
        try {
            await action();
        } catch (problem) {
            this.#saveStatus.replaceChildren(failure(problem));
        }
    }

    async #save() {
        const code = this.#code.value;
        if (code.trim() === '') {
            throw new Error('Enter a function.');
        }
        const name = prompt('Name of the function')?.trim();
        if (name === '') {
            throw new Error('The function was not saved. Enter a name.');
        }
        if (name) {
            await this.#keep([{name, code}]);
        }
    }

    /** @param approved saved functions that the user has agreed to replace */
    async #keep(folds, approved = []) {
        const replaced = await saveFolds(this.#session, folds, approved);
        await this.#loadSaved();
        if (replaced.length === 0) {
            this.#saveStatus.replaceChildren(element('small', {},
                `${counted(folds.length, 'function')} saved on the server, where other users can load saved functions.`));
            return;
        }
        const parts = replaced.flatMap(({name, code}) => [
            element('p', {}, 'A different function is already saved as ', named(name), ':'), element('pre', {}, code)]);
        new Question(parts, () => this.#keep(folds, replaced))
            .show(`Replace the saved ${replaced.length === 1 ? 'function' : 'functions'}?`, 'Replace');
    }

    async #export() {
        const {folds} = await savedFolds(this.#session);
        const all = folds.size > 0 ? [...folds.values()] : [{name: 'Not saved', code: this.#code.value}];
        save(new TextEncoder().encode(JSON.stringify(all, null, 2)), 'folds.json');
    }

    async #import() {
        const [file] = this.#file.files;
        this.#file.value = '';
        await this.#keep(readFolds(await file.bytes()));
    }
}

/** The fold that most people want of a scope. */
function usual(scope) {
    return scope === 'stream' ? OF_STREAM : OF_ALL;
}
