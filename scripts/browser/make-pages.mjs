/** Makes the pages to look at: each is the report of a run of the built command line. */
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import '../run-typescript.mjs'

const { BILLING_PLAN, makeBillingProject } = await import('./billing-project.ts')

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const MAIN = join(ROOT, 'dist/src/cli/main.js')
const LONG_PLAN = join(ROOT, 'scripts/browser/long-plan.mjs')
const corpusFile = name => join(ROOT, `test/corpus/${name}.trial.json`)
const replay = name => ({ name, args: ['replay', corpusFile(name)] })

/** A failure that was shrunk, so that its page says what would pass. Every check uses this page. */
export const SHRUNK = {
  name: 'a shrunk failure',
  args: ['shrink', corpusFile('kip-101-truncation-to-high-watermark'), '--shrink-budget', '60'],
}

const OWN = {
  name: 'an own workload',
  args: [
    ...'run --config examples/trial.config.ts orders-to-database-careless orders-to-database-eager'.split(' '),
    ...'--faults crash --fault-rate high --seed browser-b --seeds 40 --max-failures 1 --jobs 1 --no-shrink'.split(' '),
  ],
  campaign: 'campaign.html',
}

/** A real service that loses a record. */
export const SERVICE = {
  name: 'a service',
  args: ['replay', BILLING_PLAN, '--what-if', '1'],
  project: makeBillingProject,
  hasCause: true,
}

/** Pages with other panels: transactions, groups, a user's own workload, a run without a failure. */
export const OTHERS = [
  { ...replay('kafka-13727-abort-marker-removed'), name: 'a transaction' },
  { ...replay('known-unrecorded-join'), name: 'a consumer group' },
  { ...replay('kafka-19954-batch-from-its-beginning'), name: 'a share group' },
  OWN,
  { ...replay('full-disk-replaced'), name: 'a valid run' },
]

/** A stale read: the last read returns what two writes have replaced. */
const REGISTER = `
{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
{:process 1, :type :invoke, :f :write, :value 2}
{:process 3, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :write, :value 2}
{:process 3, :type :ok, :f :read, :value 2}
{:process 4, :type :invoke, :f :write, :value 3}
{:process 4, :type :info, :f :write, :value 3}
{:process 2, :type :invoke, :f :read, :value nil}
{:process 2, :type :ok, :f :read, :value 1}
`
/** Write skew: neither transaction sees what the other appends. */
const APPENDS = `
{:process 0, :type :invoke, :f :txn, :value [[:append :x 1] [:r :y nil]]}
{:process 1, :type :invoke, :f :txn, :value [[:append :y 1] [:r :x nil]]}
{:process 0, :type :ok, :f :txn, :value [[:append :x 1] [:r :y []]]}
{:process 1, :type :ok, :f :txn, :value [[:append :y 1] [:r :x []]]}
{:process 2, :type :invoke, :f :txn, :value [[:r :x nil] [:r :y nil]]}
{:process 2, :type :ok, :f :txn, :value [[:r :x [1]] [:r :y [1]]]}
`

/** Pages of other kinds, each looked at by all checks of its kind. */
export const KINDS = [
  { name: 'a history of a register', kind: 'history', history: REGISTER, args: ['--model', 'register'] },
  { name: 'a history of transactions', kind: 'history', history: APPENDS, args: ['--checkers', 'list-append'] },
  { name: 'a campaign', kind: 'campaign', campaignOf: OWN },
]

/** Failures of which only the drawing is looked at. */
export const DRAWN = [
  'kafka-12619-raft-early-commit',
  'kafka-15489-nobody-leaves-the-lost-leader',
  'kafka-16540-elr-outlives-min-isr',
  'kafka-18464-empty-abort-fences',
  'kafka-18575-next-transaction-unknown',
  'kafka-20031-producer-id-twice',
  'kafka-5494-duplicate-window',
  'kafka-7128-isr-below-epoch-start',
  'kafka-7164-missed-epoch',
  'kafka-7415-epoch-start-not-recorded',
  'kafka-7747-goes-on-in-another-log',
  'kip-279-fast-failover',
  'kip-497-unconfirmed-isr',
  'kip-903-reborn-replica-joins',
  'kip-966-unclean-restart-stays-eligible',
  'redpanda-5090-leader-answers-too-early',
].map(replay)

/** Known issues of Kafka from different parts of it. */
export const KNOWN = [
  'aborted-record-comes-back',
  'added-partition-skips',
  'deleted-value-lives-on',
  'deposed-leader-delivers',
  'expired-producer-repeats',
  'first-sequence',
  'last-replica-standing',
  'late-commit-wins',
  'offsets-by-name',
  'unrecorded-join',
].map(name => ({ ...replay(`known-${name}`), hasCause: true }))

/** Stands for the counterexamples of `trial guarantees`: see `pagesOf`. */
export const TABLE = { name: 'the table', hasCause: true }

const long = (name, minutes, operations) => ({ name, long: [minutes, operations] })

export const LONG = long("a minute's trial", 1, 1_000)

const execute = promisify(execFile)
const made = new Map()

/** @returns the path of the page; it is made when it is first asked for */
export function pageOf(recipe, folder) {
  if (!made.has(recipe.name)) made.set(recipe.name, makePage(recipe, join(folder, recipe.name.replace(/\W+/g, '-'))))
  return made.get(recipe.name)
}

let table

/** @returns the pages of a recipe, each with its own name if there are several */
export async function pagesOf(recipe, folder) {
  if (recipe !== TABLE) return [{ name: '', file: await pageOf(recipe, folder) }]
  return (table ??= tablePages(join(folder, 'table')))
}

async function tablePages(out) {
  const results = join(out, 'results.json')
  const isMade = existsSync(results)
  mkdirSync(out, { recursive: true })
  if (!isMade) await trial(['guarantees', '--out', out, '--reporter', `json=${results}`])
  const { rows } = JSON.parse(readFileSync(results, 'utf8'))
  const pages = rows.flatMap(({ id, witness }) => (witness ? { name: id, file: resolve(ROOT, witness.report) } : []))
  if (pages.length === 0) throw new Error('the table has no counterexample')
  if (isMade) for (const { file } of pages) await trial(['report', dirname(file), '--reporter', `html=${file}`])
  return pages
}

async function makePage(recipe, out) {
  const { args, long, history, campaign, campaignOf, project } = recipe
  if (campaignOf !== undefined)
    return join(dirname(dirname(await pageOf(campaignOf, dirname(out)))), campaignOf.campaign)
  if (history !== undefined) {
    writeFileSync(`${out}.edn`, history)
    await trial(['check', `${out}.edn`, ...args, '--reporter', `html=${out}.html`])
    return `${out}.html`
  }
  const isMade = existsSync(join(out, 'latest'))
  if (!isMade && long !== undefined) {
    await execute(process.execPath, [LONG_PLAN, `${out}.trial.json`, ...long.map(String)])
    await trial(['replay', `${out}.trial.json`, '--out', out])
  } else if (!isMade) {
    const reporters = campaign === undefined ? [] : ['--reporter', `html=${join(out, campaign)}`]
    const config = project === undefined ? [] : ['--config', project(`${out}-project`)]
    await trial([...args, '--out', out, ...reporters, ...config])
  }
  const run = join(out, readFileSync(join(out, 'latest'), 'utf8').trim())
  // A page that is kept from before gets the script and the style of this build.
  if (isMade) await trial(['report', run, '--reporter', `html=${join(run, 'report.html')}`])
  return join(run, 'report.html')
}

/** Runs the command line. */
async function trial(args) {
  try {
    const quiet = args[0] === 'report' ? [] : ['--progress', 'none', '--quiet']
    await execute(process.execPath, [MAIN, ...args, ...quiet], { cwd: ROOT, maxBuffer: 1 << 26 })
  } catch (error) {
    // 1: the run shows the failure. 3: the build is another one than the plan was recorded with.
    if (error.code !== 1 && error.code !== 3) throw new Error(`${args.join(' ')}\n${error.stderr ?? error.message}`)
  }
}

/** @returns title and story of the failure on a page; null: it shows none */
export function failureOf(page) {
  const file = join(dirname(page), 'verdict.json')
  if (!existsSync(file)) return null
  const { verdict, finding } = JSON.parse(readFileSync(file, 'utf8'))
  return verdict === 'invalid' ? JSON.stringify([finding.title, finding.steps]) : null
}
