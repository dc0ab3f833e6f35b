/**
 * Which cause explains which. One cause refines another if it says why the other's events happened, or describes the
 * same events more exactly. If a run proves both, the report names only the one that refines.
 */
import type { CauseCode } from './mistakes.ts'

/** The process had no reason to doubt its write, so no order of its work would have saved the result. */
const LOST_BY_SERVICE = [
  'marked-done-before-work',
  'commit-past-work',
  'dual-write',
  'dropped-at-sigterm',
  'marked-without-send',
] as const
/** A process that keeps failing at a record also stops its consumer or misses its heartbeats. */
const AFTER_AN_ERROR = ['handler-slower-than-session'] as const

const REFINES: Readonly<Partial<Record<CauseCode, readonly CauseCode[]>>> = {
  'write-not-awaited': ['commit-before-work'],
  // The error came before the commit or the response, so to wait for the write would not have helped.
  'swallowed-error': ['write-not-awaited', 'response-before-write'],
  'dropped-at-sigterm': ['write-not-awaited', 'response-before-write'],
  // To throw the error would leave the mark or the first write behind, or the commit of the later record.
  'marked-done-before-work': ['swallowed-error', 'dropped-at-sigterm'],
  'dual-write': ['swallowed-error'],
  // The row was stored before the response or the commit.
  'marked-without-send': ['dropped-at-sigterm'],
  // The relay had passed the row before any mark.
  'cursor-skips-row': ['marked-without-send'],
  'commit-past-work': ['swallowed-error', 'dropped-at-sigterm'],
  'call-without-timeout': ['swallowed-error'],

  'client-drops-records': LOST_BY_SERVICE,
  'old-timestamp': LOST_BY_SERVICE,
  'too-few-copies': LOST_BY_SERVICE,
  'unclean-election': ['too-few-copies'],
  // Any election loses a record that only the leader has.
  'acknowledged-unreplicated': ['unclean-election'],

  // These say why the work came a second time, or why the service's own check for that has failed.
  'never-commits': ['not-idempotent'],
  'commit-omits-partition': ['not-idempotent'],
  'new-group-id': ['never-commits'],
  'commit-off-by-one': ['not-idempotent'],
  'seeks-back': ['commit-off-by-one', 'retried-write'],
  'output-before-commit': ['not-idempotent', 'retried-write'],
  'repeated-input': ['not-idempotent', 'retried-write'],
  'retry-without-idempotence': ['retried-write'],
  'client-repeats-records': ['retry-without-idempotence'],
  'check-then-insert': [
    'new-group-id',
    'commit-omits-partition',
    'commit-off-by-one',
    'repeated-input',
    'applied-twice',
  ],
  'store-updated-twice': ['applied-twice'],
  'stale-cache': ['applied-twice'],
  'stale-write': ['applied-twice'],
  'lost-update': ['key-in-parallel', 'applied-twice'],
  'handler-slower-than-session': ['check-then-insert', 'consumer-stopped'],

  'consumer-stopped': ['never-resumed'],
  'expired-credential': ['poison-record'],
  'row-overtaken': ['key-in-parallel'],
  'poison-record': AFTER_AN_ERROR,
  'batch-fails': AFTER_AN_ERROR,
  'connection-not-restored': AFTER_AN_ERROR,
  'never-returns': ['handler-slower-than-session'],
  // The consumer's own seek brings the record back, whatever the handler then does with it.
  'position-not-advanced': ['poison-record', 'batch-fails', 'connection-not-restored'],
  // The record waits because no consumer will fetch it, whatever else has happened to one.
  'begins-at-end': ['consumer-stopped'],
}

/** Directly or through other causes. */
export function refines(code: CauseCode, other: CauseCode): boolean {
  const refined = new Set(REFINES[code])
  for (const one of refined) for (const next of REFINES[one] ?? []) refined.add(next)
  return refined.has(other)
}
