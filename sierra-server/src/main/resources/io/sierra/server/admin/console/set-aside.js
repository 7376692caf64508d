import {element, failure} from './dom.js';
import {Question, named} from './question.js';
import {text} from './resp.js';
import {Table} from './table.js';
import {count, time} from './text.js';

/** The parked streams of consumer groups, each with buttons to redeliver or skip its poison event. */
export class SetAside {
    #session;
    #table = new Table('Parked streams', ['Group', 'Stream', ['From version'], 'Parked since', 'Actions']);
    #said = element('div', {});

    constructor(session) {
        this.#session = session;
        this.element = element('div', {}, this.#table.element, this.#said);
    }

    /** @param groups as ESUBS GROUPS has them */
    show(groups) {
        this.#table.show(groups.flatMap(({group, set_aside: streams = []}) => streams.map((one) => this.#row(text(group), one))));
    }

    #row(group, {stream_id: id, stream_version: version, time: millis}) {
        const stream = text(id);
        return [group, element('bdi', {}, stream), count(version), time(millis),
            [giveOutButton(this.#said, () => this.#session.call('EGROUP', group, 'RETRY', stream)),
                element('button', {type: 'button', class: 'skip', click: () => this.#askToSkip(group, stream, version)}, 'Skip …')]];
    }

    #askToSkip(group, stream, version) {
        const effect = element('p', {}, 'The group ', named(group), ` will never receive version ${count(version)} of the stream `,
            named(stream), '. It continues with the later events of the stream.');
        new Question([effect], () => this.#session.call('EGROUP', group, 'SKIP', stream)).show('Skip this event?', 'Skip event');
    }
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
