// The capacity of the pools, and the nodes with their disks.

import { badge, bar, el, fill, muted, name, spaceBar } from './dom.js';
import { Section } from './feeds.js';
import { ago, count, number, percent, size, sum } from './format.js';
import { COLLATOR, Table } from './table.js';

const POOL_TONES = { DEGRADED: 'warn', STALLED: 'bad' };
const DISK_TONES = { ONLINE: 'ok', UNSTABLE: 'warn', OFFLINE: 'bad', FAILED: 'bad', UNCONFIRMED: 'bad' };
const SHOWN_NODES = 18;

export function usage(used, total) {
  return el('span', { class: 'usage' }, spaceBar(used, total), `${size(used)} of ${size(total)}`);
}

function gauge(word, bytes, capacity, help) {
  return el('div', { class: 'gauge', title: help },
    el('strong', {}, percent(bytes, capacity)), ' ',
    muted(`${word}, ${size(bytes)} of ${size(capacity)}`),
    spaceBar(bytes, capacity));
}

export class Capacity {
  #section = new Section('capacity');
  #pools = this.#section.add('pools');

  render(feeds) {
    const status = feeds.data('status');
    const pools = feeds.data('pools') ?? [];
    this.#section.qualify(feeds, 'pools', { activity: 'Reserved space', volumes: 'Volumes' });
    this.#section.summarize(
      status && pools.length !== 1 && `${size(status.used_bytes)} of ${size(status.capacity_bytes)} used`,
      status && 'without counting replicas');
    fill(this.#pools, pools.map((pool) => {
      const reserved = feeds.data('activity')?.reserved_bytes[pool.name];
      const volumes = feeds.data('volumes')?.filter((volume) => volume.pool === pool.name);
      const sizeIn = (state) => volumes && sum(volumes.filter((one) => one.state === state), (one) => one.size_bytes);
      const fact = (term, value) => el('div', {}, el('dt', {}, term), el('dd', {}, value));
      return el('article', {},
        el('div', { class: 'title' },
          el('h3', {}, name(pool.name)),
          pool.health !== 'OK' && badge(POOL_TONES[pool.health], pool.health.toLowerCase()),
          muted(`${count(pool.replicas, 'replica')} · ${count(pool.disks, 'disk')} in ${count(pool.failure_domains, pool.failure_domain.toLowerCase())}`)),
        gauge('used', pool.used_bytes, pool.capacity_bytes, 'What has been written'),
        reserved !== undefined && gauge('reserved', reserved, pool.capacity_bytes,
          'Mapped segments, written or not, and writes after snapshots. At 100 %, first writes to a segment wait.'),
        el('dl', {},
          fact('Size of its volumes', size(sizeIn('ACTIVE'))),
          fact('In the recycle bin', size(sizeIn('DELETED'))),
          fact('Largest new volume', size(pool.available_bytes))));
    }));
  }
}

const stateOf = (disk) => disk.state.toLowerCase() + (disk.draining ? ', draining' : '');
const toneOf = (disk) => (disk.draining && disk.state === 'ONLINE' ? 'busy' : DISK_TONES[disk.state]);
const needsAttention = (disk) => toneOf(disk) !== 'ok';

function scrubCell({ scrub }) {
  if (!scrub?.pass) return muted(scrub && !scrub.last_finished ? 'not yet' : ago(scrub?.last_finished));
  const { percent: done, waits_for: waitsFor } = scrub.pass;
  return el('span', { class: 'usage', title: waitsFor }, bar(done, 100, 'scrub'), waitsFor ? 'waiting' : `${done} %`);
}

const COLUMNS = [
  { title: 'Disk', value: (disk) => disk.name, cell: (disk) => name(disk.name) },
  { title: 'ID', value: (disk) => `cs-${disk.id}` },
  { title: 'Node', value: (disk) => disk.node, cell: (disk) => name(disk.node) },
  { title: 'Zone', value: (disk) => disk.zone, optional: true },
  { title: 'Pool', value: (disk) => disk.pool ?? '' },
  { title: 'State', value: stateOf, cell: (disk) => badge(toneOf(disk), stateOf(disk)) },
  { title: 'Used', value: (disk) => disk.used_bytes / disk.total_bytes, cell: (disk) => usage(disk.used_bytes, disk.total_bytes), numeric: true },
  { title: 'Copysets', value: (disk) => disk.copysets, cell: (disk) => number(disk.copysets), numeric: true },
  { title: 'Leaders', value: (disk) => disk.leaders, cell: (disk) => number(disk.leaders), numeric: true },
  { title: 'Scrub', value: (disk) => Date.parse(disk.scrub?.last_finished), cell: scrubCell, numeric: true, help: 'The running pass, or the end of the last one' },
];

function tile([node, disks]) {
  const online = disks.filter((disk) => disk.state === 'ONLINE').length;
  const tone = online === disks.length ? 'ok' : disks.every((disk) => toneOf(disk) === 'bad') ? 'bad' : 'warn';
  return el('button', { type: 'button', class: `node ${tone}`, 'data-node': node },
    name(node), muted(`${online} of ${count(disks.length, 'disk')} online`));
}

export class Disks {
  #section = new Section('disks');
  #nodes = this.#section.add('nodes');
  #table = new Table(this.#section, 'disks', COLUMNS);

  constructor() {
    this.#nodes.addEventListener('click', ({ target }) => {
      const node = target.closest('[data-node]');
      if (node) this.#table.toggleSearch(node.dataset.node);
    });
  }

  render(feeds) {
    const scrubs = new Map(feeds.data('scrub')?.disks.map((scrub) => [scrub.id.value, scrub]));
    const disks = feeds.data('disks')?.map((disk) => ({ ...disk, scrub: scrubs.get(disk.id) }))
      .sort((one, other) => needsAttention(other) - needsAttention(one)
        || COLLATOR.compare(one.node, other.node) || COLLATOR.compare(one.name, other.name));
    const nodes = [...Map.groupBy(disks ?? [], (disk) => disk.node)];
    const down = disks?.filter((disk) => disk.state !== 'ONLINE').length;

    this.#section.qualify(feeds, 'disks', { scrub: 'Scrub' });
    this.#section.summarize(disks && count(nodes.length, 'node'), disks && count(disks.length, 'disk'), down && `${down} not online`);
    fill(this.#nodes, nodes.slice(0, SHOWN_NODES).map(tile),
      nodes.length > SHOWN_NODES && muted(`and ${nodes.length - SHOWN_NODES} more`));
    this.#table.show(disks, 'No disk has registered yet.');
  }
}
