/** The seeds and commands that campaigns print reproduce their trials, the commands also in a copy of the project. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import { afterAll, describe, expect, it } from 'vitest'
import { seedArguments } from '../../../src/replay/seed-arguments.ts'
import { originOf, planOfOrigin } from '../../../src/replay/plan-of-origin.ts'
import { planOfJob } from '../../../src/campaign/subjects/simulation/jobs.ts'
import type { TrialRecord } from '../../../src/campaign/trial-record.ts'
import { REPORTER_NAMES } from '../../../src/cli/reporters/index.ts'
import { originOfFlags, withSeedFlags } from '../../../src/cli/seed-flags.ts'
import { DEFECTS } from '../../../src/catalogue/defects.ts'
import { KNOWN_ISSUES } from '../../../src/catalogue/known-issues/known-issues.ts'
import { CLUSTER_FAMILIES } from '../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../src/plan/generate-options.ts'
import { serviceIn } from '../../../src/service/hosting/workload/define-service.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { LONG } from '../../long.ts'
import { emptyFolder, ENTRY, filesIn, type Outcome, paste, removeFolders, trials } from '../run-cli.ts'

afterAll(removeFolders)

describe.each([
  findWorkload('produce-consume')!,
  serviceIn(join(process.cwd(), 'examples/billing'), {
    name: 'billing',
    entry: './src/main.ts',
    feeds: [{ name: 'orders' }],
  }),
])('the arguments of a seed of $name give the same plan', workload => {
  it.each<Partial<GenerateOptions>>([
    {},
    { families: [], chaosMs: 50, wire: 'bytes', brokers: 4 },
    { families: CLUSTER_FAMILIES, operations: 7, faultRate: 'high' },
    { families: CLUSTER_FAMILIES.slice(0, 3).toReversed(), chaosMs: 1_234, profile: 'acks-1' },
    { exotic: true, beyondBudget: true, metadata: 'zookeeper' },
    { defects: [DEFECTS[1]!.id, DEFECTS[0]!.id], fixes: [KNOWN_ISSUES[0]!.id] } as Partial<GenerateOptions>,
  ])('with %j', async options => {
    const generate = { ...DEFAULT_GENERATE_OPTIONS, ...options, workload: workload.name }
    const descent = { seed: 'parent', variations: [{ kind: 'reschedule', dice: 5 }] } as const
    const job = { index: 0, seed: 'child', workload: workload.name, descent }
    const origin = originOf(job, { generate, checkers: ['black-box'] }, workload)
    const [seed, ...words] = seedArguments(origin)
    const read = originOfFlags(seed!, withSeedFlags(new Command()).parse(words, { from: 'user' }).opts(), [workload])
    expect(read).toEqual(origin)
    expect(await planOfOrigin(read, workload)).toEqual(planOfJob(job, generate, workload))
  })
})

const CONFIG = `
import { defineWorkload } from ${JSON.stringify(ENTRY)}
const workload = (name, check) =>
  defineWorkload({ name, check, checkers: [], topics: [{ name: 'words', partitions: 1 }], clients: { async idle() {} } })
export default { workloads: [
  workload('doomed', function* () { yield { anomaly: 'doom', title: 'it had to be' } }),
  workload('idle', function* () {}),
] }`

function project(): string {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'own.config.mjs'), CONFIG)
  return cwd
}

const SMALL = '--config own.config.mjs --seed s --jobs 1 --brokers 1 --sim-time 200ms --faults none'
const line = (cwd: string, text: string) => ({ cwd, args: text.split(' ') })
const replays = (cwd: string, all: readonly string[]) =>
  all.map(words => line(cwd, `replay ${words} --no-report --verbose`))
const recordsIn = (cwd: string, file: string): TrialRecord[] =>
  readFileSync(join(cwd, file), 'utf8')
    .trim()
    .split('\n')
    .map(text => JSON.parse(text) as TrialRecord)
const commandsIn = (text: string): string[] => [
  ...new Set(
    [...text.matchAll(/\.(?:js|mjs) replay ([\w ,./-]+\w)/g)].map(([, words]) => words!.replace(/ --what-if \d+/, '')),
  ),
]
function ending({ code, stdout, stderr }: Outcome) {
  const [, seed, digest] = /seed (\w+): \w+; event checksum (\w+)/.exec(stdout) ?? [undefined, stderr]
  return { code, seed, digest }
}
const endingOf = ({ seed, digest, verdict, failure }: TrialRecord) => ({
  code: { valid: 0, invalid: 1, unknown: 2 }[verdict],
  seed,
  digest: failure?.digest ?? digest,
})

describe('printed seeds and commands', LONG, () => {
  it('of all reporters and reports replay, also those of a merged shard and of long plans', async () => {
    const cwd = project()
    const copy = project()
    const merged = project()
    const reporters = REPORTER_NAMES.map(name => `${name}=${name}.txt`).join()
    await trials([
      line(cwd, `run doomed ${SMALL} --ops 150 --seeds 4 --shard 2/2 --shrink-budget 3 --reporter ${reporters}`),
      line(merged, `merge ${join(cwd, 'jsonl.txt')} --config own.config.mjs`),
    ])
    const records = recordsIn(cwd, 'jsonl.txt')
    expect(records.map(({ failure }) => failure?.token)).toContain(null)
    const texts = filesIn(cwd)
      .filter(name => !name.endsWith('.gz'))
      .map(name => readFileSync(join(cwd, name), 'utf8'))
    for (const name of REPORTER_NAMES.filter(one => one !== 'lcov'))
      expect(commandsIn(readFileSync(join(cwd, `${name}.txt`), 'utf8')), name).not.toEqual([])
    const seeds = records.map(({ seed }) => seed)
    const commands = commandsIn(texts.join('\n'))
    const outcomes = await trials([...replays(cwd, seeds), ...replays(merged, seeds), ...replays(copy, commands)])
    expect(outcomes.slice(0, 2).map(ending)).toEqual(records.map(endingOf))
    const known = records.flatMap(record => [endingOf(record), { ...endingOf(record), digest: record.digest }])
    for (const outcome of outcomes.slice(2)) expect(known).toContainEqual(ending(outcome))
  })

  it('of a trial that the search has derived replay, and wrong uses get a hint', async () => {
    const cwd = project()
    const copy = project()
    const plans = [{ workload: 'idle', seed: 'parent', variations: [{ kind: 'redraw', dice: 7 }] }]
    writeFileSync(join(cwd, 'corpus.json'), JSON.stringify({ corpusFormat: 1, plans }))
    await trials([line(cwd, `run idle ${SMALL} --ops 3 --seeds 2 --corpus corpus.json --reporter jsonl=lines`)])
    const derived = recordsIn(cwd, 'lines').find(({ descent }) => descent !== undefined)!
    const { seed } = derived
    const [command = ''] = commandsIn(derived.command!)
    const [here, there, asBase, ...wrong] = await trials([
      ...replays(cwd, [seed]),
      ...replays(copy, [command]),
      line(cwd, `run idle ${SMALL} --seeds 1 --seed ${seed}`),
      ...replays(copy, [seed, `${seed} --brokers 1`, command.replace(/(--derived \S{20})\S+/, '$1')]),
    ])
    expect([here!, there!].map(ending)).toEqual([endingOf(derived), endingOf(derived)])
    expect(commandsIn(asBase!.stderr)).toEqual([command])
    expect(wrong.map(({ code }) => code)).toEqual([64, 64, 64])
  })

  it('of runTrials replay', async () => {
    const cwd = project()
    const copy = project()
    const suite = `import { runTrials } from ${JSON.stringify(ENTRY.replace('index.js', 'api/vitest/index.js'))}
      const options = { seeds: 1, brokers: 1, ops: 1, simTime: '150ms', shrinkBudget: 0, faults: ['crash', 'network'] }
      await runTrials({ ...options, workload: 'doomed', config: 'own.config.mjs' }).catch(({ message }) => console.log(message))`
    writeFileSync(join(cwd, 'suite.mjs'), suite)
    const commands = commandsIn((await paste(cwd, `'${process.execPath}' suite.mjs`)).stdout)
    const endings = (await trials(replays(copy, commands))).map(ending)
    expect(endings).toMatchObject([{ code: 1 }])
    expect((await trials(replays(cwd, [endings[0]!.seed!]))).map(ending)).toEqual(endings)
  })
})
