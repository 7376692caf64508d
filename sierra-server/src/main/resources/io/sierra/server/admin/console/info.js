import {setServerClock} from './server-clock.js';

/** Reads sections of INFO, and sets the server's clock from the reply. */
export async function readInfo(connection, ...sections) {
    const fields = fieldsOf(await connection.call('INFO', 'server', ...sections));
    setServerClock(fields);
    return fields;
}

/** The text of INFO: fields by name; those that have parts are split further by {@link partsOf}. */
export function fieldsOf(text) {
    return new Map(text.split('\r\n').filter((line) => line.includes(':') && !line.startsWith('#')).map((line) => {
        const end = line.indexOf(':');
        return [line.slice(0, end), line.slice(end + 1)];
    }));
}

/** {@code a=1,b=2} by name. What stands behind {@code reason=} may have commas of its own. */
export function partsOf(value) {
    const [parts, reason] = value.split(',reason=', 2);
    const named = parts.split(',').map((part) => part.split('=', 2));
    return Object.fromEntries(reason === undefined ? named : [...named, ['reason', reason]]);
}

/** The fields that are numbered, as {@code partition_7}, with their parts. */
export function numbered(fields, name) {
    return [...fields].filter(([key]) => key.startsWith(name) && /^\d+$/.test(key.slice(name.length)))
        .map(([key, value]) => ({id: Number(key.slice(name.length)), ...partsOf(value)}));
}
