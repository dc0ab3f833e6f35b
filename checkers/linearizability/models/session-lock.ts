/**
 * A lock that belongs to the session of one client, as an advisory lock of PostgreSQL, an ephemeral node of ZooKeeper
 * or a lease does. Only its holder can release it, and it becomes free when the holder's process has ended.
 *
 * A server also frees such a lock when it loses the holder's connection, or when the holder is paused until its lease
 * expires. The holder learns of that later, if ever. So another client may acquire a lock that was held during a fault,
 * but then the former holder's `release` must not succeed. A fault that hits only other clients is no such reason.
 */
import { LOCK_RESULTS } from '../../result-types.ts'
import type { ShippedModel } from '../shipped-model.ts'

interface LockState {
  readonly holder: string | null
  /** A fault may have hit the holder since it acquired the lock. */
  readonly mayBeLost: boolean
  /** The clients that the active faults hit. */
  readonly affected: 'all' | readonly string[]
}

const hits = (affected: LockState['affected'], client: string): boolean =>
  affected === 'all' || affected.includes(client)

const freed = (state: LockState): LockState => ({ ...state, holder: null, mayBeLost: false })

export const sessionLock: ShippedModel<LockState> = {
  name: 'session-lock',
  describes: "a lock that ends with its holder's session: acquire, release",
  functions: ['acquire', 'release'],
  results: LOCK_RESULTS,
  init: { holder: null, mayBeLost: false, affected: [] },
  step: (state, { f, client }) =>
    f === 'acquire'
      ? [
          state.holder === null || state.mayBeLost,
          { ...state, holder: client!, mayBeLost: hits(state.affected, client!) },
        ]
      : [state.holder === client, freed(state)],
  onClientEnd: (state, client) => (state.holder === client ? freed(state) : state),
  onFaults: ({ holder, mayBeLost }, affected) => ({
    holder,
    mayBeLost: mayBeLost || (holder !== null && hits(affected, holder)),
    affected,
  }),
  describeState: ({ holder }) => (holder === null ? 'free' : `held by ${holder}`),
}
