import {isParked} from './backlog.js';
import {announce, element, emptiness} from './dom.js';
import {explain, isDenial} from './errors.js';
import {address} from './place.js';
import {Question, named} from './question.js';
import {text} from './resp.js';
import {Table} from './table.js';
import {count, counted, time} from './text.js';

const COLUMNS = ['Event', 'Reason', ['Deliveries'], 'Next attempt'];
const MAX_REASONS = 20;
const PAGE_ROWS = 20;

/** Explains a failure that has no reason from a member. */
const CAUSES = {
    unacknowledged: 'Not acknowledged: the member crashed, timed out or polled without ACK.',
    parked_limit: 'The group is at its limit of parked and delayed streams.',
    rejected: 'Rejected. The reason is erased or unavailable.',
};

/** A snapshot of a group's parked and delayed streams, by reason. An action marks its rows instead of removing them. */
export class SetAside {
    #session;
    #group;
    #streams;
    #mayChange;
    element = element('div', {class: 'reasons'});

    /** @param streams as ESUBS GROUP returns them */
    constructor(session, group, streams, mayChange) {
        this.#session = session;
        this.#group = group;
        this.#mayChange = mayChange;
        this.#streams = streams.map((one) => ({...one, stream_id: text(one.stream_id)}))
            .sort((a, b) => isParked(b) - isParked(a) || a.time - b.time);
    }

    /**
     * @param {import('./deletions.js').Deletions} deletions
     * @returns {boolean} true if a reason was removed, so that {@link show} has to follow
     */
    dropReasons(deletions) {
        const outdated = this.#streams.filter((one) => one.reason && deletions.removesReasonOf({...one, partition_key: text(one.partition_key)}));
        outdated.forEach((one) => delete one.reason);
        return outdated.length > 0;
    }

    /** Shows the streams whose id or reason contains a text. The rarest reasons share one section. */
    show(search) {
        const found = this.#streams.filter((one) => one.stream_id.includes(search) || reasonOf(one).includes(search));
        const sections = [...Map.groupBy(found, reasonOf)].sort(([, a], [, b]) => b.length - a.length);
        const rare = new Map(sections.splice(MAX_REASONS));
        if (rare.size > 0) {
            sections.push([counted(rare.size, 'other reason'), found.filter((one) => rare.has(reasonOf(one)))]);
        }
        this.element.replaceChildren(...found.length === 0 ? [emptiness('No streams match')]
            : sections.map(([title, streams]) => this.#section(title, streams, found.length <= PAGE_ROWS || sections.length === 1)));
    }

    /** Redelivers one stream, or all without an argument, and describes the result. */
    async redeliver(stream) {
        const total = Number(await this.#session.call('EGROUP', this.#group, 'RETRY', ...stream ? [stream] : []));
        this.#streams.filter((one) => !stream || one.stream_id === stream).forEach((one) => mark(one, total > 0 ? 'Redelivery requested' : 'No longer waiting'));
        return total > 0 ? `${counted(total, 'stream')} will be redelivered.` : 'Nothing to redeliver: no longer parked or delayed.';
    }

    #section(title, streams, open) {
        const table = new Table('Parked and delayed streams', [...COLUMNS, 'Failed at', 'Actions'], {stacks: true});
        const pager = element('p', {class: 'buttons', hidden: streams.length <= PAGE_ROWS});
        const turn = (first) => {
            const end = Math.min(first + PAGE_ROWS, streams.length);
            table.show(streams.slice(first, end).map((one) => this.#row(one)));
            pager.replaceChildren(element('button', {type: 'button', disabled: first === 0, click: () => turn(first - PAGE_ROWS)}, 'Previous'),
                element('button', {type: 'button', class: 'next', disabled: end === streams.length, click: () => turn(end)}, 'Next'),
                element('small', {}, `${count(first + 1)}–${count(end)} of ${count(streams.length)}`));
        };
        turn(0);
        const parked = streams.filter(isParked).length;
        const totals = [parked > 0 && `${count(parked)} parked`, parked < streams.length && `${count(streams.length - parked)} delayed`];
        return element('details', {open, class: title === reasonOf(streams[0]) && 'one-reason'},
            element('summary', {}, element('bdi', {class: 'reason'}, title), ' ',
                element('small', {class: parked > 0 && 'warning'}, totals.filter(Boolean).join(', '))), pager, table.element);
    }

    #row(failed) {
        failed.output = element('span', {class: 'outcome'}, failed.outcome);
        return [...failureCells(failed), failed.time ? element('time', {}, time(failed.time)) : 'unknown', !this.#mayChange ? '' : [failed.output,
            giveOutButton(() => this.redeliver(failed.stream_id)),
            element('button', {type: 'button', class: 'skip', click: () => this.#askToSkip(failed)}, 'Skip …')]];
    }

    #askToSkip(failed) {
        const [group, stream, version] = [this.#group, failed.stream_id, failed.stream_version];
        const effect = element('p', {}, 'The group ', named(group), ` will never receive version ${count(version)} of the stream `,
            named(stream), '. It continues with the later events of the stream.');
        const skip = async () => {
            if (Number(await this.#session.call('EGROUP', group, 'SKIP', stream, 'VERSION', version)) === 0) {
                throw new Error('Nothing was skipped: this event is being redelivered, or is no longer parked or delayed.');
            }
            mark(failed, 'Skipped');
            announce('The event was skipped.');
        };
        new Question([effect], skip).show('Skip this event?', 'Skip event');
    }
}

function mark(failed, outcome) {
    failed.outcome ??= outcome;
    failed.output?.replaceChildren(failed.outcome);
}

function reasonOf({reason, cause}) {
    return text(reason ?? CAUSES[text(cause)] ?? '') || 'No reason given.';
}

/** Omits the pauses without an end, which the group's state explains. */
export function pauseTable(pauses) {
    const table = new Table('Paused members', [...COLUMNS, 'Member'], {stacks: true});
    table.show(pauses.filter((one) => one.next_attempt).map((one) => [...failureCells(one), text(one.member ?? '') || 'unnamed']));
    return table.element;
}

/** Returns a notice for each group that has parked or delayed an event. Returns none to a user who may not list groups. */
export async function failureNotices(session, {stream_id: stream, stream_version: version, partition_id: partition}) {
    let groups;
    try {
        groups = await session.call('ESUBS', 'GROUPS', 'STREAM', stream);
    } catch (problem) {
        return isDenial(problem) ? [] : [element('p', {class: 'limitation'}, `It is unknown whether a group has parked this event. ${explain(problem)}`)];
    }
    return groups.flatMap(({group, set_aside: streams = []}) => streams
        .filter((one) => one.partition_id === partition && one.stream_version === version)
        .map((one) => element('div', {class: isParked(one) ? 'set-aside problem' : 'set-aside deadline'}, element('p', {},
            `This event is ${isParked(one) ? 'parked' : `delayed until ${time(one.next_attempt)}`} in the group `,
            element('a', {href: address('consumers', null, {group: text(group), find: stream})}, named(text(group))),
            ': ', element('bdi', {}, reasonOf(one))))));
}

function failureCells(failed) {
    const {stream_id: stream, stream_version: version, partition_key: key, event_name: name, deliveries} = failed;
    const event = stream === undefined ? `partition ${failed.partition_id}` : [
        element('a', {href: address('streams', text(stream), {key: key && text(key), event: version})}, element('bdi', {}, text(name ?? '') || 'Event')),
        element('small', {}, element('bdi', {}, text(stream)), `, version ${count(version)}`)];
    return [event, element('bdi', {class: 'reason'}, reasonOf(failed)),
        deliveries ? count(deliveries) : '–', failed.next_attempt ? element('time', {}, time(failed.next_attempt)) : 'None (parked)'];
}

/** @param giveOut asynchronous; returns the confirmation */
export function giveOutButton(giveOut, disabled = false) {
    const button = element('button', {type: 'button', disabled, click: async () => {
        button.disabled = true;
        await giveOut().then(announce, (problem) => announce(explain(problem), true));
        button.disabled = false;
    }}, 'Redeliver');
    return button;
}
