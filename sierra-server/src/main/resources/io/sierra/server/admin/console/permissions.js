import {isDenial} from './errors.js';
import {ServerError} from './resp.js';
import {SLOW_REFRESH_MILLIS} from './timeouts.js';

/** Requests with an invalid argument. They change nothing, and fail with NOPERM if the user may not run the command. */
const PROBES = {
    'EAPPEND': ['', 'Probe'],
    'EGROUP': ['probe', 'MAXDELIVERIES', 1],
    'XGROUP SETID': ['', 'probe', 0],
    'XGROUP DESTROY': ['', 'probe'],
};

/** Answers by command. Probes count as errors in the server's statistics, so only a denied probe is repeated, to notice a grant. */
const answers = new Map();

/** Whether to offer a command. The server checks the permission for the stream when the command runs. */
export async function mayRun(session, command) {
    return await denialOf(session, command) === null;
}

/** Returns the error that names the missing permission, or null if the user may run the command. */
export function denialOf(session, command) {
    if (!answers.has(command)) {
        answers.set(command, session.call(...command.split(' '), ...PROBES[command]).then(() => null, (problem) => {
            if (isDenial(problem)) {
                setTimeout(() => answers.delete(command), SLOW_REFRESH_MILLIS);
                return problem;
            }
            if (!(problem instanceof ServerError)) {
                answers.delete(command);
            }
            return null;
        }));
    }
    return answers.get(command);
}

/** Qualifies a statement about all streams or events, because replies omit what a user may not read. */
export function ifReadable(session) {
    return session.user === null ? '' : ' that you can read';
}
