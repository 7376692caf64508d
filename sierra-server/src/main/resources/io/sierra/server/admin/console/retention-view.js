import {Coverage, CoverageNotice} from './coverage.js';
import {choice, element, emptiness, failure, field} from './dom.js';
import {readInfo} from './info.js';
import {Question, nameInput, named} from './question.js';
import {Repetition} from './repetition.js';
import {text} from './resp.js';
import {Table} from './table.js';
import {clock, count, counted, time} from './text.js';
import {RARE_REFRESH_MILLIS} from './timeouts.js';

const KINDS = [['days', 'for a number of days'], ['idle', 'until the stream is idle'], ['events', 'the newest events'],
    ['asked', 'until XADD trims'], ['forever', 'forever']];
const COUNT_LABELS = new Map([['days', 'Days'], ['idle', 'Days without an event'], ['events', 'Events per stream']]);
const EVERYTHING = '*';

/** INFO counts no further. */
const MAX_UNTRIMMED_STREAMS = 10_000;

/** The rules by which events expire, and what they have freed. */
export class RetentionView {
    #session;
    #repetition = new Repetition(() => this.#look(), RARE_REFRESH_MILLIS);
    #said = element('p', {class: 'said', role: 'status'});
    #notice = new CoverageNotice(() => this.#look());
    #footnote = element('p', {class: 'said'});
    #untrimmed = element('p', {class: 'warning untrimmed', hidden: true});
    #paused = element('p', {class: 'warning paused', hidden: true});
    #none = emptiness('No retention policies', element('p', {}, 'Events are kept until you trim their stream.'));
    #rules = new Table('Retention policies', ['Streams', 'Keep', ['Expired events'], 'Oldest event', 'Action'], {stacks: true});
    #pattern = nameInput({name: 'pattern', required: true, placeholder: 'telemetry-*'});
    #kind = choice({name: 'keep', change: () => this.#showKind()}, KINDS, 'days');
    #count = element('input', {name: 'count', type: 'number', min: '1', step: '1', required: true});
    #countField = field('', this.#count);
    #problem = element('div', {});
    #form;
    #isPreviewing = false;

    constructor(session) {
        this.#session = session;
        this.#form = element('form', {class: 'rule', hidden: true, 'aria-label': 'New retention policy', submit: (event) => {
            event.preventDefault();
            this.#preview((policies) => this.#askToAdd(policies));
        }}, field('Stream ID or prefix*', this.#pattern), field('Keep', this.#kind), this.#countField,
            element('button', {}, 'Add policy …'));
        this.element = element('section', {class: 'page', 'aria-labelledby': 'retention-title'},
            element('h1', {id: 'retention-title'}, 'Retention'), this.#said, this.#notice.element, this.#paused, this.#untrimmed,
            this.#none, this.#rules.element, this.#footnote, this.#form, this.#problem);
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

    /**
     * A dry run can be slow, so clicks are ignored until its dialog opens.
     *
     * @param openDialog receives the current policies, which may differ from those on the page
     */
    async #preview(openDialog) {
        if (this.#isPreviewing) {
            return;
        }
        this.#isPreviewing = true;
        this.#problem.replaceChildren(element('p', {class: 'said', role: 'status'}, 'Running the dry run …'));
        try {
            await openDialog(await this.#readPolicies());
            this.#problem.replaceChildren();
        } catch (problem) {
            this.#problem.replaceChildren(failure(problem));
        } finally {
            this.#isPreviewing = false;
        }
    }

    #showKind() {
        const hasCount = COUNT_LABELS.has(this.#kind.value);
        this.#countField.hidden = !hasCount;
        this.#count.disabled = !hasCount;
        this.#countField.firstChild.textContent = COUNT_LABELS.get(this.#kind.value) ?? '';
    }

    async #readPolicies() {
        return (await this.#session.call('ERETAIN')).map((rule) => ({...rule, pattern: text(rule.pattern), keep: text(rule.keep)}));
    }

    async #look() {
        const coverage = new Coverage();
        const [policies, fields, readsAllStreams] = await Promise.all([
            coverage.attempt('retention policies', () => this.#readPolicies()),
            coverage.attempt('ignored XADD trim options', () => readInfo(this.#session, 'stats')),
            coverage.checkStreamAccess(this.#session, 'policies and events'),
        ]);
        this.#notice.show(coverage);
        this.#none.hidden = policies?.length !== 0 || !readsAllStreams;
        this.#form.hidden = policies === null;
        this.#showPolicies(policies ?? []);
        this.#showUntrimmed(Number(fields?.get('untrimmed_streams') ?? 0));
    }

    #showPolicies(policies) {
        const gone = policies.reduce((sum, rule) => sum + Number(rule.gone), 0);
        const expired = `${policies.some((rule) => rule.gone === null) ? 'at least ' : ''}${counted(gone, 'event')} expired`;
        this.#said.textContent = policies.length === 0 ? ''
            : `${counted(policies.length, 'policy', 'policies')}, ${expired}. The longest matching pattern applies to each stream.`;
        this.#footnote.textContent = policies.length === 0 ? ''
            : `As of ${clock(Date.now())}. The numbers of expired events are estimates: they can miss the last ten minutes of another node, or before a crash. `
                + 'The oldest event is that of up to 1,000 streams of the policy.';
        const warning = policies.find((rule) => rule.warning)?.warning;
        this.#paused.hidden = !warning;
        this.#paused.textContent = warning ? `${text(warning)}.` : '';
        this.#rules.show(policies.map((rule) => [element('bdi', {}, rule.pattern), keptBy(rule),
            rule.gone === null ? 'unknown' : count(rule.gone), rule.oldest === null ? '' : time(rule.oldest),
            element('button', {type: 'button', class: 'link', click: () => this.#preview((current) => this.#askToRemove(rule.pattern, current))}, 'Remove …')]));
    }

    #showUntrimmed(streams) {
        this.#untrimmed.hidden = streams === 0;
        this.#untrimmed.textContent = `Since this node started, it has ignored XADD trim options for ${streams < MAX_UNTRIMMED_STREAMS ? '' : 'at least '}${counted(streams, 'stream')}. `
            + 'The server log names the first of these streams. To allow trimming, add a policy that keeps events “until XADD trims”.';
    }

    async #askToAdd(policies) {
        const pattern = this.#pattern.value;
        const rule = {keep: this.#kind.value, count: this.#count.disabled ? null : Number(this.#count.value)};
        const words = [rule.keep.toUpperCase(), ...rule.count === null ? [] : [rule.count]];
        const earlier = policies.find((other) => other.pattern === pattern);
        const isForAll = pattern === EVERYTHING;
        const preview = await this.#session.call('ERETAIN', pattern, ...words, 'DRYRUN');
        const show = () => question.show(isForAll ? 'Add a policy for all streams?' : 'Add this policy?', 'Add policy', typed.value === pattern);
        const typed = nameInput({name: 'confirmed', input: show});
        const question = new Question([
            element('p', {}, named(pattern), ` will keep ${keptBy(rule)}`, earlier ? ` instead of ${keptBy(earlier)}.` : '.',
                rule.keep === 'forever' ? '' : ' All other events, including existing events, will be permanently deleted.'),
            previewOf(preview, rule),
            preview.matched === 0 && preview.complete
                ? element('p', {class: 'warning unmatched'}, 'The policy would apply to no existing stream. Check the pattern.') : null,
            field('Type the pattern to confirm', typed)], async () => {
            await this.#session.call('ERETAIN', pattern, ...isForAll ? ['ALL'] : [], ...words);
            this.#pattern.value = '';
            await this.#look();
        });
        show();
    }

    async #askToRemove(pattern, policies) {
        const preview = await this.#session.call('ERETAIN', pattern, 'REMOVE', 'DRYRUN');
        const ofBaseStream = policies.find((other) => `${other.pattern}~` === pattern);
        const next = ofBaseStream ?? policies.filter((other) => other.pattern !== pattern && other.pattern.endsWith('*')
            && pattern.startsWith(other.pattern.slice(0, -1))).toSorted((a, b) => b.pattern.length - a.pattern.length)[0];
        new Question([element('p', {}, 'Expired events are not restored. From now on, ', named(pattern),
            ...next ? [' follows the policy ', named(next.pattern), `, which keeps ${keptBy(next)}`,
                next.keep === 'forever' ? '.' : '. All other events will be permanently deleted.'] : [' keeps all events.']),
        previewOf(preview, next)], async () => {
            await this.#session.call('ERETAIN', pattern, 'REMOVE');
            await this.#look();
        }).show('Remove this policy?', 'Remove policy');
    }
}

/**
 * Describes the reply of a dry run.
 *
 * @param policy that the streams would follow; undefined if there is none
 */
function previewOf({matched, streams, events, oldest, newest, sample, complete}, policy) {
    const atLeast = complete ? '' : 'at least ';
    const parts = [`Dry run: the change applies to ${atLeast}${counted(matched, 'stream')}. `];
    if (events > 0) {
        parts.push(`It deletes ${atLeast}${counted(events, 'event')} of ${counted(streams, 'stream')}`,
            policy?.keep === 'days' ? `, each once it has been stored for ${counted(policy.count, 'day')}` : '',
            policy?.keep === 'idle' ? `, each stream as a whole once it has been idle for ${counted(policy.count, 'day')}` : '',
            oldest === null ? '' : `, dated ${time(oldest)} to ${time(newest)}`, ': ',
            ...sample.flatMap((name, i) => [i === 0 ? '' : ', ', named(text(name))]), streams > sample.length ? ' and others.' : '.');
    } else {
        parts.push(policy?.keep === 'asked' ? 'It deletes events only when XADD has MAXLEN or MINID.' : 'The dry run found no events to delete.');
    }
    if (!complete) {
        parts.push(' Not all streams could be examined.');
    }
    return element('p', {class: events > 0 || !complete ? 'preview warning' : 'preview'}, parts);
}

function keptBy({keep, count: number}) {
    return keep === 'days' ? `events for ${counted(number, 'day')}` : keep === 'events' ? `the newest ${counted(number, 'event')}`
        : keep === 'idle' ? `each stream until it has been idle for ${counted(number, 'day')}`
        : keep === 'asked' ? 'events until XADD trims them' : 'all events';
}
