/** Turns errors into sentences that name the cause and the remedy. */

/** @typedef {Error & {code?: string, words?: unknown[], user?: string}} Problem */

const DENIED_COMMAND = /no permissions to run the '([^']+)' command/;
const DENIED_STREAM = /^NOPERM No permissions to access a key($|: this user may not read)/;
const DENIED_PREFIX = 'NOPERM ERASURES needs permission';
const DENIED_GROUP = /needs permission to (read|append to) the stream (\$group-.+)$/s;
const DENIED_POLICY = /ERETAIN needs permission to append to every stream that matches (.*?)(\*?) \(ACL rule/s;

/** The commands that change data. */
const CHANGES = new Set(['EAPPEND', 'EERASE', 'EGROUP', 'ERETAIN', 'ETRIM', 'XGROUP']);

/** By command, the key permission that it needs, and the index of its stream among the words. */
const STREAM_ACCESS = {
    EAPPEND: ['%W~', 1],
    EERASE: ['%W~', 1],
    ETRIM: ['%W~', 1],
    ESCAN: ['%R~', 1],
    ESLIFE: ['%R~', 1],
    ESUB: ['%R~', 1],
    ESVER: ['%R~', 1],
    XGROUP: ['~', 2],
    XINFO: ['%R~', 2],
    XPENDING: ['%R~', 1],
};

/**
 * @param {Problem | AggregateError} problem
 * @returns {string}
 */
export function explain(problem) {
    const problems = problem instanceof AggregateError ? problem.errors : [problem];
    const denied = problems.filter(missingPermissionOf);
    const others = problems.filter((one) => !missingPermissionOf(one)).map(sentenceOf);
    return [...denied.length > 0 ? [denial(denied[0].user, [...new Set(denied.map(missingPermissionOf))])] : [], ...new Set(others)].join(' ');
}

/**
 * @param {Problem | AggregateError} problem
 * @returns {boolean} true if only permissions are missing
 */
export function isDenial(problem) {
    return problem instanceof AggregateError ? problem.errors.every(isDenial) : problem.code === 'NOPERM';
}

/**
 * @param {Problem} problem
 * @returns {boolean} true if EFEED has rejected ERASURES because the user may not read all streams with the prefix
 */
export function isPrefixDenial(problem) {
    return problem.message.startsWith(DENIED_PREFIX);
}

/**
 * @param {string} user
 * @param {string} prefix empty for all streams
 * @returns {string} how to grant the permission to read all streams with the prefix
 */
export function explainUnreadable(user, prefix) {
    return denial(user, [`%R~${patternOf(prefix)}*`]);
}

/**
 * @param {Problem} problem
 * @returns {boolean} true if the same request may succeed later
 */
export function isTemporary({code}) {
    return [undefined, 'TRYAGAIN', 'CLUSTERDOWN'].includes(code);
}

/**
 * @param {Problem} problem
 * @returns {boolean} true if the user lacks the permission for a stream, not for the command
 */
export function isStreamDenial(problem) {
    return DENIED_STREAM.test(problem.message);
}

/**
 * Like Promise.all, but fails with all errors, so that one message can name every missing permission.
 *
 * @param {Promise<unknown>[]} requests
 * @returns {Promise<unknown[]>}
 */
export async function allOf(requests) {
    const results = await Promise.allSettled(requests);
    const errors = results.filter(({status}) => status === 'rejected').flatMap(({reason}) => reason.errors ?? [reason]);
    if (errors.length > 0) {
        throw errors.length === 1 ? errors[0] : new AggregateError(errors);
    }
    return results.map(({value}) => value);
}

/**
 * @param {Problem} problem
 * @returns {string | undefined} the ACL rule that grants the missing permission
 */
function missingPermissionOf({code, message, words = []}) {
    if (code !== 'NOPERM') {
        return undefined;
    }
    const [, action, group] = DENIED_GROUP.exec(message) ?? [];
    if (group) {
        return (action === 'read' ? '%R~' : '%W~') + patternOf(group);
    }
    const [isPolicy, streams, wildcard] = DENIED_POLICY.exec(message) ?? [];
    if (isPolicy) {
        return `%W~${patternOf(streams)}${wildcard}`;
    }
    const [, command] = DENIED_COMMAND.exec(message) ?? [];
    if (command) {
        return `+${command}`;
    }
    const [access, index] = DENIED_STREAM.test(message) && STREAM_ACCESS[words[0]] || [];
    return access && access + patternOf(String(words[index]));
}

/**
 * A pattern cannot contain a space, and matches a wildcard character only if that is escaped.
 *
 * @param {string} stream
 * @returns {string}
 */
function patternOf(stream) {
    return stream.replace(/[*?[\]\\]/g, '\\$&').replace(/\s/g, '?');
}

/**
 * @param {string} user
 * @param {string[]} rules
 * @returns {string}
 */
function denial(user, rules) {
    const [permissions, them] = rules.length === 1 ? ['permission', 'it'] : ['permissions', 'them'];
    return `The user ${user} lacks the ${permissions} ${rules.join(' ')}. `
        + `An administrator can grant ${them} with: ACL SETUSER ${[user, ...rules].map(quoted).join(' ')}`;
}

/**
 * @param {string} word
 * @returns {string} the word as redis-cli reads it
 */
function quoted(word) {
    return /["'\\\s]/.test(word) ? JSON.stringify(word) : word;
}

/**
 * @param {Problem} problem
 * @returns {string}
 */
function sentenceOf(problem) {
    const message = problem.message ?? String(problem);
    const detail = message.slice((problem.code?.length ?? 0) + 1);
    switch (problem.code) {
        case 'NOPERM':
            return `The user ${problem.user} lacks a permission: ${detail}`;
        case 'TRYAGAIN':
        case 'CLUSTERDOWN':
            return `This node cannot serve the request now: ${detail}`;
        case 'WRONGPASS':
            // Any other rejection of a login names its own remedy.
            return detail.startsWith('invalid username-password pair') ? 'Wrong user name or password, or the user is disabled.' : message;
        default:
            // Only a request that was sent has words, and only a reply has a code.
            return problem.code === undefined && CHANGES.has(problem.words?.[0]) ? `${message} The command may have been applied.` : message;
    }
}
