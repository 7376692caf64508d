import {pageOf} from './events.js';
import {contentOf} from './content.js';

/** Where folds are kept. Each event has one; the last of a name counts. */
export const STREAM = '$console';
const SAVED = 'FoldSaved';

export const OF_ALL = {name: 'Count events by name', code: `(state = Object.create(null), event) => {
    state[event.event_name] = (state[event.event_name] ?? 0) + 1;
    return state;
}`};

export const OF_STREAM = {name: 'Merge payloads', code: `(state = {}, event) =>
    typeof event.payload === 'string' ? state : {...state, ...event.payload}`};

/** Ready for use; they answer the first questions that people have. */
export const EXAMPLES = [
    OF_ALL,
    OF_STREAM,
    {name: 'Count events by stream', code: `(state = Object.create(null), event) => {
    state[event.stream_id] = (state[event.stream_id] ?? 0) + 1;
    return state;
}`},
    {name: 'Count events by day (UTC)', code: `(state = {}, event) => {
    const day = new Date(event.timestamp).toISOString().slice(0, 10);
    state[day] = (state[day] ?? 0) + 1;
    return state;
}`},
];

/** The saved functions by name, the number of events that hold no valid function, and the version that the next append expects. */
export async function savedFolds(session) {
    const saved = {folds: new Map(), invalid: 0, version: 'empty'};
    let from = 0;
    while (from !== null) {
        const page = await pageOf(session, STREAM, {from});
        for (const event of page.events.filter((one) => one.event_name === SAVED)) {
            const fold = contentOf(event.payload).value;
            if (isFold(fold)) {
                saved.folds.set(fold.name, fold);
            } else {
                saved.invalid++;
            }
        }
        saved.version = page.events.at(-1)?.stream_version ?? saved.version;
        from = page.next;
    }
    return saved;
}

/**
 * Saves functions, unless that would replace a different function without approval.
 *
 * @param approved saved functions that may be replaced
 * @returns the saved functions that need approval; none if all functions are saved
 */
export async function saveFolds(session, folds, approved) {
    const isSame = (one, other) => one.name === other?.name && one.code === other.code;
    const saved = await savedFolds(session);
    const unsaved = folds.filter((fold) => !isSame(fold, saved.folds.get(fold.name)));
    const replaced = unsaved.flatMap(({name}) => saved.folds.get(name) ?? []);
    if (!replaced.every((old) => approved.some((one) => isSame(one, old)))) {
        return replaced;
    }
    return await appendAfter(session, saved.version, unsaved) ? [] : saveFolds(session, folds, approved);
}

/** Returns false if another client has appended in between. */
async function appendAfter(session, version, folds) {
    let expected = version;
    try {
        for (const fold of folds) {
            const reply = await session.call('EAPPEND', STREAM, SAVED, 'EXPECTED_VERSION', expected, 'PAYLOAD', JSON.stringify(fold));
            expected = reply.stream_version;
        }
        return true;
    } catch (problem) {
        if (problem.code === 'WRONGVER') {
            return false;
        }
        throw problem;
    }
}

/** Reads what was exported here or by sierradb-inspector: an array of objects with name and code. */
export function readFolds(bytes) {
    const folds = contentOf(bytes).value;
    if (!Array.isArray(folds) || folds.length === 0) {
        throw new Error('This file contains no exported functions.');
    }
    if (!folds.every(isFold)) {
        throw new Error('Nothing was imported, because an entry of this file lacks a name or code.');
    }
    if (new Set(folds.map(({name}) => name)).size < folds.length) {
        throw new Error('Nothing was imported, because two functions in this file have the same name.');
    }
    return folds.map(({name, code}) => ({name, code}));
}

function isFold(value) {
    return typeof value?.name === 'string' && typeof value.code === 'string';
}
