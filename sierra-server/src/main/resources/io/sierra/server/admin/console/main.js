import {refreshAgo} from './ago.js';
import {ConsumersView} from './consumers-view.js';
import {DeadlinesView} from './deadlines-view.js';
import {element, failure} from './dom.js';
import {EventsView} from './events-view.js';
import {GroupView} from './group-view.js';
import {HealthView} from './health-view.js';
import {loginForm} from './login.js';
import {placeOf} from './place.js';
import {RetentionView} from './retention-view.js';
import {forgetLogin, restoreLogin} from './saved-login.js';
import {Session} from './session.js';
import {StateView} from './state-view.js';
import {StreamsView} from './streams-view.js';
import {clock} from './text.js';
import {switchZone, zoneName} from './zone.js';

const VIEWS = {
    streams: ['Streams', StreamsView],
    events: ['Events', EventsView],
    state: ['State', StateView],
    health: ['Health', HealthView],
    consumers: ['Consumers', ConsumersView],
    deadlines: ['Deadlines', DeadlinesView],
    retention: ['Retention', RetentionView],
};

const content = document.getElementById('content');
const status = document.getElementById('connection');
const outage = document.getElementById('outage');
const zone = document.getElementById('zone');
const logOut = document.getElementById('log-out');
const session = new Session();
let current = null;

function show() {
    const place = placeOf(location.hash);
    if (!VIEWS[place.view]) {
        location.replace('#/streams');
        return;
    }
    const View = place.view === 'consumers' && place.options.has('group') ? GroupView : VIEWS[place.view][1];
    if (current?.View !== View) {
        current?.view.close();
        current = {View, view: new View(session)};
        content.replaceChildren(current.view.element);
    }
    for (const link of document.querySelectorAll('#views a')) {
        if (link.hash === `#/${place.view}`) {
            link.setAttribute('aria-current', 'page');
        } else {
            link.removeAttribute('aria-current');
        }
    }
    current.view.update(place);
}

/** A click on the link of the current view reads a view again that does not refresh all of itself. */
function reloadIfCurrent({currentTarget: link}) {
    if (link.hasAttribute('aria-current')) {
        current.view.reload?.();
    }
}

function showZone() {
    zone.textContent = zoneName();
    zone.title = zoneName() === 'UTC' ? 'Show times in the local time zone' : 'Show times in UTC';
}

function showOutage() {
    const {since, isDisconnected} = session.outage ?? {};
    outage.hidden = session.outage === null;
    outage.textContent = outage.hidden ? ''
        : `The server does not answer. What you see may have changed since ${clock(since)}. ${isDisconnected ? 'Reconnecting …' : 'Waiting …'}`;
}

function begin() {
    document.getElementById('views').replaceChildren(...Object.entries(VIEWS).map(([name, [title]]) =>
        element('a', {href: `#/${name}`, click: reloadIfCurrent}, title)));
    status.textContent = session.user ?? '';
    logOut.hidden = session.user === null;
    window.addEventListener('hashchange', show);
    setInterval(refreshAgo, 10_000);
    show();
}

async function open() {
    content.replaceChildren(element('p', {class: 'said'}, 'Connecting …'));
    try {
        await session.open(await restoreLogin());
        begin();
    } catch (problem) {
        if (problem.code === 'WRONGPASS') {
            forgetLogin();
        }
        content.replaceChildren(['NOAUTH', 'WRONGPASS'].includes(problem.code)
            ? loginForm(async (login) => {
                await session.open(login);
                begin();
            })
            : failure(problem, open));
    }
}

zone.addEventListener('click', () => {
    switchZone();
    showZone();
    showOutage();
    if (current) {
        current.view.close();
        current = null;
        show();
    }
});
showZone();

logOut.addEventListener('click', () => {
    forgetLogin();
    location.reload();
});

// An address of its own would be taken for that of a view.
document.querySelector('.skip-link').addEventListener('click', (event) => {
    event.preventDefault();
    content.focus();
});
session.addEventListener('outage', showOutage);
session.addEventListener('open', () => {
    // What failed without a connection offers to be tried again.
    document.querySelectorAll('main .problem button').forEach((button) => button.click());
});
session.addEventListener('refused', () => location.reload());
void open();
