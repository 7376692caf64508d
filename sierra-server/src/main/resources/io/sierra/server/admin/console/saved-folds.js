import {pageOf} from './events.js';
import {textOf} from './content.js';

/** Where folds are kept. Each event has one; the last of a name counts. */
const STREAM = '$console';
const SAVED = 'FoldSaved';

export const OF_ALL = {name: 'Count events by name', code: `(state = {}, event) => {
    state[event.event_name] = (state[event.event_name] ?? 0) + 1;
    return state;
}`};

export const OF_STREAM = {name: 'Merge payloads', code: `(state = {}, event) => ({...state, ...event.payload})`};

/** Ready for use; they answer the first questions that people have. */
export const EXAMPLES = [
    OF_ALL,
    OF_STREAM,
    {name: 'Count events by stream', code: `(state = {}, event) => {
    state[event.stream_id] = (state[event.stream_id] ?? 0) + 1;
    return state;
}`},
    {name: 'Count events by day', code: `(state = {}, event) => {
    const day = new Date(event.timestamp).toISOString().slice(0, 10);
    state[day] = (state[day] ?? 0) + 1;
    return state;
}`},
];

export async function savedFolds(session) {
    const folds = new Map();
    let from = 0;
    while (from !== null) {
        const page = await pageOf(session, STREAM, {from});
        for (const event of page.events.filter((one) => one.event_name === SAVED)) {
            const fold = JSON.parse(textOf(event.payload));
            folds.set(fold.name, fold);
        }
        from = page.next;
    }
    return [...folds.values()];
}

export async function saveFold(session, fold) {
    await session.call('EAPPEND', STREAM, SAVED, 'PAYLOAD', JSON.stringify(fold));
}

/** Reads what was exported here or by sierradb-inspector: an array of objects with name and code. */
export function readFolds(text) {
    const folds = JSON.parse(text);
    if (!Array.isArray(folds)) {
        throw new Error('This file contains no exported functions.');
    }
    return folds.filter((fold) => typeof fold?.name === 'string' && typeof fold.code === 'string')
        .map(({name, code}) => ({name, code}));
}
