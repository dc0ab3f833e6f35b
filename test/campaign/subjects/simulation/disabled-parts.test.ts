/** Tests which parts of a service's campaign are reported as switched off by its flags. */
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { generateOptionsOf } from '../../../../src/replay/generate-settings.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { disabledParts } from '../../../../src/campaign/subjects/simulation/disabled-parts.ts'

const FIELDS = {
  name: 'counter',
  entry: fileURLToPath(new URL('../../../service/programs/counts-offsets.cjs', import.meta.url)),
  feeds: [{ name: 'orders', vary: true, value: (id: number) => JSON.stringify({ id, amount: 5 }) }],
}
const STATED = { conditions: { backlog: 50 } }
const SWEEP = 'faults at each request'
const MIXED = 'faults with varied input'
const PATHS = 'faults in error handling'
const BOUNDS = 'required conditions'
const RANDOM = 'random conditions and input'
const PROBES = 'the search for risks'

it.each([
  [{}, STATED, []],
  [{ faults: 'kill' }, STATED, [RANDOM, PROBES]],
  [{ faults: 'kill' }, {}, [BOUNDS, RANDOM, PROBES]],
  [{ faults: 'cut' }, {}, [PATHS, BOUNDS, RANDOM, PROBES]],
  [{ faultRate: 'high' }, STATED, [SWEEP, MIXED, PATHS, PROBES]],
  [{ conditions: 'none' }, STATED, [MIXED, PATHS, BOUNDS, RANDOM, PROBES]],
  [{ scenario: 'kill before OffsetCommit' }, STATED, [SWEEP, PATHS, BOUNDS, RANDOM, PROBES]],
  [{ beyondBudget: true }, STATED, [SWEEP, MIXED, PATHS, BOUNDS, RANDOM, PROBES]],
])('the flags %j for a service with %j switch off %j', (flags, fields, parts) => {
  const options = { generate: generateOptionsOf(flags, 'counter', true), sweepsEvery: 1 }
  expect(disabledParts(options, defineService({ ...FIELDS, ...fields }))).toEqual(parts)
})
