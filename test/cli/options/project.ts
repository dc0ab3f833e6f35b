/** The project in which the test of options runs a command line, and what can be observed afterwards. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { UNHARMED } from '../../trial/follow/unharmed-plan.ts'
import { emptyFolder, ENTRY, type Outcome, REAL_FILES } from '../run-cli.ts'
import { HISTORIES } from './histories.ts'
import { PROGRAM_FILES, RELEASED, SERVICE } from './programs.ts'

const VARIED = "sinks: {}, feeds: [{ name: 'orders', vary: true, value: id => ({ id, cents: 12 - (id % 7) }) }]"
const CONFIG = `import { defineService, defineWorkload } from ${JSON.stringify(ENTRY)}
const check = () => [{ anomaly: 'always', title: 'This check always fails.' }]
const shop = { instances: 1, feeds: [{ name: 'orders', partitions: 1 }], writes: [{ name: 'invoices' }] }
export default {
  profiles: { short: { time: '7s' } },
  workloads: [
    defineWorkload({ name: 'own', topics: [{ name: 'orders', partitions: 1 }], clients: { async idle() {} }, check }),
    defineService({ ...shop, name: 'simulated', entry: 'service.cjs', check }),
    defineService({ ...shop, name: 'copier', command: ['node', 'service.cjs'] }),
  ],
}`

const plan = JSON.parse(readFileSync(join(RELEASED, 'runs/unseen/plan.json'), 'utf8')) as object
const pin = JSON.parse(readFileSync(join(RELEASED, 'corpus/generated.trial.json'), 'utf8')) as { plan: object }
const UNFIRED = { id: 0, when: { at: 0 }, action: { kind: 'pause', target: { host: 'broker-9' }, durationUs: 1 } }
const [shard] = readFileSync(join(RELEASED, 'shard.jsonl'), 'utf8').split('\n')
const { failure, ...trial } = JSON.parse(shard!) as { failure: object; campaign: object }

const FILES: Readonly<Record<string, string>> = {
  'trial.config.mjs': CONFIG,
  'other.mjs': `console.error('other config')\n${CONFIG}`,
  'namespace.mjs': CONFIG.replace(
    "['node', 'service.cjs']",
    // In `env`, the address would be replaced by one of the trial.
    "[process.execPath, 'in/namespace.cjs', process.env.CACHE ?? 'none'], isolate: false",
  ),
  'service.cjs': SERVICE,
  'broken.trial.json': '{',
  'package.json': JSON.stringify({ main: 'service.cjs', dependencies: { kafkajs: '2' } }),
}

/** The commands only read these, so all projects share them as the folder `in`. */
const INPUTS: Readonly<Record<string, string>> = {
  ...HISTORIES,
  ...PROGRAM_FILES,
  'unharmed.trial.json': JSON.stringify({ format: 1, plan: UNHARMED }),
  'old/kafka_2.13-4.0.0.jar': '',
  'new/kafka_2.13-4.1.0.jar': '',
  'partial.properties': 'offsets.topic.replication.factor=1',
  'fixed.trial.json': JSON.stringify({ format: 1, plan: { ...plan, defects: [] } }),
  'unfired.trial.json': JSON.stringify({ format: 1, plan: { ...pin.plan, faults: [UNFIRED] } }),
  'runs/latest': 'unseen',
  'variables.env': 'SHADE=teal',
  'marks.json': '{"isr-shrink":999}',
  'order.json': '{"orderId":7,"colour":"mauve"}',
  'unknown.jsonl': [{ verdict: 'unknown', reason: 'no reason' }, { verdict: 'valid' }]
    .map((outcome, index) =>
      JSON.stringify({ ...trial, ...outcome, index, campaign: { ...trial.campaign, trials: 2 } }),
    )
    .join('\n'),
  'bug.jsonl': JSON.stringify({ ...trial, verdict: 'valid', clusterBug: { ...failure, isClusterBug: true } }),
  'node.properties': [
    'process.roles=broker,controller',
    'node.id=1',
    'controller.quorum.voters=1@localhost:9093',
    'offsets.topic.replication.factor=1',
  ].join('\n'),
  'brief.mjs': CONFIG.replace("'node', 'service.cjs'", "'node', '-e', '0'"),
  'generated.mjs':
    "import fc from 'fast-check'\n" +
    CONFIG.replace('partitions: 1', '$&, value: id => fc.record({ id: fc.constant(id), cents: fc.nat() })'),
  'varied.mjs': CONFIG.replace("'service.cjs', check", `'service.cjs', ${VARIED}`).replace(
    "['node', 'service.cjs']",
    `$&, ${VARIED}`,
  ),
  'changed.mjs': CONFIG.replace("'simulated'", "'generated'")
    .replace(/const check = .*/, 'const check = () => []')
    .replace('service.cjs', 'commits-last.cjs'),
}

let inputs: string | undefined

function write(folder: string, files: Readonly<Record<string, string>>): string {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 })
  }
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
  return folder
}

export function newProject(): string {
  // An earlier test file of this worker may have removed the folder.
  if (inputs === undefined || !existsSync(inputs)) {
    cpSync(RELEASED, (inputs = emptyFolder()), { recursive: true })
    mkdirSync(join(inputs, 'plans'))
    cpSync('test/corpus/kip-101-truncation-to-high-watermark.trial.json', join(inputs, 'plans/kip-101.trial.json'))
    cpSync(join(RELEASED, '../../06176e3/project/search-corpus.json'), join(inputs, 'search.json'))
    write(inputs, INPUTS)
  }
  const folder = write(emptyFolder(), FILES)
  symlinkSync(inputs, join(folder, 'in'))
  return folder
}

/** Unlike a recursive `readdirSync`, this follows no links. */
const filesBelow = (root: string, folder = ''): string[] =>
  readdirSync(join(root, folder), { withFileTypes: true }).flatMap(entry => {
    const path = join(folder, entry.name)
    return entry.isDirectory() ? filesBelow(root, path) : entry.isFile() ? [path] : []
  })

/**
 * The exit code, the output and the new files as one text.
 * Of a run folder it has only the plan, and the number of runs that the report compares.
 */
export function observe(cwd: string, { code, stdout, stderr }: Outcome): string {
  const files = filesBelow(cwd)
    .filter(path => !(path in FILES))
    .map(path => {
      const text = (): string => readFileSync(join(cwd, path), 'utf8')
      if (basename(path) === 'report.json')
        return `file ${path} ${JSON.parse(text()).whatIf?.variants.length ?? 0} runs`
      const isShown = basename(path) === 'plan.json' || !/^(?:reports|out)\//.test(path)
      return `file ${path} ${isShown ? text().replace(/\s+/g, '') : ''}`
    })
  const noted = join(REAL_FILES, `${basename(cwd)}.noted`)
  const notes = existsSync(noted) ? [`file noted.txt ${readFileSync(noted, 'utf8').replace(/\s+/g, '')}`] : []
  rmSync(noted, { force: true })
  return [`exit ${code}`, stderr, stdout, ...files, ...notes].join('\n').replaceAll(cwd, '.')
}

export const CONFIG_ACTS = { '--config other.mjs': /other config/ }
export const REPORTER_ACTS = { '--reporter junit=results.xml': /^file results.xml .*<testsuite/m }
export const NO_REPORT_ACTS = { '--no-report': /^file reports.*html/m }
export const CLUSTER_BUG_ACTS = { '--fail-on-cluster-bug': /^exit 1$/m }
export const OUT_ACTS = { '--out out': /^file out\//m }
