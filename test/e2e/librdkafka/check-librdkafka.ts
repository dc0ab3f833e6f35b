/**
 * `npm run test:e2e -- librdkafka`: the clients that wrap librdkafka run in the simulation, where bugs are found and
 * correct programs pass, and generated programs get the same results from our add-on as from the native one.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { Command, Option } from 'commander'
import { REPORTING_TIME } from '../../../bench/detect/processor-time.ts'
import { check, counts } from '../../../scripts/check-report.ts'
import { buildModules } from '../../../src/service/hosting/node/librdkafka/module/build-modules.ts'
import { clientAt, COMPILER_PACKAGES } from '../../../src/service/hosting/node/librdkafka/module/installed.ts'
import { campaign, expectValid, trial } from '../stores/projects.ts'

const HERE = fileURLToPath(new URL('.', import.meta.url))
const ROOT = join(HERE, '../../..')
const PARTS = ['wallet', 'services', 'story', 'native', 'speed']
/** The releases that the manual names. */
const RELEASES = ['@confluentinc/kafka-javascript@1.9.1', '@confluentinc/kafka-javascript@1.11.1', 'node-rdkafka@3.6.1']
const PROGRAMS_AT_ONCE = 20
const PRELOADS = {
  native: [],
  simulated: [join(ROOT, 'scripts/run-typescript.mjs'), fileURLToPath(new URL('./real-time.ts', import.meta.url))],
} as const

const options = new Command('check-librdkafka')
  .description("do Confluent's client and node-rdkafka behave in the simulation as they do natively?")
  .option('--only <RELEASE...>', 'packages with their versions', RELEASES)
  .addOption(
    new Option('--parts <NAME...>', '`native` compiles the native add-on')
      .choices(PARTS)
      .default(['wallet', 'services', 'story']),
  )
  .option('--seeds <N>', 'trials of the correct wallet', '30')
  .option('--programs <N>', 'generated programs', '200')
  .option('--seed <N>', 'seed of the generated programs', process.env['TEST_SEED'] ?? '1')
  .option('--folder <DIR>', 'install the packages here, and keep them')
  .parse()
  .opts<{
    only: string[]
    parts: string[]
    seeds: string
    programs: string
    seed: string
    folder?: string
  }>()

const top = resolve(options.folder ?? mkdtempSync(join(tmpdir(), 'kafka-trial-librdkafka-')))
const npm = (cwd: string, ...words: string[]) => execFileSync('npm', [...words, '--silent'], { cwd, stdio: 'inherit' })

function install(folder: string, packages: readonly string[]): void {
  mkdirSync(folder, { recursive: true })
  if (existsSync(join(folder, 'package-lock.json'))) return
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ private: true, type: 'module' }))
  npm(folder, 'install', '--ignore-scripts', '--no-audit', '--no-fund', '--save-exact', ...packages)
}

async function finds(cwd: string, workload: string, anomaly: string): Promise<string> {
  const { failures, trials } = await campaign(cwd, [workload, '--seed', '1', '--jobs', '1', '--shrink-budget', '0'])
  const [failure] = failures as readonly ((typeof failures)[number] & { readonly token: string })[]
  if (failure?.anomaly !== anomaly) throw new Error(`${anomaly} was not found, but ${JSON.stringify(failures)}`)
  const { code, stdout, stderr } = await trial(cwd, ['replay', failure.token])
  if (code !== 1 || /has changed|differs/.test(stdout + stderr)) throw new Error(`its replay says: ${stdout}${stderr}`)
  return `${anomaly} within ${trials} trials, and again in its replay`
}

async function passes(cwd: string, workload: string, seeds: string, ...flags: string[]): Promise<string> {
  expectValid(await campaign(cwd, [workload, '--seed', '1', '--jobs', '1', '--seeds', seeds, ...flags]), Number(seeds))
  return `${seeds} trials pass`
}

function processorSecondsOf(cwd: string, workload: string): number {
  const run = ['run', workload, '--seed', '1', '--seeds', '100', '--jobs', '1', '--no-report']
  const { status, stdout, output } = spawnSync(
    process.execPath,
    [REPORTING_TIME, join(ROOT, 'dist/src/cli/main.js'), ...run],
    {
      cwd,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore', 'pipe'],
    },
  )
  if (status !== 0) throw new Error(`${workload} ended with ${status}:\n${stdout}`)
  return Number(output[3])
}

async function compareSpeed(cwd: string): Promise<string> {
  const own = processorSecondsOf(cwd, 'fixed-wallet')
  const ratio = own / processorSecondsOf(cwd, 'kafkajs-wallet')
  return `100 trials take ${own.toFixed(0)} processor seconds, ${ratio.toFixed(2)} times as many as with kafkajs`
}

async function isUnknown(cwd: string): Promise<string> {
  const { undecided, valid, invalid } = await campaign(cwd, ['blocking', '--seed', '1', '--seeds', '1', '--jobs', '1'])
  const reason = undecided[0]?.reason ?? ''
  if (valid + invalid > 0 || !/copier\.cjs:\d+ asked for `commitSync`/.test(reason))
    throw new Error(`not so: ${reason}`)
  return reason
}

async function tellsStory(cwd: string, client: string): Promise<string> {
  const scenario = ['--scenario', 'refuse before Produce invoices', '--seed', '1', '--seeds', '1', '--no-shrink']
  const { stdout } = await trial(cwd, ['run', 'careless', '--jobs', '1', ...scenario])
  const parts = [
    /> .* whereupon librdkafka stores offset 1 of orders-\d/,
    /pauses orders-\d\. \(careless\.cjs:15\)/,
    /seeks to offset 0 of orders-\d\. \(careless\.cjs:16\)/,
    /resumes orders-\d\. \(careless\.cjs:16\)/,
    /> .* is not told that the delivery of .* has failed .* \(careless\.cjs:12\)/,
    new RegExp(`In ${client} .*dr_cb: true`),
  ]
  const missing = parts.filter(part => !part.test(stdout))
  if (missing.length > 0) throw new Error(`the report lacks ${missing.join(' and ')}:\n${stdout}`)
  return 'it has the store, the pause, the seek, the failed delivery, and advice for this API'
}

async function transcriptOf(cwd: string, name: keyof typeof PRELOADS, first: number): Promise<readonly string[]> {
  const file = join(cwd, `${name}-${first}.txt`)
  rmSync(file, { force: true })
  const imports = PRELOADS[name].flatMap(path => ['--import', pathToFileURL(path).href])
  const count = Math.min(PROGRAMS_AT_ONCE, Number(options.programs) - first)
  const command = [process.execPath, ...imports, 'transcript.cjs', options.seed, `${first}`, `${count}`, file]
  const { stdout, stderr } = await trial(cwd, ['serve', '-q', '--port', '0', '--', ...command])
  if (!existsSync(file)) throw new Error(`the programs have failed with the ${name} add-on: ${stdout}${stderr}`)
  return readFileSync(file, 'utf8').trimEnd().split('\n')
}

async function agrees(cwd: string): Promise<string> {
  const pairs: (readonly [string, string | undefined])[] = []
  // Each group gets a new cluster and process, since the topics and clients of earlier ones would slow it down.
  for (let first = 0; first < Number(options.programs); first += PROGRAMS_AT_ONCE) {
    const [native, own] = await Promise.all([transcriptOf(cwd, 'native', first), transcriptOf(cwd, 'simulated', first)])
    pairs.push(...native.map((line, index) => [line, own[index]] as const))
  }
  const different = pairs.filter(([native, own]) => native !== own)
  const text = `${pairs.length - different.length} of ${pairs.length} results of ${options.programs} programs are equal`
  if (different.length > 0)
    throw new Error(`${text}; the first others, native and simulated:\n${different.slice(0, 3).flat().join('\n')}`)
  return text
}

/** npm downloads or compiles the add-on, for which a machine may lack the network or the compiler. */
async function compareWithNative(cwd: string, release: string, name: string): Promise<void> {
  const loads = (): boolean => spawnSync(process.execPath, ['--require', name, '--eval', ''], { cwd }).status === 0
  if (!loads()) npm(cwd, 'rebuild', name)
  await check(`${release}, native`, () => agrees(cwd))
}

async function checkRelease(release: string): Promise<void> {
  const name = release.slice(0, release.lastIndexOf('@'))
  const cwd = join(top, release.replace(/\W+/g, '-').replace(/^-/, ''))
  install(cwd, [release])
  const client = clientAt(join(cwd, 'node_modules', name))!
  if (!existsSync(client.moduleFile)) {
    install(top, COMPILER_PACKAGES)
    if (!(await check(`${release} compiles`, () => buildModules([client]).then(() => client.moduleVersion)))) return
  }
  cpSync(join(HERE, 'project'), cwd, { recursive: true })
  for (const [own, target] of [
    ['kafka-trial', ROOT],
    ['fast-check', join(ROOT, 'node_modules/fast-check')],
    ['kafkajs', join(ROOT, 'node_modules/kafkajs')],
  ] as const) {
    rmSync(join(cwd, 'node_modules', own), { force: true })
    symlinkSync(target, join(cwd, 'node_modules', own), 'dir')
  }
  if (options.parts.includes('native')) await compareWithNative(cwd, release, name)
  if (options.parts.includes('wallet')) {
    await check(`${release}, wallet`, () => finds(cwd, 'wallet', 'nonlinearizable'))
    await check(`${release}, fixed wallet`, () => passes(cwd, 'fixed-wallet', options.seeds))
  }
  if (options.parts.includes('speed')) await check(`${release}, speed`, () => compareSpeed(cwd))
  if (options.parts.includes('story')) await check(`${release}, story`, () => tellsStory(cwd, name))
  if (!options.parts.includes('services')) return
  await check(`${release}, commit before the write`, () => finds(cwd, 'commit-first', 'never-handled'))
  await check(`${release}, commitSync`, () => isUnknown(cwd))
  for (const login of ['scram', 'oauth'])
    await check(`${release}, ${login}`, () => passes(cwd, login, '1', '--faults', 'none'))
}

// Each program waits for records on a thread of its own.
process.env['UV_THREADPOOL_SIZE'] = '64'
for (const release of options.only) await checkRelease(release)
if (options.folder === undefined) rmSync(top, { recursive: true, force: true })
console.log(`${counts.passed} checks passed, ${counts.failed} failed`)
process.exitCode = counts.failed === 0 ? 0 : 1
