/** Where each cause has its entry in the manual. */
import { type CauseCode, MISTAKES } from './mistakes.ts'

const PAGE = 'docs/guides/common-mistakes.md'

/** Every other cause has a heading of its own, which is its code. */
const SHARED_ENTRIES: Readonly<Partial<Record<CauseCode, string>>> = {
  'at-least-once': 'not-idempotent',
  'call-without-timeout': 'never-returns',
  'no-replica-left': 'replicas-and-voters',
  'below-min-isr': 'replicas-and-voters',
  'no-in-sync-replica': 'replicas-and-voters',
  'quorum-lost': 'replicas-and-voters',
  'metadata-lost': 'replicas-and-voters',
  'last-replica-emptied': 'replicas-and-voters',
  'replicas-fail-together': 'replicas-and-voters',
  'client-goes-back': 'bugs-of-a-client-library',
  'client-skips': 'bugs-of-a-client-library',
  'client-reuses-sequence': 'bugs-of-a-client-library',
  'client-drops-records': 'bugs-of-a-client-library',
  'client-repeats-records': 'bugs-of-a-client-library',
  'client-library': 'bugs-of-a-client-library',
  'known-issue': 'causes-outside-your-code',
  'enabled-defect': 'causes-outside-your-code',
}

/** The path from the root of the package, with an anchor. */
export const entryOf = (code: CauseCode): string =>
  code in MISTAKES ? `${PAGE}#${SHARED_ENTRIES[code] ?? code}` : PAGE
