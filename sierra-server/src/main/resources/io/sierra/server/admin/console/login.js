import {element, field} from './dom.js';
import {explain} from './errors.js';

/**
 * Asks for the user and the password until the server takes them.
 *
 * @param logIn tries them; fails if they are wrong
 */
export function loginForm(logIn) {
    const user = element('input', {name: 'user', autocomplete: 'username', value: 'default', required: true,
        autocapitalize: 'off', spellcheck: 'false'});
    const password = element('input', {name: 'password', type: 'password', autocomplete: 'current-password', required: true});
    const problem = element('p', {class: 'problem', role: 'alert', hidden: true});
    const button = element('button', {class: 'main'}, 'Log in');
    const submit = async (event) => {
        event.preventDefault();
        button.disabled = true;
        problem.hidden = true;
        try {
            await logIn({user: user.value, password: password.value});
        } catch (refusal) {
            problem.textContent = explain(refusal);
            problem.hidden = false;
            password.select();
        } finally {
            button.disabled = false;
        }
    };
    queueMicrotask(() => password.focus());
    return element('form', {class: 'login', submit}, element('h1', {}, 'Log in'),
        element('p', {}, 'Use the same user name and password as in any other client.'),
        field('User', user), field('Password', password), problem, button);
}
