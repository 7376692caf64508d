import {element, failure} from './dom.js';
import {address} from './place.js';
import {Question, named} from './question.js';
import {text} from './resp.js';
import {Table} from './table.js';
import {count, time} from './text.js';

const COLUMNS = ['Group', 'Event', 'Reason', ['Deliveries'], 'Next attempt'];

/** Explains a failure that has no reason from a member. */
const CAUSES = {
    unacknowledged: 'Not acknowledged: the member crashed, timed out or polled without ACK.',
    parked_limit: 'Rejected while the group has the maximum number of parked streams.',
    rejected: 'Rejected. The reason is erased or unavailable.',
};

/** The parked streams of consumer groups, each with buttons to redeliver or skip its poison event. */
export class SetAside {
    #session;
    #table = new Table('Parked streams', [...COLUMNS, 'Parked since', 'Actions'], {stacks: true});
    #pauses = new Table('Paused members', [...COLUMNS, 'Member'], {stacks: true});
    #said = element('div', {});

    constructor(session) {
        this.#session = session;
        this.element = element('div', {}, this.#pauses.element, this.#table.element, this.#said);
    }

    /** @param groups as ESUBS GROUPS has them */
    show(groups) {
        this.#table.show(groups.flatMap(({group, set_aside: streams = []}) => streams.map((one) => this.#row(text(group), one))));
        this.#pauses.show(groups.flatMap(({group, pauses = []}) =>
            pauses.map((one) => [...failureCells(text(group), one), text(one.member ?? '') || 'unnamed'])));
    }

    #row(group, parked) {
        const [stream, version] = [text(parked.stream_id), parked.stream_version];
        return [...failureCells(group, parked), element('time', {}, time(parked.time)),
            [giveOutButton(this.#said, () => this.#session.call('EGROUP', group, 'RETRY', stream)),
                element('button', {type: 'button', class: 'skip', click: () => this.#askToSkip(group, stream, version)}, 'Skip …')]];
    }

    #askToSkip(group, stream, version) {
        const effect = element('p', {}, 'The group ', named(group), ` will never receive version ${count(version)} of the stream `,
            named(stream), '. It continues with the later events of the stream.');
        const skip = async () => {
            if (Number(await this.#session.call('EGROUP', group, 'SKIP', stream, 'VERSION', version)) === 0) {
                throw new Error('Nothing was skipped: this event is being redelivered, or is no longer parked.');
            }
        };
        new Question([effect], skip).show('Skip this event?', 'Skip event');
    }
}

function failureCells(group, failed) {
    const {stream_id: stream, stream_version: version, partition_key: key, event_name: name, reason, cause, deliveries} = failed;
    const event = stream === undefined ? `partition ${failed.partition_id}` : [
        element('a', {href: address('streams', text(stream), {key: key && text(key), event: version})}, element('bdi', {}, text(name ?? '') || 'Event')),
        element('small', {}, element('bdi', {}, text(stream)), `, version ${count(version)}`)];
    return [group, event, element('bdi', {class: 'reason'}, reason === undefined ? CAUSES[text(cause)] ?? '' : text(reason)),
        deliveries ? count(deliveries) : '–', failed.next_attempt ? element('time', {}, time(failed.next_attempt)) : 'After Redeliver'];
}

/** @param said where a refusal is shown */
export function giveOutButton(said, giveOut) {
    const button = element('button', {type: 'button', click: async () => {
        button.disabled = true;
        said.replaceChildren();
        await giveOut().catch((problem) => said.replaceChildren(failure(problem)));
        button.disabled = false;
    }}, 'Redeliver');
    return button;
}
