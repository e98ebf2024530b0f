// The page's copy of the server's feeds, and how far each can be trusted.

import { el, fill, prose } from './dom.js';
import { clock, duration } from './format.js';

/** Beyond a feed's own interval: a poll, a slow call and the way back. */
const SLACK_MS = 8000;

/** The dashboard keeps trying the MDS for longer than a person should be left in doubt. */
const STATUS_WAIT_MS = 5000;

export class Feeds {
  #feeds = {};

  /** Whether the latest request to the dashboard's process failed. */
  disconnected = false;

  accept(states) {
    this.disconnected = false;
    this.#feeds = Object.fromEntries(Object.entries(states).map(([name, state]) => {
      const data = state.data ?? this.#feeds[name]?.data;
      // A restarted dashboard has no answer yet, and the page's older one stays.
      const readAt = state.version ? Date.now() - state.age_ms : this.#feeds[name]?.readAt;
      return [name, { ...state, data, readAt }];
    }));
  }

  versions() {
    return Object.values(this.#feeds).map((feed) => feed.version).filter(Boolean);
  }

  has(name) {
    return name in this.#feeds;
  }

  /** The last answer, however old; undefined if there never was one. */
  data(name) {
    return this.#feeds[name]?.data;
  }

  readAt(name) {
    return this.#feeds[name]?.readAt;
  }

  problem(name) {
    const feed = this.#feeds[name];
    if (name === 'status' && !feed.problem && feed.waiting_ms >= STATUS_WAIT_MS) {
      return {
        code: 'DEADLINE_EXCEEDED',
        text: `no MDS has answered for ${duration(feed.waiting_ms / 1000)}`,
        cure: 'check that an MDS is running and that its metadata store has a majority',
      };
    }
    return feed?.problem;
  }

  isCurrent(name) {
    const feed = this.#feeds[name];
    return Boolean(feed?.data) && !this.disconnected && !this.problem(name)
      && Date.now() - feed.readAt < feed.interval_ms + SLACK_MS;
  }

  /** Without the status, no other answer of the MDS counts as current. */
  isLive(name) {
    return this.isCurrent('status') && this.isCurrent(name);
  }
}

/** A section of the page. It says so when the feeds that it shows are old or missing. */
export class Section {
  #note = el('p', { class: 'note' });
  #summary = el('span', { class: 'summary' });

  constructor(id) {
    this.root = document.getElementById(id);
    this.header = this.root.querySelector('header');
    this.header.append(this.#summary, this.#note);
  }

  add(className) {
    return this.root.appendChild(el('div', { class: className }));
  }

  summarize(...parts) {
    fill(this.#summary, parts.filter(Boolean).join(' · '));
  }

  /**
   * @param main the feed that the section lists
   * @param details what other feeds add, by their names
   * @param remark another reservation, if any
   */
  qualify(feeds, main, details = {}, remark = false) {
    const live = feeds.isLive(main);
    this.root.classList.toggle('stale', !live);
    // Otherwise the health section has the cause.
    const cause = (name) => {
      const problem = feeds.isCurrent('status') && feeds.problem(name);
      return problem && prose(`: ${problem.text}${problem.cure && ` — ${problem.cure}`}`);
    };
    const since = (name) => {
      const readAt = feeds.readAt(name);
      return readAt
        ? `as of ${clock(readAt)}, ${duration((Date.now() - readAt) / 1000)} ago`
        : 'not known';
    };
    if (!live) {
      fill(this.#note, feeds.data(main) ? `Outdated, ${since(main)}` : 'No data yet', cause(main));
      return;
    }
    fill(this.#note, Object.entries(details)
      .filter(([name]) => feeds.has(name) && !feeds.isCurrent(name))
      .map(([name, what]) => el('span', {}, `${what}: ${since(name)}`, cause(name))), remark);
  }
}
