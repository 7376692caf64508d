import {element, failure} from './dom.js';

/** A question before something that cannot be undone. It stays open if the answer fails. */
export class Question {
    #title = element('h2', {id: 'question-title'});
    #yes = element('button', {class: 'main'});
    #said = element('div', {});
    #dialog;

    /**
     * Opens at once.
     *
     * @param parts what stands between title and buttons
     * @param act asynchronous; does it
     */
    constructor(parts, act) {
        const submit = async (event) => {
            event.preventDefault();
            this.#yes.disabled = true;
            try {
                await act();
                this.#dialog.close();
            } catch (problem) {
                this.#said.replaceChildren(failure(problem));
                this.#yes.disabled = false;
            }
        };
        this.#dialog = element('dialog', {'aria-labelledby': 'question-title', close: () => this.#dialog.remove()},
            element('form', {class: 'column', submit}, this.#title, parts, this.#said,
                element('span', {class: 'buttons'}, this.#yes,
                    element('button', {type: 'button', autofocus: !parts.some(hasField), click: () => this.#dialog.close()}, 'Cancel'))));
        document.body.append(this.#dialog);
        this.#dialog.showModal();
    }

    /** Sets the title, and the text of the button that says yes. */
    show(title, yes, isReady = true) {
        this.#title.textContent = title;
        this.#yes.textContent = yes;
        this.#yes.disabled = !isReady;
    }
}

function hasField(part) {
    return Boolean(part?.querySelector('input, select'));
}

/** A field into which a name is typed, letter by letter. */
export function nameInput(attributes) {
    return element('input', {autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', ...attributes});
}

/** A name that a user has chosen, within a sentence. */
export function named(name) {
    return element('strong', {}, element('bdi', {}, name));
}
