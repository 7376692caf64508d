import {element, failure, setChildren} from './dom.js';
import {explain, explainUnreadable, isDenial, isStreamDenial} from './errors.js';
import {text} from './resp.js';

/** @typedef {{call: (...words: unknown[]) => Promise<any>}} Caller */

/** Stream ids that no realistic key pattern matches, except `*`. Groups are stored in system streams. */
const PROBE_STREAMS = ['§', '$group-§'];

/** What one refresh of a page could not find out. */
export class Coverage {
    /** @type {{subject: string, problem: import('./errors.js').Problem}[]} */
    failures = [];

    /**
     * Sentences that say what the results omit.
     *
     * @type {string[]}
     */
    omissions = [];

    /**
     * Sentences that qualify complete results.
     *
     * @type {string[]}
     */
    remarks = [];

    /** @returns {boolean} */
    get isComplete() {
        return this.failures.length === 0 && this.omissions.length === 0;
    }

    /**
     * @template T
     * @param {string} subject what the page lacks if the request fails
     * @param {() => Promise<T>} request
     * @returns {Promise<T | null>} null after a failure
     */
    async attempt(subject, request) {
        try {
            return await request();
        } catch (problem) {
            this.failures.push({subject, problem});
            return null;
        }
    }

    /**
     * Finds out whether the server omits streams from its lists, which it does silently.
     *
     * @param {Caller} connection
     * @param {string} items what the page lists
     * @returns {Promise<boolean>} true if the user may read all streams
     */
    async checkStreamAccess(connection, items) {
        // The server checks permissions first, so any other failure means that the stream is readable.
        const errors = await Promise.all(PROBE_STREAMS.map((stream) =>
            connection.call('ESCAN', stream, '-', '+', 'COUNT', 1).then(() => null, (error) => error)));
        const problem = errors.find((error) => error && isDenial(error));
        if (!problem) {
            return true;
        }
        const remedy = isStreamDenial(problem) ? explainUnreadable(problem.user, '') : explain(problem);
        this.omissions.push(`This page omits the ${items} of any streams that you may not read. ${remedy}`);
        return false;
    }

    /**
     * Finds out whether the node answers from its own data.
     *
     * @param {Caller} connection
     * @returns {Promise<boolean>} true if the server is a node of a cluster
     */
    async checkReadMode(connection) {
        const server = await this.attempt('read mode', () => connection.call('HELLO'));
        if (text(server?.reads) === 'local') {
            this.remarks.push('This node reads its own data (cluster.reads = local), so lists and counts may be outdated.');
        }
        return server?.node !== undefined;
    }
}

/** Tells the user what a page lacks. One message names all missing permissions. */
export class CoverageNotice {
    #label;
    #retry;
    element = element('div', {class: 'coverage'});

    /**
     * @param {() => void} retry
     * @param {string} label precedes the subjects of failures
     */
    constructor(retry, label = 'Unavailable') {
        this.#retry = retry;
        this.#label = label;
    }

    /** @param {...Coverage} coverages */
    show(...coverages) {
        const byCause = Map.groupBy(coverages.flatMap(({failures}) => failures), ({problem}) => isDenial(problem) || explain(problem));
        const sentences = new Set(coverages.flatMap(({omissions, remarks}) => [...omissions, ...remarks]));
        const messages = [...byCause.values()].map((failures) => this.#message(failures));
        const limitations = [...sentences].map((sentence) => element('p', {class: 'limitation'}, sentence));
        setChildren(this.element, [...messages, ...limitations]);
    }

    /** @type {(failures: Coverage['failures']) => HTMLElement} */
    #message(failures) {
        const subjects = new Set(failures.map(({subject}) => subject));
        const message = failure(new AggregateError(failures.flatMap(({problem}) => problem.errors ?? [problem])), this.#retry);
        message.prepend(element('strong', {}, `${this.#label}: ${[...subjects].join(', ')}`));
        return message;
    }
}
