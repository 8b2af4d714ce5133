// Keeps the status page current. If it cannot, headline and title say since when they are out of date.
'use strict';

const INTERVAL_MS = 2000;
const TIMEOUT_MS = 5000;

/** The newest page that the conductor has sent. */
let latest = /** @type {Document} */ (document.cloneNode(true));
// The wall clock, because the monotonic one may stand while the device sleeps.
let receivedAt = Date.now();
let failed = false;
let asking = false;

/**
 * Makes `shown` equal to `wanted`. Equal nodes stay, so a command that the reader has selected stays selected.
 * @param {Node} shown
 * @param {Node} wanted
 * @returns {void}
 */
function patch(shown, wanted) {
  wanted.childNodes.forEach((child, place) => {
    const old = shown.childNodes[place];
    if (!old) shown.appendChild(child.cloneNode(true));
    else if (old.cloneNode().isEqualNode(child.cloneNode())) patch(old, child);
    else old.replaceWith(child.cloneNode(true));
  });
  Array.from(shown.childNodes).slice(wanted.childNodes.length).forEach((child) => child.remove());
}

/**
 * @param {Document} page
 * @param {string} selector
 * @returns {HTMLElement}
 */
function partOf(page, selector) {
  const part = page.querySelector(selector);
  if (!(part instanceof HTMLElement)) throw new Error(`the page has no ${selector}`);
  return part;
}

/** @returns {void} */
function show() {
  const page = /** @type {Document} */ (latest.cloneNode(true));
  const time = partOf(page, 'main').dataset.time;
  const stale = failed || Date.now() - receivedAt > INTERVAL_MS + TIMEOUT_MS;
  if (stale) {
    Object.assign(partOf(page, 'h1'), {className: 'critical', textContent: `No news since ${time}`});
    Object.assign(partOf(page, 'h1 + p'), {
      className: 'critical',
      textContent: `${failed ? 'This conductor does not respond. ' : ''}The state below is out of date.`,
    });
    page.title = `No news since ${time}${page.title.slice(page.title.indexOf(' - '))}`;
  } else if (document.hidden) {
    // A browser may stop the timers of a hidden tab at any moment, and its title stays in sight.
    page.title = `As of ${time}: ${page.title}`;
  }
  document.title = page.title;
  document.body.classList.toggle('stale', stale);
  patch(partOf(document, 'main'), partOf(page, 'main'));
}

/** @returns {Promise<void>} */
async function ask() {
  const askedAt = Date.now();
  const request = new AbortController();
  const timer = setTimeout(() => request.abort(), TIMEOUT_MS);
  try {
    const response = await fetch(location.origin + location.pathname, {signal: request.signal});
    const page = new DOMParser().parseFromString(await response.text(), 'text/html');
    partOf(page, 'main[data-time] h1 + p');  // the error page of a proxy lacks it
    latest = page;
    receivedAt = Math.min(Date.now(), askedAt + TIMEOUT_MS);  // a response may have waited for a frozen tab
    failed = false;
  } catch {
    failed = true;
  }
  clearTimeout(timer);
}

/** @returns {void} */
function refresh() {
  show();
  if (asking) return;
  asking = true;
  ask().then(() => {
    asking = false;
    show();
  });
}

document.addEventListener('visibilitychange', refresh);
setInterval(refresh, INTERVAL_MS);
show();
