/** Reads an event of a reply in one step, which is several times as fast as value by value. */

const HEAD = new RegExp([
    '%11', '\\+event_id', '\\+(.{36})', '\\+partition_key', '\\+(.{36})', '\\+partition_id', ':(\\d+)',
    '\\+transaction_id', '\\+(.{36})', '\\+partition_sequence', ':(\\d{1,15})', '\\+stream_version', ':(\\d{1,15})',
    '\\+timestamp', ':(\\d{1,15})', '',
].join('\r\n'), 'y');

const BEFORE_BULKS = ['stream_id', 'event_name', 'metadata', 'payload'].map((key) => `+${key}\r\n$`);

/**
 * The event that begins at a place, and where it ends; null if there is something else, or only a part.
 *
 * @param letters one for each byte
 * @param textBetween makes the text of the bytes between two places
 */
export function readEvent(letters, start, textBetween) {
    HEAD.lastIndex = start;
    const head = HEAD.exec(letters);
    if (head === null) {
        return null;
    }
    let end = HEAD.lastIndex;
    const bulks = [];
    for (const before of BEFORE_BULKS) {
        const lineEnd = letters.indexOf('\r', end + before.length);
        if (lineEnd < 0 || !letters.startsWith(before, end)) {
            return null;
        }
        end = lineEnd + 2 + Number(letters.slice(end + before.length, lineEnd)) + 2;
        if (end > letters.length) {
            return null;
        }
        bulks.push(textBetween(lineEnd + 2, end - 2));
    }
    return {end, event: {
        event_id: head[1], partition_key: head[2], partition_id: Number(head[3]), transaction_id: head[4],
        partition_sequence: Number(head[5]), stream_version: Number(head[6]), timestamp: Number(head[7]),
        stream_id: bulks[0], event_name: bulks[1], metadata: bulks[2], payload: bulks[3],
    }};
}
