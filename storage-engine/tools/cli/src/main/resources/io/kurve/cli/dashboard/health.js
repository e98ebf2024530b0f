// The cluster's health with each cause and remedy, or why the health is unknown.

import { badge, el, fill, prose } from './dom.js';
import { clock, count, duration } from './format.js';

const HEALTH = {
  OK: { tone: 'ok', word: 'Healthy', text: 'The MDS reports no problem.' },
  DEGRADED: { tone: 'warn', word: 'Degraded', text: 'The cluster serves, but needs attention.' },
  STALLED: { tone: 'bad', word: 'Stalled', text: 'Some I/O or some operations wait.' },
};

const UNREACHABLE = ['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'NOT_LEADER', 'OVERLOAD', 'UNKNOWN_OUTCOME'];

/** More would push the rest of the page out of sight. */
const FIRST_REASONS = 6;

/** @returns why the status is not current */
function outage(feeds) {
  const problem = feeds.problem('status');
  if (feeds.disconnected) {
    return {
      tone: 'idle',
      word: 'The dashboard does not answer',
      text: 'This says nothing about the cluster.',
      reason: {
        code: 'DASHBOARD_UNREACHABLE',
        object: location.host,
        text: 'the dashboard has stopped, or the connection to it is lost',
        cure: 'start the dashboard again on the same port; this page then reconnects by itself',
      },
    };
  }
  if (!problem) {
    return { tone: 'idle', word: 'Waiting for the MDS', text: 'The MDS has not answered yet.' };
  }
  return UNREACHABLE.includes(problem.code)
    ? {
      tone: 'bad',
      word: 'The MDS does not answer',
      text: 'The health is unknown. Attached volumes keep working on the segments that they have already mapped.',
      reason: { ...problem, code: 'MDS_UNREACHABLE', object: 'MDS', stalls: true },
    }
    : {
      tone: 'bad',
      word: 'The MDS cannot be asked',
      text: 'The health is unknown.',
      reason: { ...problem, object: 'MDS', stalls: true },
    };
}

function lastKnown(feeds) {
  const status = feeds.data('status');
  if (!status) return false;
  const readAt = feeds.readAt('status');
  const codes = [...new Set(status.reasons.map((reason) => reason.code))].join(', ');
  return el('p', { class: 'last-known' },
    `Everything below is outdated. At ${clock(readAt)}, ${duration((Date.now() - readAt) / 1000)} ago, `,
    `the cluster was ${HEALTH[status.health].word.toLowerCase()}${codes && ` (${codes})`}.`);
}

function item(reason) {
  const tone = reason.tone ?? (reason.stalls ? 'bad' : 'warn');
  return el('li', {},
    el('div', { class: 'what' }, badge(tone, reason.code), el('p', {}, reason.object)),
    el('div', {}, el('h3', {}, 'Cause'), el('p', {}, prose(reason.text))),
    reason.cure && el('div', {}, el('h3', {}, 'What to do'), el('p', {}, prose(reason.cure))));
}

export class Health {
  #root = document.getElementById('health');
  #expanded = false;

  constructor(redraw) {
    this.#root.addEventListener('click', ({ target }) => {
      if (target.matches('.more')) {
        this.#expanded = !this.#expanded;
        redraw();
      }
    });
  }

  /** @param findings about volumes and backups, in the form of reasons; the MDS's health ignores them */
  render(feeds, findings) {
    const current = feeds.isCurrent('status');
    const status = feeds.data('status');
    const verdict = current ? HEALTH[status.health] : outage(feeds);
    const notices = (feeds.data('scrub')?.notices ?? []).map((notice) => ({ ...notice, tone: 'idle' }));
    const reasons = current ? [...status.reasons, ...findings, ...notices] : [verdict.reason].filter(Boolean);
    const alsoFound = current && status.health === 'OK' && findings.length > 0;

    this.#root.className = verdict.tone;
    fill(this.#root,
      el('div', { class: 'verdict' },
        el('h1', { role: 'status' }, verdict.word),
        el('p', {}, alsoFound ? `The disks and servers work, but see ${count(findings.length, 'other problem')} below.` : verdict.text)),
      el('ul', {}, (this.#expanded ? reasons : reasons.slice(0, FIRST_REASONS)).map(item)),
      reasons.length > FIRST_REASONS && el('button', { type: 'button', class: 'more' },
        this.#expanded ? 'Show fewer' : `Show all ${reasons.length}`),
      !current && lastKnown(feeds));

    fill(document.getElementById('verdict'), badge(verdict.tone, current ? verdict.word : 'Unknown'));
    const readAt = feeds.readAt('status');
    const freshness = document.getElementById('freshness');
    freshness.className = current ? '' : 'outdated';
    fill(freshness, current ? `Updated ${clock(readAt)}`
      : readAt ? `${duration((Date.now() - readAt) / 1000)} old` : 'No data');
    document.title = `${verdict.word} · Kurve`;
  }
}
