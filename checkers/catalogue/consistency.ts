/** The anomalies of an API that promises less than linearizability. */
import type { Anomaly } from './anomaly.ts'

const SESSION_ALARM = 'A service that keeps the promise only for a caller that stays with one instance or sends a token'

export const CONSISTENCY_ANOMALIES = [
  {
    id: 'own-write-not-read',
    title: 'Caller did not read its own write',
    checker: 'defineService',
    definition:
      'With `api` and `read-your-writes`: a read reflects neither a write that was acknowledged to the same caller ' +
      'before, nor a later write to that register.',
    forbiddenBy: [],
    promise: 'A caller reads its own writes.',
    link: 'https://jepsen.io/consistency/models/read-your-writes',
    example: ['caller 1: write 1   ok', 'caller 1: read      ok, null'],
    falseAlarm: `${SESSION_ALARM}: set \`sticky\`, or keep the token in \`session\`.`,
  },
  {
    id: 'nonmonotonic-read',
    title: 'Caller read an older state than before',
    checker: 'defineService',
    definition:
      'With `api` and `monotonic-reads`: a read lacks a write that an earlier read of the same caller reflected, or ' +
      'callers saw the writes to a register in opposite orders.',
    forbiddenBy: [],
    promise: 'The reads of a caller never go back in time.',
    link: 'https://jepsen.io/consistency/models/monotonic-reads',
    example: ['caller 1: write 1   ok', 'caller 2: read      ok, 1', 'caller 2: read      ok, null'],
    falseAlarm: `${SESSION_ALARM}: set \`sticky\`, or keep the token in \`session\`.`,
  },
  {
    id: 'not-converged',
    title: 'Instances did not converge',
    checker: 'defineService',
    definition:
      'With `api` and `convergent`: when `convergesWithinMs` has passed since the last write and the last fault, two ' +
      'instances return different states, or one of them lacks an acknowledged write.',
    forbiddenBy: [],
    promise: 'All instances eventually return the same state, with every acknowledged write.',
    link: 'https://en.wikipedia.org/wiki/Eventual_consistency',
    example: [
      'caller 1: write 1            ok',
      'final read at instance 1   ok, 1',
      'final read at instance 2   ok, null',
    ],
    falseAlarm: 'A service that refreshes its view less often than that: raise `convergesWithinMs`.',
  },
  {
    id: 'unwritten-value',
    title: 'Read returned a value that was not written',
    checker: 'defineService',
    definition:
      'With `api` and a promise other than `linearizable`: a read returned a value whose write had failed or not yet ' +
      'begun, a value that nobody wrote to its key, or an element of a set twice.',
    forbiddenBy: [],
    promise: 'Reads return only what was written.',
    link: 'https://jepsen.io/consistency/phenomena/g1a',
    example: ['caller 1: write 1   fail, status 409', 'caller 2: read      ok, 1'],
    falseAlarm: 'A 4xx after which the write may still take effect: let `outcome` call that status unknown.',
  },
] as const satisfies readonly Anomaly[]
