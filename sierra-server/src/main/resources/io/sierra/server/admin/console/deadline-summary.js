import {text} from './resp.js';

const PAGE_SIZE = 1000;
const MAX_PAGES = 10;

/** Counts the pending deadlines of all nodes. Reads a limited number, because each has its payload. */
export async function summarizeDeadlines(session, prefix) {
    const summary = {pending: 0, earliest: Infinity, hasMore: true};
    let after = [];
    for (let pages = 0; pages < MAX_PAGES && summary.hasMore; pages++) {
        const {deadlines, has_more: hasMore} = await session.call('ELATERS', 'PREFIX', prefix, ...after, 'COUNT', PAGE_SIZE);
        summary.pending += deadlines.length;
        summary.earliest = Math.min(summary.earliest, ...deadlines.map(({due}) => Number(due)));
        summary.hasMore = hasMore;
        after = hasMore ? ['AFTER', text(deadlines.at(-1).stream_id)] : [];
    }
    return summary;
}
