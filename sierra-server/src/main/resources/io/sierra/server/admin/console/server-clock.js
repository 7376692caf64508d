/** The server's clock. Times that the server reports are compared with it, because the browser's clock may be wrong. */

let offsetMillis = 0;

/** @param {Map<string, string>} fields of an INFO reply that has just arrived, with the section `server` */
export function setServerClock(fields) {
    offsetMillis = Number(fields.get('server_time_usec')) / 1000 - Date.now();
}

/** @returns {number} milliseconds since 1970; the browser's time until the clock is set */
export function serverNow() {
    return Date.now() + offsetMillis;
}
