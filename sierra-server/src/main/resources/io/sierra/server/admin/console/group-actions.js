import {announce, choice, element, field} from './dom.js';
import {explain} from './errors.js';
import {denialOf, mayRun} from './permissions.js';
import {Question, nameInput, named} from './question.js';

const POSITIONS = [['start', 'the beginning'], ['end', 'the end']];

/**
 * Returns a function that creates the Reset and Delete buttons of an EPSUB consumer group.
 *
 * @param onChanged called after a group was reset or deleted
 */
export async function partitionGroupActions(session, onChanged) {
    const isAllowed = await mayRun(session, 'EGROUP');
    return (group) => buttons({group}, onChanged,
        isAllowed && ((toStart) => session.call('EGROUP', group, 'FROM', toStart ? 0 : 'LATEST')),
        isAllowed && (() => session.call('EGROUP', group, 'DELETE')));
}

/** The same for the XREADGROUP consumer groups of a stream. */
export async function streamGroupActions(session, onChanged) {
    const [mayReset, mayDelete] = await Promise.all([mayRun(session, 'XGROUP SETID'), mayRun(session, 'XGROUP DESTROY')]);
    return (stream, group) => buttons({stream, group}, onChanged,
        mayReset && ((toStart) => session.call('XGROUP', 'SETID', stream, group, toStart ? 0 : '$')),
        mayDelete && (() => session.call('XGROUP', 'DESTROY', stream, group)));
}

/** Names the permissions for the actions that are hidden from the listed groups. Returns no sentence if none are hidden. */
export async function hiddenActions(session, hasPartitionGroups, hasStreamGroups = false) {
    const commands = [...hasPartitionGroups ? ['EGROUP'] : [], ...hasStreamGroups ? ['XGROUP SETID', 'XGROUP DESTROY'] : []];
    const denials = (await Promise.all(commands.map((command) => denialOf(session, command)))).filter(Boolean);
    return denials.length === 0 ? [] : [`Some actions are hidden. ${explain(new AggregateError(denials))}`];
}

function buttons(target, onChanged, reset, remove) {
    return [
        reset && element('button', {type: 'button', class: 'reset', click: () => askToReset(target, reset, onChanged)}, 'Reset …'),
        remove && element('button', {type: 'button', class: 'delete', click: () => askToDelete(target, remove, onChanged)}, 'Delete …'),
    ].filter(Boolean);
}

function askToReset(target, reset, onChanged) {
    const effect = element('p', {role: 'status'});
    const describe = () => effect.replaceChildren('The group ', ...nameOf(target),
        position.value === 'start' ? ' will receive all events again, including events that it has already processed.'
            : ' will skip all events that it has not received yet.',
        target.stream === undefined ? ' Its list of parked and delayed streams will be cleared.' : ' Its pending entries stay pending.');
    const position = choice({name: 'position', change: describe}, POSITIONS, 'start');
    describe();
    confirmByName(target, 'Reset', [field('Move the checkpoint to', position), effect],
        () => reset(position.value === 'start').then(() => announce('The group was reset.')).then(onChanged));
}

function askToDelete(target, remove, onChanged) {
    confirmByName(target, 'Delete', [element('p', {}, 'The group ', ...nameOf(target),
        target.stream === undefined ? ' will permanently lose its checkpoint. Stop its members first.'
            : ' will permanently lose its checkpoint and its list of pending entries.',
        ' No events are deleted.')], () => remove().then(() => announce('The group was deleted.')).then(onChanged));
}

function confirmByName({group}, verb, parts, act) {
    const show = () => question.show(`${verb} this consumer group?`, `${verb} group`, typed.value === group);
    const typed = nameInput({name: 'group', input: show});
    const question = new Question([...parts, field('Type the group name to confirm', typed)], act);
    show();
}

function nameOf({stream, group}) {
    return stream === undefined ? [named(group)] : [named(group), ' of the stream ', named(stream)];
}
