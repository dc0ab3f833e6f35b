/** A portable seed holds the whole origin of its trial, and repeats that trial in a folder that has no reports. */
import { readFileSync } from 'node:fs'
import { afterAll, expect, it } from 'vitest'
import { isPortableSeed, isToken } from '../../src/base/token-form.ts'
import { baseSeedOf } from '../../src/campaign/request/campaign-settings.ts'
import { defineWorkload, type ScriptContext } from '../../src/index.ts'
import { originIn, portableSeedOf, readPortableSeed } from '../../src/replay/portable-seed.ts'
import type { SeedOrigin } from '../../src/replay/seed-origin.ts'
import { replayToken, runTrials } from '../../src/vitest/index.ts'
import { emptyFolder, filesIn, removeFolders } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'

afterAll(removeFolders)

const RANDOM: SeedOrigin = { seed: 't5a4zrnlkp', workload: 'billing', options: {}, buildBits: 0x22d8 }
const EXPERIMENT: SeedOrigin = {
  ...RANDOM,
  isService: true,
  options: { scenario: [{ fault: 'kill', point: 'before postgres INSERT bills' }], inputSeed: '23ve3jni9m' },
}
const DERIVED: SeedOrigin = {
  ...RANDOM,
  seed: 'Any text_s1',
  checkers: ['black-box'],
  descent: { seed: 'parent', variations: [{ kind: 'reschedule', dice: 5 }] },
  isFollowed: true,
}

it.each([
  [RANDOM, 45],
  [EXPERIMENT, 90],
  [DERIVED, 130],
])('%j is one short word', (origin, longest) => {
  const seed = portableSeedOf(origin)
  expect([isPortableSeed(seed), isToken(seed), readPortableSeed(seed)]).toEqual([true, false, origin])
  expect(seed.length).toBeLessThan(longest)
})

it('a seed of format 1 keeps its meaning', () => {
  expect(originIn('t5a4zrnlkp_s11cwxLLSHG99iQREiCrddNyuyBouz6o5cbqEvl4yASEL7kZ2WDcfNi73wjjoy')).toEqual(EXPERIMENT)
})

it('a seed that is cut off or has a changed letter is refused', () => {
  const seed = portableSeedOf(EXPERIMENT)
  const changed = [...seed].map((letter, at) => [...seed].with(at, letter === '2' ? '3' : '2').join(''))
  const cut = [...seed].map((_, at) => seed.slice(0, at))
  expect([...changed, ...cut].filter(originIn)).toEqual([])
  expect(() => readPortableSeed(cut.at(-1)!)).toThrow(expect.objectContaining({ code: 'token' }))
})

it('it is refused as a base seed, unlike a text that only resembles it', () => {
  expect(() => baseSeedOf(portableSeedOf(RANDOM))).toThrow(expect.objectContaining({ code: 'usage' }))
  expect(baseSeedOf('nightly_s1')).toBe('nightly_s1')
})

const SMALL = { brokers: 1, chaosMs: 300, shrinkBudget: 2 }
const messageOf = (failing: Promise<unknown>): Promise<string> =>
  failing.then(
    () => 'no error',
    ({ message }: Error) => message,
  )
const seedsIn = (text: string): string[] => [...new Set(text.match(/\w+/g)?.filter(isPortableSeed))]

async function writer(context: ScriptContext): Promise<void> {
  await context.producer().send({ topic: 'words', value: String(Math.random()) })
}

it.each([{ faults: ['clock'] }, { scenario: 'kill after Produce words' }] as const)(
  'the failure of a test with %j repeats as it was before shrinking',
  LONG,
  async options => {
    const histories: string[] = []
    const workload = defineWorkload({
      name: 'doomed',
      writes: [{ name: 'words', partitions: 1 }],
      topics: [],
      clients: { writer },
      check: ({ history }) => histories.push(JSON.stringify(history)) < 0,
    })
    const [seed] = seedsIn(await messageOf(runTrials({ workload, ...SMALL, ...options, out: emptyFolder() })))
    const [first] = histories.splice(0)
    await replayToken(seed!, { workloads: [workload], expect: 'check-failed', out: emptyFolder() })
    expect(histories[0]).toBe(first)
    const pinned = runTrials({ workload, seeds: 0, regressions: [seed!], out: emptyFolder() })
    await expect(pinned).rejects.toThrow('check-failed')
  },
)

it('unknown trials print seeds and a token that repeat them, and share one report', LONG, async () => {
  const checkers = [{ name: 'linearizable', model: 'register' }] as const
  const workload = defineWorkload({ name: 'idle', topics: [], clients: { async idle() {} }, checkers })
  const out = emptyFolder()
  const message = await messageOf(runTrials({ workload, ...SMALL, faults: [], seeds: 2, out }))
  const names = [...seedsIn(message), ...message.match(/\w+/g)!.filter(isToken)]
  expect(names, message).toHaveLength(3)
  for (const name of names)
    await expect(replayToken(name, { workloads: [workload], expect: 'valid', out: emptyFolder() })).rejects.toThrow(
      'is unknown',
    )
  const reports = filesIn(out).filter(file => file.endsWith('report.json'))
  expect(reports.map(file => JSON.parse(readFileSync(`${out}/${file}`, 'utf8')))).toMatchObject([
    { verdict: { badge: 'UNKNOWN' }, reproduce: { portableSeed: names[0], token: names[2] } },
  ])
})
