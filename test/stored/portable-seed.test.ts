/** A portable seed holds the whole origin of its trial, and repeats that trial in a folder that has no reports. */
import { generateKeySync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { isPortableSeed, isToken } from '../../src/base/names/token-form.ts'
import { baseSeedOf } from '../../src/campaign/request/campaign-settings.ts'
import { defineWorkload, type ScriptContext } from '../../src/index.ts'
import { originIn, portableSeedOf, readPortableSeed } from '../../src/stored/seeds/portable-seed.ts'
import type { SeedOrigin } from '../../src/stored/seeds/seed-origin.ts'
import { replayToken, runTrials } from '../../src/api/vitest/index.ts'
import { emptyFolder, filesIn, removeFolders } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { releasedProject, runAll } from '../released/project.ts'
import { originOfSeed } from './origin-of-seed.ts'
import type { TrialRecord } from '../../src/campaign/trial-record.ts'

afterAll(removeFolders)

const RANDOM: SeedOrigin = { seed: 't5a4zrnlkp', workload: 'billing', options: {}, buildBits: 0x22d8, planBits: 7 }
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
  [{ ...EXPERIMENT, format: 2 as const }, 90],
  [DERIVED, 130],
])('%j is one short word', (origin, longest) => {
  const seed = portableSeedOf(origin)
  expect([isPortableSeed(seed), isToken(seed), readPortableSeed(seed)]).toEqual([true, false, origin])
  expect(seed.length).toBeLessThan(longest)
})

it('a seed of format 1 keeps its meaning', () => {
  expect(originIn('t5a4zrnlkp_s1Rl5bGx42JgThRZOvtyAbaGwfoWPsnXwcT6qA3oQfQaCEASuoJJ7xsNFkO0QSCQ')).toEqual(EXPERIMENT)
})

it.each([{}, { format: 2 as const }])('a seed with %j is refused if it is cut off or has a changed letter', format => {
  const seed = portableSeedOf({ ...EXPERIMENT, ...format })
  const changed = [...seed].map((letter, at) => [...seed].with(at, letter === '2' ? '1' : '2').join(''))
  const cut = [...seed].map((_, at) => seed.slice(0, at))
  expect([...changed, ...cut].filter(originIn)).toEqual([])
  expect(() => readPortableSeed(cut.at(-1)!)).toThrow(expect.objectContaining({ code: 'token' }))
})

it('it is refused as a base seed, unlike a text that only resembles it', () => {
  expect(() => baseSeedOf(portableSeedOf(RANDOM))).toThrow(expect.objectContaining({ code: 'usage' }))
  expect(() => baseSeedOf(portableSeedOf(RANDOM).slice(0, -3))).toThrow(expect.objectContaining({ code: 'usage' }))
  expect(baseSeedOf('nightly_s1')).toBe('nightly_s1')
})

const SMALL = { brokers: 1, simTime: '300ms', shrinkBudget: 2 }
const NO_FAULTS = { brokers: '1', simTime: '300ms', faults: 'none' }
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
    const pinned = runTrials({ workload, ...SMALL, ...options, seeds: 0, regressions: [seed!], out: emptyFolder() })
    await expect(pinned).rejects.toThrow('check-failed')
    expect(histories[0]).toBe(first)
    await expect(replayToken(seed!, { workloads: [workload], expect: 'valid', out: emptyFolder() })).rejects.toThrow(
      'needs the options',
    )
  },
)

it('unknown trials print seeds and a token that repeat them, and share one report', LONG, async () => {
  const checkers = [{ name: 'linearizable', model: 'register' }] as const
  const workload = defineWorkload({ name: 'idle', topics: [], clients: { async idle() {} }, checkers })
  const out = emptyFolder()
  const message = await messageOf(runTrials({ workload, ...SMALL, faults: [], seeds: 2, out }))
  const names = [...seedsIn(message), ...message.match(/\w+/g)!.filter(isToken)]
  expect(names, message).toHaveLength(3)
  for (const name of names) {
    const pinned = runTrials({ workload, ...SMALL, faults: [], seeds: 0, regressions: [name], out: emptyFolder() })
    await expect(pinned).rejects.toThrow('is unknown')
  }
  const reports = filesIn(out).filter(file => file.endsWith('report.json'))
  expect(reports.map(file => JSON.parse(readFileSync(`${out}/${file}`, 'utf8')))).toMatchObject([
    {
      verdict: { badge: 'UNKNOWN' },
      reproduce: {
        portableSeed: expect.stringMatching(/^\w+_s2\w+$/),
        seedWithOptions: expect.stringContaining(`${names[0]} with {`),
        token: names[2],
      },
    },
  ])
})

const writing = (client: typeof writer, partitions = 1, isValid = true) =>
  defineWorkload({
    name: 'writing',
    writes: [{ name: 'words', partitions }],
    topics: [],
    clients: { client },
    check: () => isValid,
  })

it('the seed of an experiment that ends with an error has its fault', LONG, async () => {
  const workload = writing(async context => {
    if (context.incarnation > 0) await promisify(gzip)('is compressed in a real thread')
    for (let count = 0; count < 10; count++) await writer(context)
  })
  const [seed] = seedsIn(await messageOf(runTrials({ workload, faults: ['kill'], seeds: 1, out: emptyFolder() })))
  expect((await originOfSeed(seed!, [workload], { faults: 'kill' })).options.scenario).toMatchObject([
    { fault: 'kill' },
  ])
})

it('a warning about a valid trial has a portable seed', LONG, async () => {
  const workload = writing(context => (generateKeySync('hmac', { length: 64 }), writer(context)))
  const log = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => log.mockRestore())
  await runTrials({ workload, ...SMALL, faults: [], seeds: 1, verbose: true, out: emptyFolder() })
  const origins = await Promise.all(
    seedsIn(log.mock.calls.join()).map(seed => originOfSeed(seed, [workload], NO_FAULTS)),
  )
  expect(origins).toMatchObject([{ workload: 'writing' }])
})

it('a seed warns if a changed definition gives it another plan', LONG, async () => {
  const failing = runTrials({ workload: writing(writer, 1, false), ...SMALL, faults: [], out: emptyFolder() })
  const [seed] = seedsIn(await messageOf(failing))
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  vi.stubEnv('TRIAL_REPLAY', seed)
  onTestFinished(() => void vi.unstubAllEnvs())
  for (const partitions of [1, 2]) {
    await runTrials({ workload: writing(writer, partitions), ...SMALL, faults: [], out: emptyFolder() })
    expect(warn).toHaveBeenCalledTimes(partitions - 1)
  }
})

it.each([
  ['an experiment', '--faults kill --conditions none'],
  ['a random trial', '--faults crash --fault-rate high --conditions none'],
])('%s of a service repeats its digest in another folder', LONG, async (kind, faults) => {
  const cwd = releasedProject('c31f6158')
  const copy = releasedProject('c31f6158')
  const flags = '--seed a --jobs 1 -x 1 --no-risks --shrink-budget 2 --no-report --reporter jsonl'
  const [campaign] = await runAll(cwd, `run entities ${faults} ${flags}`)
  const trials = campaign!.stdout
    .trim()
    .split('\n')
    .map(line => JSON.parse(line) as TrialRecord)
  const { digest, failure } = trials.find(one => one.failure?.isRepeated === false)!
  const [seed] = seedsIn(failure!.text)
  const printed = /^ {2}seed +(.*)$/m.exec(failure!.text)![1]
  expect(printed).toContain('--no-risks')
  expect('scenario' in failure!.origin!.options).toBe(kind === 'an experiment')
  const [replay] = await runAll(copy, `replay ${printed} --no-report --verbose`)
  expect(replay).toMatchObject({ code: 1, stdout: expect.stringContaining(digest) })
  expect(replay!.stderr).not.toContain(seed)
})
