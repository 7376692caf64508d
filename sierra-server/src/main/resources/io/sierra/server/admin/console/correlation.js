/** The ids in an event's metadata that relate it to other events. */

import {contentOf} from './content.js';

/** The server's CONTAINS takes 1,024 bytes, and a character has at most four. */
const LONGEST_SEARCH = 256;

/**
 * @param {{metadata: Uint8Array}} event
 * @param {'correlationid' | 'causationid'} kind matches spellings such as `correlation_id` and `$correlationId`
 * @returns {[string, string][]} the name and the value of each such field
 */
export function idsOf(event, kind) {
    return Object.entries(contentOf(event.metadata).value ?? {})
        .filter(([name, id]) => typeof id === 'string' && id !== '' && name.replace(/[$_-]/g, '').toLowerCase() === kind);
}

/**
 * @param {{event_id: string, metadata: Uint8Array}} event with its whole metadata
 * @param {string} id
 * @returns {boolean} true if the id is exactly the event's correlation id, or its own id
 */
export function isCorrelated(event, id) {
    return event.event_id === id.toLowerCase() || idsOf(event, 'correlationid').some(([, value]) => value === id);
}

/**
 * @param {string} id
 * @returns {string} a text that all correlated events contain, with which the server can preselect them
 */
export function searchTextOf(id) {
    return [...id].slice(0, LONGEST_SEARCH).join('');
}
