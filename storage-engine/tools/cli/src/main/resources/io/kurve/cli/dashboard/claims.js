// The Kubernetes claims that the operator has announced to the MDS.

import { muted, name } from './dom.js';
import { UNKNOWN, duration } from './format.js';

/** The operator announces them every 30 s. */
const OVERDUE_SECONDS = 120;

export const claimName = (claim) => `${claim.namespace}/${claim.name}`;

/** Several PersistentVolumes can name one volume. */
export const claimsOf = (feeds, id) => (feeds.data('claims')?.by_volume[id] ?? []).map(claimName).join(', ');

export function overdueNote(feeds) {
  const age = feeds.data('claims')?.age;
  return age > OVERDUE_SECONDS && `Claims and scheduled backups: the operator last reported ${duration(age)} ago`;
}

export const CLAIM = {
  title: 'Claim',
  value: (row) => row.claim,
  cell: (row) => (row.claim ? name(row.claim) : muted(UNKNOWN)),
  optional: true,
};
