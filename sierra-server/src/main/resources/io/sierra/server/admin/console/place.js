/** Addresses of views: {@code #/view/item?option=value}. Each can be shared and goes back. */

export function placeOf(hash) {
    const [, view, item, options] = /^#?\/?([^/?]*)\/?([^?]*)\??(.*)$/s.exec(hash);
    return {
        view,
        item: item ? decoded(item) : null,
        options: new URLSearchParams(options),
    };
}

function decoded(item) {
    try {
        return decodeURIComponent(item);
    } catch {
        return item;
    }
}

/** Options without a value are left out. */
export function address(view, item, options = {}) {
    const given = Object.entries(options).filter(([, value]) => value !== null && value !== undefined && value !== '');
    const query = new URLSearchParams(given).toString();
    return `#/${view}${item === null || item === undefined ? '' : `/${encodeURIComponent(item)}`}${query ? `?${query}` : ''}`;
}

/** The same place with other options. */
export function changed(place, options) {
    return address(place.view, place.item, {...Object.fromEntries(place.options), ...options});
}

/** Goes there without a step back, as for each letter of a search. */
export function slip(where) {
    history.replaceState(null, '', where);
    window.dispatchEvent(new HashChangeEvent('hashchange'));
}
