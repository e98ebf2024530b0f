// Block volumes and shared file systems, with their claims, hosts and load.

import { CLAIM, claimsOf, overdueNote } from './claims.js';
import { usage } from './disks.js';
import { badge, el, muted, name } from './dom.js';
import { Section } from './feeds.js';
import { UNKNOWN, count, duration, latency, number, size, throughput } from './format.js';
import { combine, loadOf } from './plots.js';
import { Table } from './table.js';

/** As the client's own threshold for a stalled call. */
const STALL_SECONDS = 5;

const RANKS = { bad: 0, warn: 1 };

function deletedState(row) {
  if (row.state === 'DELETED') return ['idle', `in recycle bin, ${duration(row.purged_in)} left`];
  return ['DELETING', 'PURGING'].includes(row.state) && ['idle', 'being purged'];
}

function hostState(row, word) {
  if (row.load?.longest_wait >= STALL_SECONDS) return ['bad', `I/O waiting for ${duration(row.load.longest_wait)}`];
  if (row.hosts.some((host) => !host.responsive)) return ['warn', 'host unresponsive'];
  return row.hosts.length ? ['ok', word] : ['idle', `not ${word}`];
}

function volumeState(row) {
  return deletedState(row) || (row.file_system_failure ? ['bad', 'file system failed'] : hostState(row, 'attached'));
}

function fileSystemState(row) {
  if (row.problem) return ['bad', 'has a problem'];
  if (row.state === 'CREATING') return ['busy', 'being created'];
  return deletedState(row) || (row.served ? hostState(row, 'mounted') : ['bad', 'no metaserver']);
}

/** Those that need attention come first, then those in use; otherwise the MDS's order stays. */
function rows(feeds, feed, selection, state) {
  const loads = feeds.isLive('activity') ? feeds.data('activity').loads : undefined;
  const rank = (row) => RANKS[row.tone] ?? (row.hosts.length ? 2 : row.purged_in ? 4 : 3);
  return feeds.data(feed)?.map((item) => {
    const volumes = item.volumes ?? [item.id];
    const load = loadOf(loads, volumes);
    const [tone, status] = state({ ...item, load });
    return {
      used_bytes: feeds.data('usage')?.volumes[item.id],
      ...item,
      volumes,
      load,
      tone,
      status,
      flow: load && combine([load.reads, load.writes]),
      claim: claimsOf(feeds, item.id),
      origin: feeds.data('origins')?.[item.id],
      selected: item.id === selection?.id,
    };
  }).sort((one, other) => rank(one) - rank(other));
}

const hostNames = (row) => row.hosts.map((host) => host.name).join(', ');

const flowColumn = (title, key, format) => ({
  title, value: (row) => row.flow?.[key], cell: (row) => format(row.flow?.[key]), numeric: true, help: 'Reads and writes together',
});

const NAME = {
  title: 'Name',
  value: (row) => `${row.name} ${row.origin?.name ?? ''}`,
  cell: (row) => [
    el('button', { type: 'button', class: 'link', 'data-plot': row.id }, name(row.name)),
    row.origin && el('small', {}, name(`clone of ${row.origin.name}`)),
  ],
};
const STATE = { title: 'State', value: (row) => row.status, cell: (row) => badge(row.tone, row.status, row.problem ?? row.file_system_failure) };
const HOST = { title: 'Host', value: hostNames, cell: (row) => (row.hosts.length ? name(hostNames(row)) : muted(UNKNOWN)) };
const POOL = { title: 'Pool', value: (row) => row.pool };
const LOAD = [
  flowColumn('Requests/s', 'requests_per_second', number),
  flowColumn('Throughput', 'bytes_per_second', throughput),
  flowColumn('Latency', 'mean_latency_seconds', latency),
];

const VOLUME_COLUMNS = [
  NAME, CLAIM, STATE, HOST, POOL,
  { title: 'Size', value: (row) => row.size_bytes, cell: (row) => size(row.size_bytes), numeric: true },
  { title: 'Used', value: (row) => row.used_bytes, cell: (row) => size(row.used_bytes), numeric: true, help: 'With its snapshots; up to 30 s old' },
  ...LOAD,
];

const FILE_SYSTEM_COLUMNS = [
  NAME, CLAIM, STATE, HOST,
  { title: 'Data', value: (row) => row.bucket ?? `pool ${row.pool}`, cell: (row) => name(row.bucket ?? `pool ${row.pool}`) },
  { title: 'Used', value: (row) => row.used_bytes, cell: (row) => usage(row.used_bytes ?? undefined, row.size_bytes), numeric: true },
  ...LOAD.map((column) => ({ ...column, help: "The metaserver's I/O on Kurve's disks, without caches and buckets" })),
];

const subject = (row) => (row.claim ? `${row.claim} (${row.name})` : row.name);

export class Volumes {
  #volumeSection = new Section('volumes');
  #volumeTable = new Table(this.#volumeSection, 'volumes', VOLUME_COLUMNS);
  #fileSystemSection = new Section('file-systems');
  #fileSystemTable = new Table(this.#fileSystemSection, 'file systems', FILE_SYSTEM_COLUMNS);
  #volumes = [];
  #fileSystems = [];

  render(feeds, selection) {
    const volumes = rows(feeds, 'volumes', selection, volumeState);
    const fileSystems = rows(feeds, 'file_systems', selection, fileSystemState);
    this.#volumes = volumes ?? [];
    this.#fileSystems = fileSystems ?? [];
    const having = (test) => this.#volumes.filter(test).length;
    const binned = having((row) => row.state === 'DELETED');

    this.#volumeSection.qualify(feeds, 'volumes', { claims: 'Claims', usage: 'Used space', origins: 'Clones' }, overdueNote(feeds));
    this.#volumeSection.summarize(
      volumes && count(having((row) => row.state === 'ACTIVE'), 'volume'),
      volumes && `${number(having((row) => row.hosts.length))} attached`,
      binned && `${number(binned)} in the recycle bin`);
    this.#volumeTable.show(volumes, 'There are no volumes.');
    this.#fileSystemSection.qualify(feeds, 'file_systems');
    this.#fileSystemSection.summarize(fileSystems?.length && count(fileSystems.length, 'file system'));
    this.#fileSystemTable.show(fileSystems, 'There are no shared file systems.');
  }

  /** What the plots need to know of a volume or a file system. */
  selection(id) {
    const row = [...this.#volumes, ...this.#fileSystems].find((one) => one.id === id);
    return row ? { id, name: subject(row), volumes: row.volumes } : null;
  }

  /** Trouble that the MDS knows of, but does not count against the cluster's health. */
  findings() {
    const waiting = [...this.#volumes, ...this.#fileSystems].filter((row) => row.load?.longest_wait >= STALL_SECONDS);
    return [
      ...this.#volumes.filter((row) => row.file_system_failure).map((row) => ({
        code: 'File system failed',
        object: subject(row),
        text: row.file_system_failure,
        cure: 'look for the cause in `dmesg` on the node, then delete the pods that have the volume mounted;'
          + ' the next pod gets a checked, writable mount',
      })),
      waiting.length > 0 && {
        code: 'I/O waiting',
        object: waiting.length === 1 ? subject(waiting[0]) : count(waiting.length, 'volume'),
        text: `a request has had no answer for ${duration(Math.max(...waiting.map((row) => row.load.longest_wait)))}`,
        cure: "fix the problems above first; if there are none, check the network between the volume's host and the disks",
      },
    ].filter(Boolean);
  }
}
