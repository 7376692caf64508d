import {calmly, element} from './dom.js';

const SHOWN_MILLIS = 1500;

/** Characters that no shell changes, so that a word of them needs no quotes. */
const PLAIN = /^(?!=)[\w./:@%+,=-]+$/;

/**
 * A button that copies a text.
 *
 * @param text a function that makes it, or promises it
 */
export function copyButton(name, text, attributes = {}) {
    const restoreName = calmly((button) => {
        button.textContent = name;
    }, SHOWN_MILLIS);
    return element('button', {type: 'button', ...attributes, click: async ({currentTarget: button}) => {
        try {
            await copy(text());
            button.textContent = 'Copied';
        } catch {
            button.textContent = 'Copy failed';
        }
        restoreName(button);
    }}, name);
}

/** Safari lets a page begin to copy only during the click, so a text that comes later is promised. */
async function copy(text) {
    const isPromised = text instanceof Promise;
    if (isPromised && navigator.clipboard && globalThis.ClipboardItem) {
        const content = text.then((made) => new Blob([made], {type: 'text/plain'}));
        await Promise.all([content, navigator.clipboard.write([new ClipboardItem({'text/plain': content})])]);
        return;
    }
    const made = isPromised ? await text : text;
    if (navigator.clipboard) {
        await navigator.clipboard.writeText(made);
    } else {
        copyBySelection(made);
    }
}

/** Pages that came by plain HTTP from another machine have no clipboard, only the old way. */
function copyBySelection(text) {
    const area = element('textarea', {class: 'unseen'}, text);
    document.body.append(area);
    area.select();
    const isCopied = document.execCommand('copy');
    area.remove();
    if (!isCopied) {
        throw new Error('the browser denied access to the clipboard');
    }
}

/** A command as it is typed in a shell, with the address that clients of this server have. */
export function redisCli(session, ...words) {
    if (session.port === null) {
        throw new Error('the client port of the server is unknown');
    }
    const host = location.hostname.replace(/^\[|\]$/g, '');
    return ['redis-cli', ...['localhost', '127.0.0.1'].includes(host) ? [] : ['-h', host], '-p', session.port.number,
        ...session.port.usesTls ? ['--tls'] : [], ...session.user ? ['--user', session.user, '--askpass'] : [], ...words].map(quoted).join(' ');
}

/** A word as a shell takes it. Control characters are escaped, because a terminal acts on them when they are pasted. */
export function quoted(word) {
    const text = String(word);
    const escape = (controls) => `'$'${encodeURIComponent(controls).replaceAll('%', '\\x')}''`;
    return PLAIN.test(text) ? text : `'${text.replaceAll("'", "'\\''").replace(/\p{Cc}+/gu, escape)}'`;
}
