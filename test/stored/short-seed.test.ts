/** A short seed names a run by its place in a campaign, and gives either that run or an error. */
import { resolve } from 'node:path'
import { expect, it } from 'vitest'
import { baseSeedOf } from '../../src/campaign/request/campaign-settings.ts'
import { generateOptionsOf } from '../../src/replay/generate-settings.ts'
import { createTrialRunner } from '../../src/campaign/subjects/simulation/campaign-trial.ts'
import { originOfRun } from '../../src/campaign/subjects/simulation/run-origin.ts'
import { originOfShortSeed } from '../../src/campaign/replay/find-origin.ts'
import { isLoggedWith, optionsBesideSeed } from '../../src/cli/seed-flags.ts'
import { seedOfOrigin } from '../../src/replay/run-store/find-seed.ts'
import { defineService, defineWorkload } from '../../src/index.ts'
import { trialSeed } from '../../src/plan/seed-random.ts'
import { intactWords } from '../../src/replay/intact-words.ts'
import { optionsOfFlags } from '../../src/replay/seed-settings.ts'
import { seedWithOptions } from '../../src/replay/reproduce-lines.ts'
import { OtherOptions, UnknownWorkload } from '../../src/replay/reproduction.ts'
import { originIn, portableSeedOf, shortestSeedOf } from '../../src/stored/seeds/portable-seed.ts'
import type { SeedOrigin } from '../../src/stored/seeds/seed-origin.ts'
import { shortSeedIn, workloadBitsOf } from '../../src/stored/seeds/short-seed.ts'
import { BUILT_IN_WORKLOADS } from '../../workloads/index.ts'
import { LONG } from '../long.ts'
import { originOfSeed } from './origin-of-seed.ts'

const BUILT_IN = BUILT_IN_WORKLOADS[0]!

function originAt(baseSeed: string, index: number, flags = {}): SeedOrigin {
  const seed = trialSeed(baseSeed, index)
  const generate = generateOptionsOf(flags, BUILT_IN.name)
  const options = { generate, baseSeed, sweepsEvery: 1, shrinkBudget: 0, verifyEvery: 0 }
  const job = { index, seed, workload: BUILT_IN.name }
  return { ...originOfRun({ seed, choice: {} }, { job, options, workload: BUILT_IN }), buildBits: 0xffff }
}

it.each([baseSeedOf(undefined).padEnd(6, 'z'), BUILT_IN.name])(
  'has 24 characters at most with the base seed %#',
  base => {
    expect(portableSeedOf({ ...originAt(base, 999), planBits: 0xffff }).length).toBeLessThanOrEqual(24)
  },
)

it.each([
  ['a', 0, {}],
  [BUILT_IN.name, 70_000, {}],
  ['Night 7_s3', 5, { faults: 'crash', brokers: '1' }],
  ['0123456789abcdef0123456789abcdef01234567', 5, {}],
])('gives trial %#, with its options, where no file has it', async (baseSeed, index, flags) => {
  const origin = originAt(baseSeed, index, flags)
  expect(await originOfSeed(shortestSeedOf(origin), BUILT_IN_WORKLOADS, flags)).toEqual({ ...origin, planBits: 0 })
})

it('has its options beside it, and is refused without them or with others', async () => {
  const origin = originAt('a', 5, { faults: 'crash,kill', brokers: '1', simTime: '2s', beyondBudget: true })
  const seed = shortestSeedOf(origin)
  expect(seed.length).toBeLessThanOrEqual(24)
  expect(seedWithOptions(origin, 'package')).toBe(
    `${seed} --beyond-budget --brokers 1 --sim-time 2000ms --faults crash,kill`,
  )
  expect(seedWithOptions(origin, 'test')).toBe(
    `${seed} with { beyondBudget: true, brokers: 1, simTime: '2000ms', faults: ['crash', 'kill'] }`,
  )
  for (const flags of [{}, { brokers: '1' }])
    await expect(originOfSeed(seed, BUILT_IN_WORKLOADS, flags)).rejects.toThrow(OtherOptions)
})

it('is a longer word that needs no options, where it stands by itself', async () => {
  const { place, ...origin } = originAt('a', 5, { faults: 'crash', brokers: '1' })
  const seed = portableSeedOf({ ...origin, place: place! })
  expect(await originOfSeed(seed, BUILT_IN_WORKLOADS)).toEqual({ ...origin, planBits: 0 })
})

it.each([
  [['KAFKA-14359', 'KAFKA-17754'], 'KAFKA-14359'],
  [['KAFKA-14359', 'KAFKA-17754'], 'KAFKA-17754'],
])('takes the fixes %j for a replay, if its campaign had %s', async (fix, ofCampaign) => {
  const origin = originAt('a', 5, { fix: [ofCampaign] })
  const word = shortestSeedOf(origin)
  const found = await originOfShortSeed(word, shortSeedIn(word)!, BUILT_IN_WORKLOADS, optionsBesideSeed({ fix }))
  expect(found.options.fixes).toEqual([ofCampaign])
})

it('keeps its logged origin with the flags of its campaign, and with no others', async () => {
  const flags = { faults: 'crash', brokers: '1' }
  const logged = { source: seedOfOrigin(originAt('a', 5, flags)), workloads: BUILT_IN_WORKLOADS }
  expect(await isLoggedWith(flags, logged)).toBe(true)
  expect(await isLoggedWith({ ...flags, brokers: '2' }, logged)).toBe(false)
})

it("finds a user's workload whose name has the hash of a built-in one, which refuses a scenario", LONG, async () => {
  const workload = defineWorkload({
    name: 'lag-pause',
    writes: [{ name: 'words', partitions: 1 }],
    topics: [],
    clients: { writer: async context => void (await context.producer().send({ topic: 'words', value: 'a' })) },
  })
  expect(workloadBitsOf(workload.name)).toBe(workloadBitsOf('outbox'))
  const flags = { scenario: 'kill after Produce words', brokers: '1' }
  const { generate } = optionsOfFlags(flags, workload)
  const options = { generate, baseSeed: 'a', sweepsEvery: 1, shrinkBudget: 0, verifyEvery: 0 }
  const origins: SeedOrigin[] = []
  const runTrial = await createTrialRunner(options, [workload], {
    onRun: origin => void origins.push(origin),
    onFailure: async () => false,
    onExecution() {},
  })
  await runTrial({ index: 0, seed: trialSeed('a', 0), workload: workload.name })
  const found = await originOfSeed(shortestSeedOf(origins[0]!), [...BUILT_IN_WORKLOADS, workload], flags)
  expect(found).toEqual({ ...origins[0], planBits: 0 })
})

it('keeps its meaning', () => {
  expect(shortSeedIn('1_s35ZEy4nsGLYK8Zd')).toEqual({
    place: { baseSeed: '1', index: 1, runBits: 556_943, workloads: 1 },
    isSeededByName: false,
    workloadBits: 402,
    settingsBits: 0,
    planBits: 45_679,
    buildBits: 63_143,
  })
})

it('is refused if it is cut off or has a changed letter, and found if it is broken into lines', () => {
  const seed = portableSeedOf(originAt('night7', 12))
  const changed = [...seed].map((letter, at) => [...seed].with(at, letter === '2' ? '1' : '2').join(''))
  const cut = [...seed].map((_, at) => seed.slice(0, at))
  expect([...changed, ...cut].filter(shortSeedIn)).toEqual([])
  expect(intactWords(`seed ${seed.slice(0, 14)}\n  ${seed.slice(14)} of a`)).toEqual([seed])
})

it('is refused as a base seed, also with the text around it', () => {
  const seed = portableSeedOf(originAt('night7', 12))
  for (const pasted of [seed, `${seed}:`, `\`${seed}\``, `seed ${seed} `])
    expect(() => baseSeedOf(pasted)).toThrow(`${seed} is the seed of one trial`)
  for (const own of ['nightly_s1', 'nightly_s1:', 'run 7.']) expect(baseSeedOf(own)).toBe(own)
})

it('is not printed for an origin that has other options than the run at its place', () => {
  const origin = originAt('a', 3)
  expect(originIn(portableSeedOf({ ...origin, options: { brokers: 2 } }))).toMatchObject({ options: { brokers: 2 } })
})

const mailer = (name = 'mailer') =>
  defineService({
    name,
    entry: resolve('test/service/programs/mailer.cjs'),
    env: { MAIL_URL: 'http://mail.example.com' },
    feeds: [{ name: 'orders', value: id => ({ id, account: id }) }],
    instances: 1,
    records: [4, 4],
    sinks: { 'host mail.example.com': {} },
  })

it('gives an experiment and a probe, and no other trial once the campaign has changed', LONG, async () => {
  const workload = mailer()
  const origins: SeedOrigin[] = []
  const options = { generate: generateOptionsOf({}, 'mailer', true), baseSeed: 'a', sweepsEvery: 1 }
  const runTrial = await createTrialRunner({ ...options, shrinkBudget: 0, verifyEvery: 0 }, [workload], {
    onRun: origin => void origins.push(origin),
    onFailure: async () => false,
    onExecution() {},
  })
  const runAt = (index: number) => runTrial({ index, seed: trialSeed('a', index), workload: 'mailer' })
  const { requiredLength } = await runAt(1)
  // The search for risks follows the required trials, and each of its trials has several runs.
  await runAt(requiredLength!)
  expect(origins.length).toBeGreaterThan(2)
  for (const origin of [origins[0]!, origins.at(-1)!]) {
    expect(portableSeedOf(origin).length).toBeLessThanOrEqual(24)
    expect(await originOfSeed(portableSeedOf(origin), [workload])).toEqual({ ...origin, planBits: 0 })
  }
  const [first] = origins
  const moved = portableSeedOf({ ...first!, place: { ...first!.place!, index: 2 } })
  await expect(originOfSeed(moved, [workload])).rejects.toThrow('no longer gives its trial')
  await expect(originOfSeed(portableSeedOf(first!), [mailer('other')])).rejects.toThrow(UnknownWorkload)
})
