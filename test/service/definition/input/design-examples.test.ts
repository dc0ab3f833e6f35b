/** Runs the suites of examples/meters and examples/checkout in Vitest: as they are, and with the manual's fixes. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { JsonTestResults } from 'vitest/reporters'
import { codeBlocks, readPage, ROOT } from '../../../../scripts/docs/markdown.ts'
import { stepsOf } from '../../../../scripts/docs/steps.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'
import { LONG } from '../../../long.ts'

/** By then, some minutes have closed. */
const KILL = { fault: 'kill', before: 'OffsetCommit', nth: 8 }
const EXAMPLES = [
  { name: 'meters', heading: 'Windows of event time', trials: { scenario: [KILL], seeds: 4, ops: 60 } },
  { name: 'checkout', heading: 'Sagas', trials: { scenario: 'kill after Produce commands', seeds: 1, ops: 12 } },
]
/** All suites share one worker, which loads the simulator once. Vite would transform a linked package. */
const CONFIG = `import { kafkaTrial } from 'kafka-trial/plugin'
const test = { isolate: false, maxWorkers: 1, server: { deps: { external: [/dist/] } } }
export default { plugins: [kafkaTrial()], test }`

afterAll(removeFolders)

const sectionOf = (heading: string): string =>
  readPage('docs/guides/properties.md')
    .split(/^## /m)
    .find(section => section.startsWith(`${heading}\n`))!

const edit = (path: string, change: (text: string) => string): void =>
  writeFileSync(path, change(readFileSync(path, 'utf8')))

it.each(EXAMPLES)('the manual shows lines that the suite of $name has', ({ name, heading }) => {
  const shown = codeBlocks(sectionOf(heading)).find(({ language }) => language === 'ts')!
  for (const line of shown.code.split('\n')) expect(readPage(`examples/${name}/${name}.test.ts`)).toContain(line)
})

it('finds the mistake of each example, and passes the same trials after its fix', LONG, () => {
  const cwd = emptyFolder()
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(ROOT, join(cwd, 'node_modules/kafka-trial'))
  for (const name of ['kafkajs', 'pg', 'fast-check', 'vitest', 'kafka-trial-pglite'])
    symlinkSync(join(ROOT, 'node_modules', name), join(cwd, 'node_modules', name))
  writeFileSync(join(cwd, 'vitest.config.mjs'), CONFIG)
  for (const { name, heading, trials } of EXAMPLES) {
    const faulty = join(cwd, name)
    const fixed = join(cwd, `fixed-${name}`)
    cpSync(join(ROOT, 'examples', name), faulty, { recursive: true })
    const options = JSON.stringify({ ...trials, shrink: false, report: false })
    edit(join(faulty, `${name}.test.ts`), text => text.replace(`workload: ${name}`, `$&, ...${options}`))
    cpSync(faulty, fixed, { recursive: true })
    for (const step of stepsOf(sectionOf(heading))) if ('file' in step) edit(join(fixed, step.file), step.change)
  }

  const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--reporter=json', '--outputFile=results.json']
  spawnSync(process.execPath, vitest, { cwd })
  const { testResults } = JSON.parse(readFileSync(join(cwd, 'results.json'), 'utf8')) as JsonTestResults
  const testsIn = (folder: string) => testResults.find(({ name }) => name.includes(`/${folder}/`))?.assertionResults
  const failure = (diff: RegExp) => [{ status: 'failed', failureMessages: [expect.stringMatching(diff)] }]
  expect(testsIn('meters')).toMatchObject(failure(/FAIL check-failed.*\+ +'meter-\d+, minute \d'/s))
  expect(testsIn('checkout')).toMatchObject(failure(/FAIL check-failed.*\+ +'\d+': 'paid'.*- +'\d+': 'cancelled'/s))
  for (const { name } of EXAMPLES)
    expect(testsIn(`fixed-${name}`)).toMatchObject([{ failureMessages: [], status: 'passed' }])
})
