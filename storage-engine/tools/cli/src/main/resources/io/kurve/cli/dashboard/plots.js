// The history of the volumes' load since the page was opened, and its plots.

import { el, fill, muted, name } from './dom.js';
import { Section } from './feeds.js';
import { clock, count, duration, latency, number, sum, throughput } from './format.js';

const SHORTEST_SPAN_MS = 60_000;
const LONGEST_SPAN_MS = 300_000;

/** A longer pause between two samples is drawn as a gap. */
const GAP_MS = 8000;

/** The mean latency is NaN while nothing completes: zero would look fast. */
export function combine(flows) {
  const requests = sum(flows, (flow) => flow.requests_per_second);
  return {
    requests_per_second: requests,
    bytes_per_second: sum(flows, (flow) => flow.bytes_per_second),
    mean_latency_seconds:
      sum(flows, (flow) => flow.requests_per_second * (flow.mean_latency_seconds || 0)) / requests,
  };
}

/** The load of several volumes together; undefined if none of them has one. */
export function loadOf(loads, ids) {
  const known = ids.map((id) => loads?.[id]).filter(Boolean);
  return known.length === 0 ? undefined : {
    reads: combine(known.map((load) => load.reads)),
    writes: combine(known.map((load) => load.writes)),
    longest_wait: known.reduce((longest, load) => Math.max(longest, load.longest_wait), 0),
  };
}

const PLOTS = [
  { title: 'Requests', key: 'requests_per_second', format: (rate) => `${number(rate)}/s`, base: 10, least: 10 },
  { title: 'Throughput', key: 'bytes_per_second', format: throughput, base: 2, least: 1 << 20 },
  { title: 'Mean latency', key: 'mean_latency_seconds', format: latency, base: 10, least: 1e-3 },
];

const DIRECTIONS = [['reads', 'Read'], ['writes', 'Write']];

/** A round number at or above the value, whose half is round too. */
function ceiling(value, base) {
  const power = base ** Math.floor(Math.log(value) / Math.log(base));
  return power * [1, 2, 4, 6, 8, 10].find((factor) => power * factor >= value);
}

/** In a view box of 1000 by 100. A point without neighbours shows as a dot. */
function path(points, from, span, top) {
  let previous = -Infinity;
  return points.map(({ time, value }) => {
    if (!Number.isFinite(value)) {
      previous = -Infinity;
      return '';
    }
    const place = `${(1000 * (time - from) / span).toFixed(1)} ${(100 - 100 * value / top).toFixed(1)}`;
    const joined = time - previous <= GAP_MS;
    previous = time;
    return joined ? `L${place}` : `M${place}h0`;
  }).join('');
}

export class Plots {
  #section = new Section('io');
  #subject = this.#section.header.appendChild(el('span', { class: 'subject' }));
  #plots = this.#section.add('plots');
  #samples = [];
  #version;
  #feeds;

  /** Where the pointer is, from 0 to 1 of a plot's width. */
  #pointer = null;

  /** The `id`, `name` and `volumes` (their ids) of what is plotted; null for the whole cluster. */
  selection = null;

  constructor() {
    this.#plots.addEventListener('pointermove', ({ target, clientX }) => {
      const box = target.closest('svg')?.getBoundingClientRect();
      this.#point(box ? (clientX - box.left) / box.width : null);
    });
    this.#plots.addEventListener('pointerleave', () => this.#point(null));
  }

  #point(pointer) {
    this.#pointer = pointer;
    this.render(this.#feeds);
  }

  #record(feeds) {
    const activity = feeds.data('activity');
    if (activity !== this.#version && feeds.isLive('activity')) {
      this.#version = activity;
      const { loads } = activity;
      this.#samples.push({ time: feeds.readAt('activity'), loads, total: loadOf(loads, Object.keys(loads)) });
    }
    this.#samples = this.#samples.filter(({ time }) => Date.now() - time <= LONGEST_SPAN_MS);
  }

  render(feeds) {
    this.#feeds = feeds;
    this.#record(feeds);
    this.#section.qualify(feeds, 'activity');
    const series = this.#samples.map(({ time, loads, total }) =>
      ({ time, load: this.selection ? loadOf(loads, this.selection.volumes) : total }));
    const now = Date.now();
    const span = Math.min(LONGEST_SPAN_MS,
      Math.max(1, Math.ceil((now - (series[0]?.time ?? now)) / SHORTEST_SPAN_MS)) * SHORTEST_SPAN_MS);
    const latest = feeds.isLive('activity') ? series.at(-1) : undefined;
    const pointed = this.#pointer === null ? undefined : nearest(series, now - span * (1 - this.#pointer));

    const reporting = Object.keys(feeds.data('activity')?.loads ?? {}).length;
    this.#section.summarize(
      latest && !this.selection && `${count(reporting, 'attached volume')} together`,
      latest && this.selection && !latest.load && 'not attached, or its host does not report',
      latest?.load?.longest_wait >= 5 && `a request has waited for ${duration(latest.load.longest_wait)}`);
    fill(this.#subject, this.selection
      ? [name(this.selection.name), el('button', { type: 'button', 'data-plot': '' }, 'Show all volumes')]
      : muted('Click a volume to plot it alone'));
    fill(this.#plots, PLOTS.map((plot) => figure(plot, series, now - span, span, pointed, latest)));
  }
}

function nearest(series, time) {
  const distance = (sample) => (sample ? Math.abs(sample.time - time) : GAP_MS);
  return series.reduce((best, sample) => (distance(sample) < distance(best) ? sample : best), undefined);
}

function figure(plot, series, from, span, pointed, latest) {
  const points = (direction) => series.map(({ time, load }) => ({ time, value: load?.[direction][plot.key] }));
  const values = DIRECTIONS.flatMap(([direction]) => points(direction)).map(({ value }) => value || 0);
  const top = ceiling(Math.max(plot.least, ...values), plot.base);
  const read = (direction) => (pointed ?? latest)?.load?.[direction][plot.key];
  const x = pointed && (1000 * (pointed.time - from)) / span;
  return el('figure', {},
    el('figcaption', {}, el('h3', {}, plot.title), pointed && muted(clock(pointed.time))),
    el('div', { class: 'legend' }, DIRECTIONS.map(([direction, label]) =>
      el('span', { class: direction }, muted(label), ' ',
        el('strong', {}, Number.isFinite(read(direction)) ? plot.format(read(direction)) : number(NaN))))),
    el('div', { class: 'plot' },
      el('div', { class: 'y' }, [plot.format(top), plot.format(top / 2), '0'].map((label) => el('span', {}, label))),
      el('svg', { viewBox: '0 0 1000 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': `${plot.title} over time` },
        [0, 50, 100].map((y) => el('line', { x1: 0, x2: 1000, y1: y, y2: y })),
        DIRECTIONS.map(([direction]) => el('path', { class: direction, d: path(points(direction), from, span, top) })),
        pointed && el('line', { class: 'pointer', x1: x, x2: x, y1: 0, y2: 100 })),
      el('div', { class: 'x' }, el('span', {}, `${span / 60_000} min ago`), el('span', {}, 'now'))));
}
