/** Which faults of an experiment count as one. */
import { expect, it } from 'vitest'
import { withoutHolds } from '../../src/nemesis/holds.ts'
import { numberChains } from '../../src/plan/scenarios/services.ts'
import { chainOf, SERVICE_TIMES } from '../../src/plan/sweep/experiment-faults.ts'
import type { ExperimentFault } from '../../src/plan/sweep/fault-catalogue.ts'
import { pointOfName } from '../../src/plan/sweep/scenario.ts'

const SETTING = { instances: [], pointNames: [], sessionMs: 1, replicaLagMs: 1, commitsByTimer: false, outageMs: 1 }
const chainAt = (fault: ExperimentFault, point: string) =>
  chainOf({ fault, point }, { ...SETTING, ...SERVICE_TIMES, point: pointOfName(point), nth: 1 }, [])

it.each([
  ['kill', 'before Produce bills', 'crash'],
  ['kill', 'after OffsetCommit', 'crash'],
  ['kill', 'before POST /send', 'crash'],
  ['pause', 'before OffsetCommit', 'pause'],
  ['deploy', 'before POST /send', 'deploy'],
  ['move-leader', 'before Produce bills', 'move-leader'],
] as const)('%s %s is one fault', (fault, point, kind) => {
  const faults = numberChains([chainAt(fault, point)], 3)
  expect(faults).toHaveLength(2)
  expect(withoutHolds(faults)).toMatchObject([{ action: { kind } }])
})

it('a delay that aims no other fault is a fault itself', () => {
  const faults = numberChains([chainAt('delay', 'after OffsetCommit'), chainAt('kill', 'after Fetch orders')], 0)
  expect(withoutHolds(faults).map(({ action }) => action.kind)).toEqual(['delay-message', 'crash'])
})
