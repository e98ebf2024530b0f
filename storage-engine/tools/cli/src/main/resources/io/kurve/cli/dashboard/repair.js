// The progress of replicas that move to other disks, and of clones that are being flattened.

import { badge, bar, el, fill, muted, name } from './dom.js';
import { Section } from './feeds.js';
import { ago, count, duration, number, percent, size, throughput } from './format.js';
import { Table } from './table.js';

const COLUMNS = [
  { title: 'Copyset', value: (move) => `copyset-${move.copyset.value}` },
  { title: 'From', value: (move) => move.from, cell: (move) => name(move.from) },
  { title: 'To', value: (move) => move.to, cell: (move) => name(move.to) },
  { title: 'Reason', value: (move) => move.why, cell: (move) => name(move.why) },
  { title: 'Started', value: (move) => Date.parse(move.since), cell: (move) => ago(move.since), numeric: true },
];

function progress(title, done, total, facts) {
  return el('div', { class: 'job' },
    el('p', {}, el('strong', {}, percent(done, total)), ' ', title, ' ', muted(facts.filter(Boolean).join(' · '))),
    bar(done, total, 'progress'));
}

function replicas(rebuild) {
  const total = rebuild.done + rebuild.left + rebuild.stuck;
  return progress(`${number(rebuild.done)} of ${count(total, 'replica')} rebuilt`, rebuild.done, total, [
    rebuild.copied_bytes && `${size(rebuild.copied_bytes)} copied`,
    rebuild.copied_bytes && throughput(rebuild.bytes_per_second),
    rebuild.left && rebuild.time_left !== null && `about ${duration(rebuild.time_left)} left`,
  ]);
}

export class Rebuilds {
  #section = new Section('rebuilds');
  #jobs = this.#section.add('jobs');
  #table = new Table(this.#section, 'moves', COLUMNS);

  render(feeds) {
    const rebuild = feeds.data('activity')?.rebuild;
    const active = rebuild?.left + rebuild?.stuck > 0;
    const disks = new Map(feeds.data('disks')?.map((disk) => [disk.id, `${disk.name} on ${disk.node}`]));
    const disk = ({ value }) => disks.get(value) ?? `cs-${value}`;
    const origins = feeds.data('origins') ?? {};
    const flattening = feeds.data('volumes')?.filter(({ id }) => Number.isFinite(origins[id]?.flattened_percent));

    this.#section.qualify(feeds, 'activity');
    this.#section.summarize(active && `${count(rebuild.running.length, 'replica')} moving now`);
    fill(this.#jobs,
      active && replicas(rebuild),
      rebuild?.stuck > 0 && el('p', {}, badge('warn', 'stuck'),
        ` No disk can take ${count(rebuild.stuck, 'replica')}. The health section says what to do.`),
      flattening?.map((volume) => progress(`flattening ${volume.name}`, origins[volume.id].flattened_percent, 100, [])));
    this.#table.show(
      rebuild?.running.map((move) => ({ ...move, from: disk(move.from), to: disk(move.to) })),
      !active && 'No replica is being rebuilt.');
  }
}
