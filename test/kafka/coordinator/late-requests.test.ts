/** Tests that a late request is recognised at a broker that has not seen the later request itself. */
import { describe, expect, test } from 'vitest'
import type { KnownIssueId } from '../../../src/catalogue/known-issues/known-issues.ts'
import { checkLateCommit, checkLateInit, checkLateJoin } from '../../../src/kafka/coordinator/late-requests.ts'
import type { Env } from '../../../src/simulator/api/env.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ApiError } from '../../../src/kafka/protocol/api-error.ts'
import { Recorder, world } from '../../simulator/kernel/world.ts'

type Check = (env: Env, id: string, sendOrder: number) => void

const CHECKS: readonly (readonly [KnownIssueId, Observation['kind'], Check])[] = [
  ['late-commit-wins', 'late-commit-taken', (env, id, order) => checkLateCommit(env, id, 'member', order)],
  ['late-join-fences', 'late-join-taken', (env, id, order) => checkLateJoin(env, id, 'instance', order)],
  ['late-init-fences', 'late-init-taken', (env, id, sendOrder) => checkLateInit(env, id, { peer: 'a', sendOrder })],
]

/** Two running brokers of one simulation. */
function brokers(fixes: readonly KnownIssueId[]): { first: Env; second: Env; recorder: Recorder } {
  const recorder = new Recorder()
  const simulation = world(['first', 'second'], { fixes: new Set(fixes), observers: [recorder] })
  const envs: Env[] = []
  for (const machine of simulation.machines.values()) machine.start(env => void envs.push(env))
  simulation.run(1)
  return { first: envs[0]!, second: envs[1]!, recorder }
}

describe.each(CHECKS)('%s', (issue, kind, check) => {
  test('is observed at the broker that accepts the late request', () => {
    const { first, second, recorder } = brokers([])
    check(first, 'id', 20)
    check(second, 'another id', 5)
    check(second, 'id', 10)
    check(first, 'id', 21)
    expect(recorder.kinds(kind).map(({ node }) => node)).toEqual(['second'])
  })

  test('is rejected with the fix, but not in another simulation', () => {
    const { first, second } = brokers([issue])
    check(first, 'id', 20)
    expect(() => check(second, 'id', 10)).toThrow(ApiError)
    expect(() => check(brokers([issue]).second, 'id', 10)).not.toThrow()
  })
})
