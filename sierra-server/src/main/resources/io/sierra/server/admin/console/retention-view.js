import {choice, element, emptiness, failure, field} from './dom.js';
import {fieldsOf} from './info.js';
import {Question, nameInput, named} from './question.js';
import {Repetition} from './repetition.js';
import {text} from './resp.js';
import {Table} from './table.js';
import {count, counted, time} from './text.js';
import {upgradeNote} from './trim-button.js';

/** Time between two looks, each of which goes through the streams of the rules. */
const LOOK_MILLIS = 30_000;

const KINDS = [['days', 'for some days'], ['events', 'the newest events'], ['asked', 'until XADD asks'], ['forever', 'for ever']];
const EVERYTHING = '*';

/** The rules by which events expire, and what they have freed. */
export class RetentionView {
    #session;
    #repetition = new Repetition(() => this.#look(), LOOK_MILLIS);
    #said = element('p', {class: 'said', role: 'status'});
    #untrimmed = element('p', {class: 'warning untrimmed', hidden: true});
    #none = emptiness('No rules', element('p', {}, 'Events stay until somebody trims their stream.'));
    #rules = new Table('Rules', ['Streams', 'Keep', ['Events gone'], 'Oldest event', 'Change']);
    #pattern = nameInput({name: 'pattern', required: true, placeholder: 'telemetry-*'});
    #kind = choice({name: 'keep', change: () => this.#showKind()}, KINDS, 'days');
    #count = element('input', {name: 'count', type: 'number', min: '1', step: '1', required: true});
    #countField = field('', this.#count);
    #problem = element('div', {});
    #form;
    #known = [];

    constructor(session) {
        this.#session = session;
        this.#form = element('form', {class: 'rule', hidden: true, 'aria-label': 'New rule', submit: (event) => {
            event.preventDefault();
            this.#problem.replaceChildren();
            this.#askToAdd().catch((problem) => this.#problem.replaceChildren(failure(problem)));
        }}, field('Stream, or a prefix and *', this.#pattern), field('Keep', this.#kind), this.#countField,
            element('button', {}, 'Add rule …'));
        this.element = element('section', {class: 'page', 'aria-labelledby': 'retention-title'},
            element('h1', {id: 'retention-title'}, 'Retention'), this.#said, this.#untrimmed,
            this.#none, this.#rules.element, this.#form, this.#problem);
        this.#none.hidden = true;
        this.#showKind();
    }

    update() {
        document.title = 'Retention · SierraDB';
        this.#repetition.start();
    }

    close() {
        this.#repetition.stop();
    }

    #showKind() {
        const hasCount = ['days', 'events'].includes(this.#kind.value);
        this.#countField.hidden = !hasCount;
        this.#count.disabled = !hasCount;
        this.#countField.firstChild.textContent = this.#kind.value === 'days' ? 'Days' : 'Events of each stream';
    }

    async #look() {
        try {
            this.#known = (await this.#session.call('ERETAIN'))
                .map((rule) => ({...rule, pattern: text(rule.pattern), keep: text(rule.keep)}));
            const gone = this.#known.reduce((sum, rule) => sum + Number(rule.gone), 0);
            this.#said.textContent = this.#known.length === 0 ? ''
                : `${counted(this.#known.length, 'rule')}, ${counted(gone, 'event')} gone. For each stream the longest pattern counts.`;
            this.#none.hidden = this.#known.length > 0;
            this.#form.hidden = false;
            this.#rules.show(this.#known.map((rule) => [element('bdi', {}, rule.pattern), keptBy(rule), count(rule.gone),
                rule.oldest === null ? '' : time(rule.oldest),
                element('button', {type: 'button', class: 'link', click: () => this.#askToRemove(rule.pattern)}, 'Remove …')]));
            await this.#showUntrimmed();
        } catch (problem) {
            this.#said.replaceChildren(failure(problem, () => this.#look()));
        }
    }

    async #showUntrimmed() {
        const info = await this.#session.call('INFO', 'stats').catch(() => ''); // a user may lack the right
        const streams = Number(fieldsOf(info).get('untrimmed_streams') ?? 0);
        this.#untrimmed.hidden = streams === 0;
        this.#untrimmed.textContent = `Since this node started, XADD has asked in vain to trim ${counted(streams, 'stream')}; `
            + 'its log names the first ones. They grow unless a rule keeps them “until XADD asks”.';
    }

    async #askToAdd() {
        const pattern = this.#pattern.value;
        const rule = {keep: this.#kind.value, count: this.#count.disabled ? null : Number(this.#count.value)};
        const words = [rule.keep.toUpperCase(), ...rule.count === null ? [] : [rule.count]];
        const earlier = this.#known.find((other) => other.pattern === pattern);
        const isForAll = pattern === EVERYTHING;
        const loss = isForAll ? await this.#lossOfAll(words) : null;
        const show = () => question.show(isForAll ? 'Add a rule for all streams?' : 'Add this rule?', 'Add rule', typed.value === pattern);
        const typed = nameInput({name: 'confirmed', input: show});
        const question = new Question([
            element('p', {}, named(pattern), ` is to keep ${keptBy(rule)}`, earlier ? `, and no longer ${keptBy(earlier)}.` : '.',
                rule.keep === 'forever' ? '' : ' All other events go, also those that are there now, and cannot be brought back.'),
            loss && element('p', {class: 'warning'}, loss),
            upgradeNote(this.#known.length === 0),
            field('The pattern, to confirm', typed)], async () => {
            await this.#session.call('ERETAIN', pattern, ...isForAll ? ['ALL'] : [], ...words);
            this.#pattern.value = '';
            await this.#look();
        });
        show();
    }

    /** Without the word ALL the server refuses, and says how much would go. */
    async #lossOfAll(words) {
        return this.#session.call('ERETAIN', EVERYTHING, ...words).then(() => null, (problem) => {
            const numbers = /is for all streams, and (.*): if that is meant/.exec(problem.message);
            if (numbers === null) {
                throw problem;
            }
            return `The server says: ${numbers[1]}.`;
        });
    }

    #askToRemove(pattern) {
        const next = this.#known.filter((other) => other.pattern !== pattern && other.pattern.endsWith('*')
            && pattern.startsWith(other.pattern.slice(0, -1))).toSorted((a, b) => b.pattern.length - a.pattern.length)[0];
        new Question([element('p', {}, 'What has gone does not come back. From now on ', named(pattern),
            ...next ? [' follows the rule ', named(next.pattern), `, which keeps ${keptBy(next)}`,
                next.keep === 'forever' ? '.' : ': all other events go for good.'] : [' keeps all events.'])], async () => {
            await this.#session.call('ERETAIN', pattern, 'REMOVE');
            await this.#look();
        }).show('Remove this rule?', 'Remove rule');
    }
}

function keptBy({keep, count: number}) {
    return keep === 'days' ? `the events of ${counted(number, 'day')}` : keep === 'events' ? `the newest ${counted(number, 'event')}`
        : keep === 'asked' ? 'what XADD does not ask to trim' : 'all events';
}
