/** Tests that a search for a defect counts only findings caused by the defect. */
import { expect, it } from 'vitest'
import type { Plan } from '../../../../src/plan/plan.ts'
import { detect, isFaultOfDefects } from '../../../../src/campaign/subjects/simulation/detect.ts'
import { readPlanFile } from '../../../../src/stored/plans/plan-file.ts'
import { LONG } from '../../../long.ts'

const CLIENTS = { checkers: ['black-box'], jobs: 1, timeMs: 0 } as const

it('finds a shallow defect soon, and the same trial again', LONG, async () => {
  const search = (): ReturnType<typeof detect> => detect('KAFKA-5494', { ...CLIENTS, baseSeed: 'detect-1', trials: 20 })
  const first = await search()
  const second = await search()
  expect(first).toMatchObject({ trials: 2, tried: 2, anomaly: 'duplicate', unrelated: [] })
  expect(second.trials).toBe(first.trials)
})

it('counts the follow-ups by which monitors lead to a failure for clients', LONG, async () => {
  const options = { ...CLIENTS, baseSeed: 'detect-1', trials: 60 }
  let drawn = 0
  const found = await detect('KIP-841', { ...options, onTrial: () => drawn++ })
  expect(found.failure).toMatchObject({ finding: { checker: 'liveness' }, followed: { checker: 'fencing' } })
  expect(found.trials).toBeGreaterThan(drawn)
  const unguided = await detect('KIP-841', { ...options, trials: drawn, without: 'follow-ups' })
  expect(unguided).toMatchObject({ trials: undefined, tried: drawn })
})

it('does not blame a defect for what happens without it as well', LONG, async () => {
  const { plan } = readPlanFile('test/corpus/kip-101-truncation-to-high-watermark.trial.json')
  expect(await isFaultOfDefects(plan, CLIENTS.checkers)).toBe(true)
  // A consumer without CRC checks reads damaged records in any case, with or without the defect.
  const quiet = readPlanFile('test/corpus/corruption-outside-crc.trial.json').plan
  const careless: Plan = {
    ...quiet,
    beyondBudget: false,
    clients: quiet.clients.map(client =>
      client.kind === 'consumer' ? { ...client, config: { ...client.config, checkCrcs: false } } : client,
    ),
    faults: [
      {
        id: 0,
        when: { at: 1_500_000 },
        action: {
          kind: 'bit-flip',
          target: { role: 'leader', topic: quiet.topics[0]!.name, partition: 0, pick: 0 },
          covered: true,
          pick: 4,
          durationUs: 4_000_000,
        },
      },
    ],
  }
  expect(await isFaultOfDefects({ ...careless, defects: ['KIP-101'] }, CLIENTS.checkers)).toBe(false)
})
