/** Tests that witnesses become plans that fail under the conditions of real servers, and only for their own reason. */
import { expect, it } from 'vitest'
import { VISIBLE_KINDS } from '../../../src/backend/kafka/observe/server-observer.ts'
import { fitToKafka } from '../../../src/backend/kafka/fit-plan.ts'
import { harden } from '../../../src/trial/confirm/harden.ts'
import { REHEARSALS, rehearse } from '../../../src/trial/confirm/rehearse.ts'
import { findIn } from '../../../src/trial/confirm/same-finding.ts'
import { withVisibleTriggers } from '../../../src/trial/confirm/visible-triggers.ts'
import { eventsOf } from '../../../src/nemesis/fault.ts'
import { resolveToken } from '../../../src/trial/input/resolve-token.ts'
import { withoutFaults } from '../../../src/trial/same-failure.ts'
import { findWorkload, WORKLOADS } from '../../../workloads/index.ts'
import { LONG } from '../../long.ts'

/** A worker of a share group is killed when the broker has acquired records for it, which only the broker sees. */
const SHARE_WITNESS =
  't51hhWGCG6aYBSfNuUGrp2BYCC3YnbQRz2i30lTxvP4g5yF7ojkrjcXUdG196HA9gz2z3r5ZeWSwAN2Y5lz2Mg38kuPfOAQug8BTELUwSRfkvJ' +
  'rDa8AfTIx9I3ZuhAPgn0q7MqXbU89Lo5Ayn6jKCB1tv0hrTXpwH5nUTIPdp7hNRrakc3CJ7saxAoit4RZDHykmEugyrxEoUolsfZaayYCa6PrJ' +
  '3j0uMANHEnu8PnfEaYaWKxv0QMjnb0IghNKOtNEwlP654f0SDWp4JVagStG4F7Z4mR4mr3TbRRj6lVGVtBKNRprxFGFDUb332W2HE8T5Poq0AP' +
  'vst1h0tVrwqSIy4hQ5QPtBrPJWSJQYvnBTcAYxq3rWPrAYaAFqi6u77wO5wqZ1GTuFiRbnATWg6hjEcL1LJPhUwx4m8KMRJJQZBy6aakZk1cQ6' +
  'cliJBUyJROAQc44uBuTRoW5wwpeTWgGjXijJTJ4KeElBC7rj0dRNk3zD8aK13Qhv'
const wanted = { anomaly: 'repeated-delivery', guarantee: null, key: 'jobs-0', status: 'allowed' } as const
const { plan } = await resolveToken(SHARE_WITNESS, WORKLOADS)
const workload = findWorkload(plan.workload)!

it('a fault that waits for an event inside a server gets a trigger for the same moment', LONG, async () => {
  const fitted = fitToKafka(plan)
  const seeing = await rehearse(fitted, workload, 0, true)
  const struck = seeing.result.faultPhase!.struck
  expect(struck).toHaveLength(1)
  expect((await rehearse(fitted, workload)).result.faults).toEqual([])
  for (const prefersEvents of [false, true]) {
    const visible = withVisibleTriggers(fitted, seeing, prefersEvents)
    expect('on' in visible.faults[0]!.when).toBe(prefersEvents)
    expect((await rehearse(visible, workload)).result.faultPhase!.struck).toEqual(struck)
  }
})

it('a hardened plan fails in every rehearsal, and in none without its fault', LONG, async () => {
  const hardened = await harden(plan, workload, wanted, async () => {})
  expect(hardened).toMatchObject({ failures: REHEARSALS, needsFaults: true, faults: [0] })
  const waits = hardened.plan.faults.flatMap(eventsOf).map(({ kind }) => kind)
  expect(waits.filter(kind => !VISIBLE_KINDS.has(kind as never) && !kind.startsWith('client-'))).toEqual([])
  for (const nth of [2, 9]) {
    expect(findIn((await rehearse(hardened.plan, workload, nth)).result, wanted)).toBeDefined()
    expect(findIn((await rehearse(withoutFaults(hardened.plan), workload, nth)).result, wanted)).toBeUndefined()
  }
})
