import {ServerError} from './resp.js';

/** Requests with an invalid argument. They change nothing, and fail with NOPERM if the user may not run the command. */
const PROBES = {
    'EAPPEND': ['', 'Probe'],
    'EGROUP': ['probe', 'MAXDELIVERIES', 1],
    'XGROUP SETID': ['', 'probe', 0],
    'XGROUP DESTROY': ['', 'probe'],
};

/** Answers by command. Probes count as errors in the server's statistics, so each is sent once. */
const answers = new Map();

/** Whether to offer a command. The server checks the permission for the stream when the command runs. */
export function mayRun(session, command) {
    if (!answers.has(command)) {
        answers.set(command, session.call(...command.split(' '), ...PROBES[command]).then(() => true, (problem) => {
            if (!(problem instanceof ServerError)) {
                answers.delete(command);
            }
            return problem.code !== 'NOPERM';
        }));
    }
    return answers.get(command);
}
