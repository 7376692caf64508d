import {element, emptiness, failure, field} from './dom.js';
import {placeOfEvent} from './event-view.js';
import {Fold} from './fold.js';
import {FoldCoverage} from './fold-coverage.js';
import {FoldErasures} from './fold-erasures.js';
import {stateTable} from './state-table.js';
import {count, counted, seconds, time} from './text.js';
import {tree} from './tree.js';

/** @typedef {{code: string, scope: import('./fold-coverage.js').Scope}} Inputs */

/** Runs a State function, and shows its result with everything that makes the result outdated, inexact or incomplete. */
export class StateResult {
    #session;
    #onRunning;

    /** The run whose progress or result is shown. */
    #run = null;

    /** The inputs of the shown result or error, as JSON. */
    #inputs = null;

    #said = element('p', {class: 'said', role: 'status'});
    #outdated = element('p', {class: 'caveat outdated', role: 'status', hidden: true},
        'The inputs have changed. What you see belongs to the earlier inputs. Select Run to update it.');
    #caveats = element('div', {class: 'notes caveats', role: 'status'});
    #unwatched = element('div', {class: 'notes unwatched', role: 'status'});
    #slider = element('input', {type: 'range', min: '0', value: '0', input: () => this.#run?.fold.show(Number(this.#slider.value))});
    #at = element('output', {});
    #sliderField = element('div', {class: 'slider', hidden: true}, field('Events applied', this.#slider), this.#at);
    #body = element('div', {class: 'result'},
        emptiness('Nothing computed yet', element('p', {}, 'Run a function to compute a state from the events.')));

    /**
     * @param {import('./session.js').Session} session
     * @param {(isRunning: boolean) => void} onRunning
     */
    constructor(session, onRunning) {
        this.#session = session;
        this.#onRunning = onRunning;
        this.element = element('section', {class: 'pane', 'aria-label': 'Result'},
            this.#said, this.#outdated, this.#caveats, this.#unwatched, this.#sliderField, this.#body);
    }

    /** @param {Inputs} inputs */
    async run(inputs) {
        this.#reset('Reading …');
        this.#inputs = JSON.stringify(inputs);
        this.#onRunning(true);
        const coverage = new FoldCoverage(this.#session, inputs.scope);
        const run = {
            began: Date.now(),
            coverage,
            fold: new Fold({
                onRead: (read) => this.#said.textContent = `${counted(read, 'event')} …`,
                onState: (state) => this.#show(state),
                onProblem: (problem) => this.#fail(problem),
            }),
            erasures: new FoldErasures(this.#session, inputs.scope, {
                onErased: (stream, key) => coverage.hasRead(stream, key) && this.#discard(stream),
                onStatus: (reason) => this.#showUnwatched(reason),
            }),
        };
        this.#run = run;
        await Promise.all([coverage.begin(), run.erasures.begin()]);
        run.length = await run.fold.run(this.#session, inputs.code, inputs.scope, coverage);
        if (run.length === null) {
            return;
        }
        run.missing = await coverage.finish();
        run.fold.show(run.length);
    }

    /**
     * Marks the result as outdated while the inputs differ from its own.
     *
     * @param {Inputs} inputs
     */
    compareWith(inputs) {
        this.#outdated.hidden = this.#inputs === null || this.#inputs === JSON.stringify(inputs);
    }

    /** @param {string} request replaces the result */
    ask(request) {
        this.#reset('', failure(new Error(request)));
    }

    stop() {
        this.#reset('Stopped. The run is incomplete, so there is no result.');
    }

    close() {
        this.#run?.fold.stop();
        this.#run?.erasures.stop();
        this.#run?.coverage.stop();
        this.#run = null;
    }

    /** Ends the run, and removes everything that it has shown. */
    #reset(status, ...content) {
        this.close();
        this.#onRunning(false);
        this.#inputs = null;
        this.#said.textContent = status;
        this.#outdated.hidden = true;
        this.#caveats.replaceChildren();
        this.#unwatched.replaceChildren();
        this.#sliderField.hidden = true;
        this.#body.replaceChildren(...content);
    }

    #show({state, at, time: millis, inexact}) {
        const run = this.#run;
        if (!run.isShown) {
            run.isShown = true;
            this.#onRunning(false);
            this.#said.textContent = `${counted(run.length, 'event')} in ${seconds(Date.now() - run.began)}, as of ${time(run.began)}. `
                + 'The result may include some events that were appended during the run, and does not update live.';
            this.#slider.max = String(run.length);
            this.#slider.value = String(run.length);
            this.#sliderField.hidden = run.length === 0;
            run.erasures.watch();
        }
        this.#caveats.replaceChildren(...[...run.missing, ...inexactnessOf(inexact)].map(caveat));
        this.#at.textContent = at === 0 ? 'before the first event' : `${count(at)}, at ${time(millis)}`;
        this.#slider.setAttribute('aria-valuetext', this.#at.textContent);
        this.#body.replaceChildren(state === undefined ? absenceOfState(at, run.length) : stateTable(state) ?? tree(state));
    }

    #showUnwatched(reason) {
        this.#unwatched.replaceChildren(...reason === null ? []
            : [caveat(`The page cannot detect later erasures, so it may show erased content. ${reason}`)]);
    }

    #discard(stream) {
        this.#reset('', emptiness('Result removed', element('p', {},
            'Events of ', element('bdi', {}, stream), ' were erased or deleted after the run began. Select Run to compute the state again.')));
    }

    /** The message of a function can quote events, so erasures also remove it. */
    #fail(problem) {
        const {line, event} = problem;
        const report = failure(problem);
        report.firstChild.append(line ? `, in line ${line}` : '');
        if (event) {
            report.append(element('a', {href: placeOfEvent(event)}, `${event.stream_id}, version ${event.stream_version}`));
        }
        this.#onRunning(false);
        this.#said.textContent = 'The run failed, so there is no result.';
        this.#sliderField.hidden = true;
        this.#caveats.replaceChildren();
        this.#body.replaceChildren(report);
        this.#run.erasures.watch();
    }
}

/**
 * @param {string} sentence
 * @returns {HTMLElement}
 */
function caveat(sentence) {
    return element('p', {class: 'caveat'}, sentence);
}

/**
 * @param {{textPayloads: number, garbledPayloads: number, roundedNumbers: number}} inexact
 * @returns {string[]}
 */
function inexactnessOf({textPayloads, garbledPayloads, roundedNumbers}) {
    return [
        textPayloads > 0 && `${counted(textPayloads, 'payload is', 'payloads are')} not JSON. `
            + 'The function received text instead, in which \ufffd replaces bytes that are not UTF-8.',
        garbledPayloads > 0 && `${counted(garbledPayloads, 'payload contains', 'payloads contain')} \ufffd, which replaces bytes that are not UTF-8.`,
        roundedNumbers > 0 && `${counted(roundedNumbers, 'number in the events was', 'numbers in the events were')} rounded to 64-bit floating point.`,
    ].filter(Boolean);
}

/**
 * @param {number} applied
 * @param {number} total
 * @returns {HTMLElement}
 */
function absenceOfState(applied, total) {
    if (total === 0) {
        return emptiness('No events', element('p', {},
            'No events match. Check the source and the time range. Open a stream that has its own partition key from Streams.'));
    }
    return emptiness('No state', element('p', {}, applied === 0 ? 'No event has been applied yet.' : 'The function returned undefined.'));
}
