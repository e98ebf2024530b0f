// Snapshots and backups.

import { CLAIM, claimName, claimsOf, overdueNote } from './claims.js';
import { badge, el, name, prose } from './dom.js';
import { Section } from './feeds.js';
import { UNKNOWN, ago, count, size } from './format.js';
import { Table } from './table.js';

const BACKUP_TONES = { complete: 'ok', incomplete: 'warn', unreadable: 'bad', failed: 'bad', 'none yet': 'idle' };

const NAME = { title: 'Name', value: (row) => row.name, cell: (row) => name(row.name) };
const VOLUME = { title: 'Volume', value: (row) => row.volume, cell: (row) => name(row.volume) };
const TAKEN = {
  title: 'Taken',
  value: (row) => Date.parse(row.taken),
  cell: (row) => el('time', { datetime: row.taken, title: row.taken }, ago(row.taken)),
  numeric: true,
};

const sizeColumn = (title, key, more) =>
  ({ title, value: (row) => row[key], cell: (row) => size(row[key]), numeric: true, ...more });

const newestFirst = (one, other) => (Date.parse(other.taken) || 0) - (Date.parse(one.taken) || 0);

export class Snapshots {
  #section = new Section('snapshots');
  #table = new Table(this.#section, 'snapshots', [
    NAME, VOLUME, CLAIM, TAKEN,
    sizeColumn('Size', 'size_bytes'),
    sizeColumn('Own data', 'own_bytes', { help: 'The data that only this snapshot needs' }),
  ]);

  render(feeds) {
    const snapshots = feeds.data('snapshots')?.map((snapshot) => ({
      ...snapshot,
      taken: snapshot.created,
      claim: claimsOf(feeds, snapshot.volume_id),
      own_bytes: feeds.data('usage')?.snapshots[snapshot.id],
    })).reverse();
    this.#section.qualify(feeds, 'snapshots');
    this.#section.summarize(snapshots?.length && count(snapshots.length, 'snapshot'));
    this.#table.show(snapshots, 'There are no snapshots.');
  }
}

/** The last backup of each claim that a schedule covers. */
function scheduled(feeds) {
  const volumes = new Map(feeds.data('volumes')?.map((volume) => [volume.id, volume.name]));
  return Object.values(feeds.data('claims')?.by_volume ?? {}).flat().flatMap((claim) => claim.backups.map((backup) => ({
    name: `${backup.schedule} (latest)`,
    volume: volumes.get(claim.volume.value) ?? UNKNOWN,
    claim: claimName(claim),
    schedule: backup.schedule,
    state: backup.problem ? 'failed' : backup.last_success ? 'complete' : 'none yet',
    problem: backup.problem,
    taken: backup.last_success,
  })));
}

function inBucket(feeds) {
  return (feeds.data('backups') ?? []).map((backup) => ({
    ...backup,
    name: backup.snapshot,
    claim: backup.labels['kurve.io/claim']
      && claimName({ namespace: backup.labels['kurve.io/namespace'], name: backup.labels['kurve.io/claim'] }),
  }));
}

export class Backups {
  #section = new Section('backups');
  #table = new Table(this.#section, 'backups', [
    NAME, VOLUME, CLAIM,
    { title: 'State', value: (row) => row.state, cell: (row) => badge(BACKUP_TONES[row.state], row.state, row.problem) },
    TAKEN,
    sizeColumn('Size', 'size_bytes', { optional: true }),
    sizeColumn('Data', 'data_bytes', { optional: true, help: 'Without the ranges that are zeros' }),
  ]);
  #failed = [];

  render(feeds) {
    const bySchedule = scheduled(feeds);
    const main = feeds.has('backups') ? 'backups' : 'claims';
    const backups = [...bySchedule, ...inBucket(feeds)]
      .sort((one, other) => Boolean(other.problem) - Boolean(one.problem) || newestFirst(one, other));
    const newest = backups.filter((backup) => backup.state === 'complete').sort(newestFirst)[0];
    this.#failed = bySchedule.filter((backup) => backup.problem);

    this.#section.qualify(feeds, main, {}, overdueNote(feeds));
    this.#section.summarize(newest && `the newest was taken ${ago(newest.taken)}`, this.#failed.length && `${this.#failed.length} failed`);
    this.#table.show(backups.length || feeds.data(main) ? backups : undefined, main === 'backups'
      ? 'The bucket has no backups.'
      : prose('No schedule has reported a backup. To list the backups in a bucket, run `kurve dashboard --s3 URL`.'));
  }

  findings() {
    return [...Map.groupBy(this.#failed, (backup) => backup.schedule)].map(([schedule, failed]) => ({
      code: 'Backup failed',
      object: failed.length === 1 ? failed[0].claim : count(failed.length, 'claim'),
      text: failed[0].problem,
      cure: `fix the cause, and see \`kubectl describe kurveschedule ${schedule}\`; the next run tries again`,
    }));
  }
}
