/**
 * `npm run test:e2e -- kafka`: `trial confirm` and `trial run --backend kafka` on real brokers, as a user runs them.
 * Witnesses of `trial guarantees` must be seen, a failure that needs a defect must not, drawn trials must raise no
 * alarm, and nothing may outlive a command. It needs a JDK and Maven.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { Command, Option } from 'commander'
import { check, counts } from '../../../scripts/check-report.ts'
import { campaign, expectValid, trial } from '../stores/projects.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const PARTS = ['witnesses', 'defect', 'billing', 'campaign', 'signals'] as const
/** Of all 15 witnesses; of fewer, each must be seen. */
const MIN_SEEN = 8
const MUST_BE_SEEN = ['acks-1', 'acks-all-min-1']
const DEFECT = 'test/corpus/kip-101-truncation-to-high-watermark.trial.json'

const options = new Command('check-kafka')
  .description('are failures of the simulation confirmed on real Kafka, and nothing else?')
  .addOption(new Option('--parts <NAME...>', 'what to check').choices(PARTS).default(PARTS))
  .option('--row <IDS>', 'only the witnesses of these rows of `trial guarantees`, with commas')
  .option('--seed <SEED>', 'base seed of witnesses and campaign; 1 takes the stored witnesses', '1')
  .option('--seeds <N>', 'trials of the campaign', '20')
  .option('--jobs <N>', 'clusters at a time', '1')
  .option('--folder <DIR>', 'keep the reports here')
  .parse()
  .opts<
    Record<'seed' | 'seeds' | 'jobs', string> & { parts: (typeof PARTS)[number][]; row?: string; folder?: string }
  >()

const folder = resolve(options.folder ?? mkdtempSync(join(tmpdir(), 'kafka-trial-real-')))
/** The commands get a temporary folder of their own, which must be empty after them. */
const temporary = join(folder, 'tmp')
mkdirSync(temporary, { recursive: true })
process.env['TMPDIR'] = temporary

interface Answer {
  readonly answer: 'seen' | 'not seen' | 'unknown'
  readonly reason: string
  readonly kafka: string | null
  readonly tries: number
  readonly report: string | null
}

async function confirm(cwd: string, name: string, ...flags: string[]): Promise<Answer> {
  const { code, stdout, stderr } = await trial(cwd, [
    'confirm',
    name,
    '--reporter',
    'json',
    '--progress',
    'none',
    ...flags,
  ])
  if (!stdout.startsWith('{')) throw new Error(`trial confirm ended with ${code}\n${stdout}${stderr}`)
  const answer = JSON.parse(stdout) as Answer
  if (code !== { seen: 1, 'not seen': 0, unknown: 2 }[answer.answer]) throw new Error(`${answer.answer}, but ${code}`)
  if (answer.answer !== 'seen') return answer
  const page = resolve(cwd, answer.report!)
  if (!readFileSync(page, 'utf8').includes(`Seen on Apache Kafka ${answer.kafka}`)) throw new Error(`${page} is silent`)
  const logs = readdirSync(dirname(page)).filter(name => name.endsWith('.log'))
  if (!logs.some(name => readFileSync(join(dirname(page), name), 'utf8').includes('Kafka Server started')))
    throw new Error(`no log of a server is beside ${page}`)
  return answer
}

const textOf = ({ answer, tries, reason }: Answer): string => `${answer} after ${tries}: ${reason}`

async function witnesses(): Promise<string> {
  const rows = options.row === undefined ? [] : ['--row', options.row]
  const seed = options.seed === '1' ? [] : ['--seed', options.seed]
  await trial(folder, ['guarantees', ...seed, '--reporter', 'json=rows.json', ...rows])
  type Row = { readonly id: string; readonly verdict: string; readonly witness?: { readonly token: string } }
  const all = (JSON.parse(readFileSync(join(folder, 'rows.json'), 'utf8')) as { rows: Row[] }).rows
  const waiting = all.filter(({ verdict }) => verdict === 'witnessed')
  const asked = waiting.map(({ id }) => id)
  const seen = new Set<string>()
  const work = async (): Promise<void> => {
    for (let row = waiting.shift(); row !== undefined; row = waiting.shift()) {
      const answer = await confirm(folder, row.witness!.token)
      if (answer.answer === 'seen') seen.add(row.id)
      console.log(`  ${row.id}: ${textOf(answer)}`)
    }
  }
  await Promise.all(Array.from({ length: Number(options.jobs) }, work))
  const text = `${seen.size} of ${asked.length} are seen`
  const needed = options.row?.split(',') ?? MUST_BE_SEEN
  if (needed.some(id => !seen.has(id)) || (options.row === undefined && seen.size < MIN_SEEN)) throw new Error(text)
  return text
}

async function defect(): Promise<string> {
  const answer = await confirm(folder, join(ROOT, DEFECT), '--tries', '2')
  if (answer.answer === 'seen' || answer.tries === 0) throw new Error(textOf(answer))
  return textOf(answer)
}

async function billing(): Promise<string> {
  const out = join(folder, 'billing')
  execFileSync('npm', ['run', '--silent', 'example', '--', '--out', out], { cwd: ROOT, stdio: 'pipe' })
  const run = readFileSync(join(out, 'latest'), 'utf8').trim()
  const answer = await confirm(ROOT, run, '--out', out, '--config', 'examples/lost-order.config.ts')
  if (answer.answer !== 'seen') throw new Error(textOf(answer))
  return textOf(answer)
}

async function drawnTrials(): Promise<string> {
  const { seed, seeds, jobs } = options
  const flags = ['--backend', 'kafka', '--configuration', 'safe', '--seed', seed, '--seeds', seeds, '--jobs', jobs]
  const outcome = await campaign(folder, flags)
  expectValid(outcome, Number(seeds))
  const faults = Object.entries(outcome.marks).filter(([mark]) => mark.startsWith('fault '))
  return `${seeds} trials are valid; ${faults.map(([mark, times]) => `${mark} ${times}`).join(', ')}`
}

const leftovers = (): string[] => [
  ...readdirSync(temporary).filter(name => name.startsWith('trial-command-')),
  ...execFileSync('ps', ['-ww', '-eo', 'args'], { encoding: 'utf8' })
    .split('\n')
    .filter(line => line.includes(temporary) && line.includes('kafka.Kafka')),
]

async function until(holds: () => boolean, seconds: number, what: string): Promise<void> {
  for (const end = Date.now() + seconds * 1_000; !holds(); await sleep(200))
    if (Date.now() > end) throw new Error(`after ${seconds} s, ${what}`)
}

async function signals(): Promise<string> {
  for (const [signal, expected] of [
    ['SIGINT', 130],
    ['SIGKILL', null],
  ] as const) {
    let pid = 0
    const ended = trial(folder, ['run', 'produce-consume', '--backend', 'kafka'], started => (pid = started))
    await until(() => leftovers().length > 3, 300, 'no servers run')
    process.kill(pid, signal)
    const { code } = await ended
    if (code !== expected) throw new Error(`${signal} gave exit code ${code}`)
    // After SIGKILL only the keeper is left to clean up.
    await until(() => leftovers().length === 0, signal === 'SIGKILL' ? 30 : 0, `${signal} has left something`)
  }
  return 'no JVM and no folder is left after SIGINT or SIGKILL'
}

const CHECKS = { witnesses, defect, billing, campaign: drawnTrials, signals }
for (const part of options.parts)
  await check(part, async () => {
    const text = await CHECKS[part]()
    if (leftovers().length > 0) throw new Error(`left behind: ${leftovers().join(', ')}`)
    return text
  })
if (counts.failed > 0) console.log(`the reports are in ${folder}`)
else if (options.folder === undefined && existsSync(folder)) rmSync(folder, { recursive: true })
console.log(`${counts.passed} checks passed, ${counts.failed} failed`)
process.exitCode = counts.failed === 0 ? 0 : 1
