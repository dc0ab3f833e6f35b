/** Anomalies of consumer groups that the members' own reports show. */
import { defineAnomalies } from './anomaly.ts'

const LINK =
  'https://cwiki.apache.org/confluence/display/KAFKA/KIP-848%3A+The+Next+Generation+of+the+Consumer+Rebalance+Protocol'

export const MEMBER_ANOMALIES = defineAnomalies([
  {
    id: 'overlapping-ownership',
    title: 'Two members in good standing own one partition',
    checker: 'members',
    definition:
      'A member took over a partition that another member had not given up, and neither the session nor the time ' +
      'for a rebalance of either member can have run out.',
    forbiddenBy: [],
    promise: 'Groups: a partition gets a new owner only after the previous owner has revoked it, or was removed.',
    link: LINK,
    example: [
      'a: assign orders-0            ok',
      'a: heartbeat                  ok',
      'b: assign orders-0            ok, 20 ms later',
    ],
    falseAlarm:
      'A history that lacks a revocation or a request; timeouts that are shorter than the history says; a ' +
      'coordinator whose clock runs more than a tenth too fast; a classic member that is removed between SyncGroup ' +
      'and its first heartbeat, if a coordinator that is loading accepts that heartbeat.',
  },
  {
    id: 'removed-healthy-member',
    title: 'Member removed without cause',
    checker: 'members',
    definition:
      'The coordinator no longer knew a member, its generation or its epoch, although the member had not left, and ' +
      'neither its session nor the time for a rebalance can have run out.',
    forbiddenBy: [],
    promise: 'Groups: a member stays in its group while it sends heartbeats and takes part in rebalances in time.',
    link: LINK,
    example: [
      'a: heartbeat   ok',
      'the coordinator fails over',
      'a: heartbeat   fail, UNKNOWN_MEMBER_ID, 200 ms later',
    ],
    falseAlarm: 'An administrator who removes the member; the same as for overlapping-ownership.',
  },
])
