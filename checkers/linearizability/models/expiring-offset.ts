/**
 * A committed offset that may expire. `lapse` stands for a fetch that found no offset. Its value lists the offsets that
 * are old enough to have expired by then. An offset that has expired does not return.
 */
import type { Json } from '../../../src/history/operation.ts'
import { sameValue } from '../model.ts'
import type { ShippedModel } from '../shipped-model.ts'
import { committedOffset } from './committed-offset.ts'

export const LAPSE = 'lapse'

export const expiringOffset: ShippedModel<Json> = {
  name: 'expiring-offset',
  describes: 'one committed offset that may expire: commit, fetch, lapse',
  functions: [...committedOffset.functions, LAPSE],
  revealingReads: [LAPSE],
  init: null,
  step: (state, call, output) =>
    call.f === LAPSE
      ? [state === null || (call.value as readonly Json[]).some(offset => sameValue(offset, state)), null]
      : committedOffset.step(state, call, output),
  changes: ({ f }) => f !== 'fetch',
}
