/**
 * `npm run test:e2e -- clients`: unmodified Kafka clients in five languages work with the cluster of `trial serve`
 * while each broker crashes once. No acknowledged record may be missing, the session must be checked valid, and its
 * replay must give the same digests. `scripts/clients` has the program of each client.
 *
 *   npm run test:e2e -- clients [--only NAMES] [--one-each] [--port PORT]
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Command } from 'commander'
import { CLIENTS } from './clients/clients.mjs'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const TRIAL = join(ROOT, 'dist/src/cli/main.js')
const RUN_CLIENT = join(ROOT, 'scripts/clients/run-client.mjs')
const LOSE_RECORD = join(ROOT, 'scripts/clients/kafkajs/lose-record.mjs')
const LONGEST_MS = 400_000
/** A broker that is down for 3 s loses its partitions to others. */
const SETTINGS = ['broker.session.timeout.ms=2000']
/** The example of docs/kafka/serve.md, with kafkajs. */
const LOSS = 'acks=1'

const names = [...CLIENTS.map(({ name }) => name), LOSS]
const { only, oneEach, port } = new Command('check-clients')
  .description('do real clients work with `trial serve`?')
  .option('--only <NAMES>', `some of ${names.join(',')}`)
  .option('--one-each', 'one client of each language')
  .option('--port <PORT>', 'port of the first broker, for one client at a time; 0: free ports', '0')
  .parse()
  .opts()
const wanted = only === undefined ? names : only.split(',')
const unknown = wanted.find(name => !names.includes(name))
if (unknown !== undefined) {
  console.error(`error: there is no client '${unknown}'\nhint: known are ${names.join(', ')}`)
  process.exit(64)
}

/** Resolves to the exit code and all output. */
function trial(...args) {
  return new Promise(resolve => {
    const child = spawn('node', [TRIAL, ...args], { cwd: ROOT, stdio: ['ignore', 'pipe', 'pipe'], timeout: LONGEST_MS })
    let text = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', part => (text += part))
    child.on('close', (code, signal) => resolve({ code: code ?? signal, text }))
  })
}

const serve = (out, flags, command) =>
  trial(
    'serve',
    '--seed',
    'clients',
    '--port',
    port,
    '--out',
    out,
    ...SETTINGS.flatMap(one => ['--set', one]),
    ...flags,
    '--',
    ...command,
  )

/** Runs a session and its replay. Returns what went wrong, or what the client did. */
async function checkSession(out, command) {
  const session = await serve(out, [], command)
  if (session.code !== 0) return { problem: `the session ended with ${session.code}\n${session.text}` }
  const replay = await trial('replay', 'latest', '--out', out, '--no-report')
  if (replay.code !== 0) return { problem: `its replay ended with ${replay.code}\n${replay.text}` }
  return { text: session.text.split('\n').find(line => / records? through /.test(line)), replay }
}

/** What a session or its replay says about a lost record. */
const lossIn = text => /Acknowledged record order 3 on orders-0 was lost/.exec(text)?.[0]

/** A loss that the settings allow is told, and fails the session with --strict. */
async function checkLoss(out) {
  const session = await serve(out, ['--strict'], ['node', LOSE_RECORD])
  const loss = lossIn(session.text)
  if (session.code !== 1 || loss === undefined)
    return { problem: `the session does not tell the loss, exit code ${session.code}\n${session.text}` }
  const replay = await trial('replay', 'latest', '--out', out, '--no-report')
  if (lossIn(replay.text) !== loss) return { problem: `the replay tells something else\n${replay.text}` }
  return { text: loss }
}

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-clients-'))
const languages = new Set()
let passed = 0
let failed = 0

async function check(name, action) {
  const start = performance.now()
  const { problem, text } = await action(join(folder, name)).catch(error => ({ problem: error.message }))
  const seconds = ((performance.now() - start) / 1000).toFixed(0).padStart(4)
  if (problem === undefined) passed++
  else failed++
  console.log(`${problem === undefined ? 'ok    ' : 'FAILED'} ${seconds} s  ${name}: ${text ?? problem}`)
}

const work = []
for (const client of CLIENTS) {
  const { name, language, lacks } = client
  if (!wanted.includes(name) || (oneEach && languages.has(language))) continue
  if (lacks !== undefined) {
    console.log(`skipped        ${name}: this machine has no ${lacks}`)
    continue
  }
  languages.add(language)
  const session = async out => {
    client.install()
    return checkSession(out, ['node', RUN_CLIENT, name])
  }
  work.push(() => check(`${name} ${client.version}`, session))
}
if (wanted.includes(LOSS)) {
  CLIENTS[0].install()
  work.push(() => check(LOSS, checkLoss))
}

/** Sessions mostly wait, so two at a time take half as long. They need ports of their own. */
async function takeWork() {
  for (let next = work.shift(); next !== undefined; next = work.shift()) await next()
}

try {
  await Promise.all(port === '0' ? [takeWork(), takeWork()] : [takeWork()])
} finally {
  rmSync(folder, { recursive: true, force: true })
}
console.log(`${passed} clients passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
