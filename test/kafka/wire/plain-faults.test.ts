/** Faults that are asked for by their kind alone, in a healthy cluster. */
import { expect, it } from 'vitest'
import { askedFault } from '../../../src/nemesis/asked-fault.ts'
import { CLUSTER_KINDS, type FaultKind } from '../../../src/nemesis/fault.ts'
import { runServed } from '../../../src/trial/run-plan.ts'
import { served } from '../../../workloads/served.ts'
import { LONG } from '../../long.ts'
import { createTopic, produce } from './clients.ts'
import { Session, sessionPlan } from './served-session.ts'
import { SKIPPED } from '../../nemesis/skip-reasons.ts'

/** Kinds that need a field. */
const NEEDY: readonly FaultKind[] = ['alter-config', 'alter-client-quota', 'bad-requests']

/** What became of the fault: 'injected', or why it was refused. The session is not checked. */
async function injectAlone(kind: FaultKind): Promise<string | undefined> {
  let outcome: string | undefined
  const isSeen = new Error('seen')
  // With this key, the broker that the faults hit follows the partition, so it can become its leader.
  const plan = { ...sessionPlan({ server: { quorumKraftVersion: 1 } }), rootKey: 3 }
  await runServed(plan, served, trial => {
    const session = new Session(trial)
    createTopic(session, 'orders')
    produce(session.toLeader('orders'), 'orders', ['a'])
    session.inject(askedFault(kind, new Map(), trial.world.hosts))
    const { fired, skipped } = trial.nemesis!
    outcome = fired.length === 1 ? 'injected' : skipped[0]?.why
    throw isSeen
  }).catch((error: unknown) => {
    if (error !== isSeen) throw error
  })
  return outcome
}

it('fire without any field, or are refused for a reason', LONG, async () => {
  const refused: Record<string, string | undefined> = {}
  for (const kind of CLUSTER_KINDS.filter(one => !NEEDY.includes(one))) {
    const outcome = await injectAlone(kind)
    if (outcome !== 'injected') refused[kind] = outcome
  }
  const oneDisk = SKIPPED.oneLogDirectory
  expect(refused).toEqual({
    'log-dir-error': oneDisk,
    'log-dir-full': oneDisk,
    'move-replica': oneDisk,
    'replace-log-dir': oneDisk,
    'misdirected-write': SKIPPED.nothingStored,
  })
})
