/**
 * Says which fixes make code repeat what may have taken effect, and adds to them what the host of a call must
 * guarantee. A trial finds a harmful repeat in a database or a topic, but cannot see what a real host does with one.
 */
import { parseSink } from '../../src/base/names/sink-name.ts'
import { type Cause, type CauseCode, type Mistake, MISTAKES } from './mistakes.ts'

export const REPEATED_CALLS =
  'Repeat a call that its host may have accepted only if that host guarantees to apply it once, as by an ' +
  'idempotency key. Otherwise set the work aside for review.'

/**
 * What any fix of each cause may repeat, including the fixes that detectors word for one run. `work`: all work for an
 * input, with any calls in it. `write`: only the write to the sink in `evidence.place`.
 */
const REPEATS: Readonly<Record<CauseCode, 'work' | 'write' | 'nothing'>> = {
  'commit-before-work': 'work',
  'write-not-awaited': 'work',
  'commit-past-work': 'work',
  'begins-at-end': 'work',
  'dropped-at-sigterm': 'work',
  'response-before-write': 'work',
  'dual-write': 'work',
  'cursor-skips-row': 'work',
  'marked-without-send': 'work',
  'swallowed-error': 'work',
  'marked-done-before-work': 'work',
  'new-group-id': 'work',
  'batch-fails': 'work',
  'connection-not-restored': 'work',
  'never-returns': 'work',
  'call-without-timeout': 'work',
  'position-not-advanced': 'work',
  'consumer-stopped': 'work',
  'not-idempotent': 'write',
  'retried-write': 'write',
  'repeated-input': 'write',
  'output-before-commit': 'write',
  'overtaking-step': 'nothing',
  'old-timestamp': 'nothing',
  'stale-view': 'nothing',
  'commit-off-by-one': 'nothing',
  'never-commits': 'nothing',
  'commit-omits-partition': 'nothing',
  'commits-stopped': 'nothing',
  'output-without-key': 'nothing',
  'handler-slower-than-session': 'nothing',
  'applied-twice': 'nothing',
  'store-updated-twice': 'nothing',
  'lost-update': 'nothing',
  'stale-cache': 'nothing',
  'stale-write': 'nothing',
  overwritten: 'nothing',
  'seeks-back': 'nothing',
  'never-resumed': 'nothing',
  'check-then-insert': 'nothing',
  'check-then-act': 'nothing',
  'unchecked-write': 'nothing',
  'failed-but-applied': 'nothing',
  'key-in-parallel': 'nothing',
  'poison-record': 'nothing',
  'expired-credential': 'nothing',
  'row-overtaken': 'nothing',
  'waits-for-next-record': 'nothing',
  'topic-after-subscription': 'nothing',
  'topic-not-subscribed': 'nothing',
  'subscriptions-differ': 'nothing',
  'new-transactional-id': 'nothing',
  'shared-instance-id': 'nothing',
  'acknowledged-unreplicated': 'nothing',
  'retention-by-wrong-clock': 'nothing',
  'read-from-local-view': 'nothing',
  'unclean-election': 'nothing',
  'too-few-copies': 'nothing',
  'replicas-fail-together': 'nothing',
  'last-replica-emptied': 'nothing',
  'metadata-lost': 'nothing',
  'no-replica-left': 'nothing',
  'below-min-isr': 'nothing',
  'quorum-lost': 'nothing',
  'no-in-sync-replica': 'nothing',
  'retry-without-idempotence': 'nothing',
  'at-least-once': 'nothing',
  'read-uncommitted': 'nothing',
  'no-group-metadata': 'nothing',
  'known-issue': 'nothing',
  'enabled-defect': 'nothing',
  'client-goes-back': 'nothing',
  'client-skips': 'nothing',
  'client-reuses-sequence': 'nothing',
  'client-drops-records': 'nothing',
  'client-repeats-records': 'nothing',
  'client-library': 'nothing',
}

/** @param sink the sink of the write that the cause is about, if it is known */
export function mayRepeatCall(code: CauseCode, sink?: unknown): boolean {
  if (REPEATS[code] !== 'write') return REPEATS[code] === 'work'
  return typeof sink !== 'string' || parseSink(sink).kind === 'call'
}

/** Every cause passes through here once, after the detectors have worded its fix. */
export const withSafeFix = (cause: Cause): Cause =>
  cause.fix !== undefined && mayRepeatCall(cause.code, cause.evidence['place'])
    ? { ...cause, fix: `${cause.fix} ${REPEATED_CALLS}` }
    : cause

/** The fix of the catalogue, for advice without a run. */
export function usualFix(code: CauseCode): string | undefined {
  const { fix }: Mistake = MISTAKES[code]
  return fix !== undefined && mayRepeatCall(code) ? `${fix} ${REPEATED_CALLS}` : fix
}
