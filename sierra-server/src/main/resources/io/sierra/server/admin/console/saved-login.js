/**
 * Keeps the login of this tab across a reload.
 *
 * Browsers write session storage to disk and restore it with a closed tab, so it holds only
 * ciphertext. The server has the key, and discards it shortly after the tab disconnects. Each
 * connection has a new key, which is used as a one-time pad: WebCrypto is unavailable over plain HTTP.
 */

const ITEM = 'login';
const SPACE = 0x20;

/** Returns 128 random bits in hexadecimal. */
export function randomId() {
    return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** Saves a login under the key of the open connection with this id. Never fails: the user can log in again. */
export async function saveLogin(id, login) {
    try {
        const key = await fetchKey(id);
        // Padding hides the length of the password. A login that is too long throws.
        const padded = new Uint8Array(key.length).fill(SPACE);
        padded.set(new TextEncoder().encode(JSON.stringify(login)));
        sessionStorage.setItem(ITEM, JSON.stringify({id, ciphertext: [...xor(padded, key)]}));
    } catch {
        forgetLogin();
    }
}

/** Returns the saved login, or null if there is none or its key has expired. */
export async function restoreLogin() {
    try {
        const saved = JSON.parse(sessionStorage.getItem(ITEM));
        return saved && JSON.parse(new TextDecoder().decode(xor(saved.ciphertext, await fetchKey(saved.id))));
    } catch {
        forgetLogin();
        return null;
    }
}

export function forgetLogin() {
    try {
        sessionStorage.removeItem(ITEM);
    } catch {
        // Storage is disabled, so nothing was saved.
    }
}

async function fetchKey(id) {
    const response = await fetch('/console/key', {headers: {'Sierra-Tab': id}});
    if (!response.ok) {
        throw new Error(await response.text());
    }
    return new Uint8Array(await response.arrayBuffer());
}

function xor(bytes, key) {
    return key.map((byte, index) => byte ^ bytes[index]);
}
