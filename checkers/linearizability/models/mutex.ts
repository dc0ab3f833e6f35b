/**
 * A lock: `acquire` only when it is free, `release` only when it is held. As in Knossos, any process may release it.
 */
import type { ShippedModel } from '../shipped-model.ts'
import { LOCK_RESULTS } from '../../result-types.ts'

const FUNCTIONS = ['acquire', 'release']

export const mutex: ShippedModel<boolean> = {
  name: 'mutex',
  describes: 'a lock: acquire, release',
  functions: FUNCTIONS,
  results: LOCK_RESULTS,
  init: false,
  step: (held, { f }) => (f === 'acquire' ? [!held, true] : [held, false]),
  changes: () => true,
  leaves: ({ f }) => f === 'acquire',
  describeState: held => (held ? 'held' : 'free'),
  withoutArgument: FUNCTIONS,
}
