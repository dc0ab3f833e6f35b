/**
 * What `trial serve` runs: a cluster with clients outside the simulation. It draws nothing, so `trial run` does
 * not offer it; `trial replay` finds it by its name in a recorded session.
 */
import { InvariantError } from '../src/base/assert.ts'
import { recordName } from '../src/history/record-name.ts'
import { drainTopics } from './clients/drain.ts'
import { endTransactions, openTransactions } from './clients/end-transactions.ts'
import type { BuiltInWorkload } from './kinds.ts'

export const served: BuiltInWorkload = {
  kind: 'built-in',
  name: 'served',
  describes: 'a cluster for clients outside the simulation',
  draw() {
    throw new InvariantError('no plan is generated for a served cluster')
  },
  *client() {
    // Its clients are outside.
  },
  *drain(context) {
    yield* endTransactions(context, yield* openTransactions(context))
    return yield* drainTopics(context, recordName, 'read_committed')
  },
  checkers: ['kafka-log', 'groups', 'transactional-ids'],
}
