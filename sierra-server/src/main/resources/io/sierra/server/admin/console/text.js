/** Numbers and times as people read them. */

import {serverNow} from './server-clock.js';
import {partsOf} from './zone.js';

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** A number or BigInt with all its digits. */
export function count(number) {
    return String(number).replace(/(?<=^-?\d+)(?=(\d{3})+(\.|$))/g, ',');
}

/** A measured time, rounded to tenths of a second. */
export function seconds(millis) {
    return `${(millis / 1000).toFixed(1)} s`;
}

/** A measured latency; 0 means that there was nothing to measure. */
export function latency(micros) {
    return micros === 0 ? '–' : `${(micros / 1000).toFixed(micros < 10_000 ? 2 : 0)} ms`;
}

export function counted(number, one, many = `${one}s`) {
    return `${count(number)} ${number === 1 ? one : many}`;
}

export function size(bytes) {
    let unit = 0;
    let value = bytes;
    while (value >= 1024 && unit < UNITS.length - 1) {
        value /= 1024;
        unit++;
    }
    return `${unit === 0 ? value : value.toFixed(1)} ${UNITS[unit]}`;
}

/** Date and time, in the time zone that was chosen. */
export function time(millis) {
    const parts = partsOf(Number(millis));
    if (parts.some(Number.isNaN)) {
        return String(millis);
    }
    const [year, month, day, ...clock] = parts.map((part) => String(part).padStart(2, '0'));
    return `${year}-${month}-${day} ${clock.join(':')}`;
}

/** Whether it was within a day. */
export function isRecent(millis) {
    const age = serverNow() - Number(millis);
    return age >= 0 && age < 86_400_000;
}

/** How long ago that was, as "10 min ago"; the date if that tells more. */
export function ago(millis) {
    const age = (serverNow() - Number(millis)) / 1000;
    return !isRecent(millis) ? time(millis).slice(0, 10) : age < 60 ? 'just now' : `${duration(age)} ago`;
}

/** The same without its day if that is today. */
export function clock(millis) {
    const today = time(Date.now()).slice(0, 11);
    return time(millis).replace(today, '');
}

export function duration(seconds) {
    const days = Math.floor(seconds / 86400);
    const hours = Math.floor(seconds / 3600) % 24;
    const minutes = Math.floor(seconds / 60) % 60;
    return days ? `${days} d ${hours} h` : hours ? `${hours} h ${minutes} min`
        : minutes ? `${minutes} min` : `${Math.floor(seconds)} s`;
}
