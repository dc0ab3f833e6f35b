/**
 * Runs trials of an installed service, and says what they showed or throws. A `place` has the `path` of the service,
 * the `node` that runs it, and the `seed` and `jobs` of its campaigns.
 */
import { spawn } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { flagsFor } from '../../test/setup/v8-flags.ts'
import { differences } from '../digests-of.mjs'
import { ROOT } from './install.mjs'

const TRIAL = join(ROOT, 'dist/src/cli/main.js')
/** A command that takes longer, and longer for each of its trials, hangs. */
const LONGEST_MS = 900_000
const LONGEST_TRIAL_MS = 20_000
const TRIALS_FOR_NODES = '3'
/** A twin must fail within this number of trials. */
const MAX_TRIALS_OF_TWIN = '60'
/**
 * Required counts in 100 trials. A service that does nothing reaches none of them. Fewer trials vary more, and need
 * half their share, rounded down.
 */
const THRESHOLDS = {
  'service-handled-record': 1_500,
  'service-killed-in-work': 25,
  'service-rebalanced-in-work': 3,
}

/** Runs a command of `trial`. @returns its exit code, and what it has printed */
export async function trial({ path, node }, words, timeout = LONGEST_MS) {
  const flags = node === process.execPath ? flagsFor(words) : []
  const child = spawn(node, [...flags, TRIAL, ...words], { cwd: path, stdio: ['ignore', 'pipe', 'pipe'], timeout })
  const output = { stdout: '', stderr: '' }
  for (const stream of ['stdout', 'stderr']) child[stream].on('data', part => (output[stream] += part))
  const code = await new Promise((resolve, reject) => child.on('error', reject).on('close', resolve))
  return { code, ...output }
}

/** @returns the outcome of `--reporter json` */
export async function campaign(place, flags, timeout) {
  const always = ['--seed', place.seed, '--jobs', place.jobs, '--progress', 'none', '--reporter', 'json']
  const { code, stdout, stderr } = await trial(place, ['run', ...always, ...flags], timeout)
  try {
    return JSON.parse(stdout)
  } catch {
    throw new Error(`trial run ended with ${code}\n${stdout}${stderr}`)
  }
}

/** No trial may raise an alarm, and faults must have hit the service between its steps. */
export async function passes(place, count, thresholds) {
  const outcome = await campaign(place, ['--no-shrink', '--seeds', `${count}`], LONGEST_MS + count * LONGEST_TRIAL_MS)
  const { trials, valid, known, failures, undecided, problems, marks } = outcome
  if (valid + known !== trials || trials !== count)
    throw new Error(
      [
        `${valid + known} of ${trials} trials are valid`,
        ...failures.map(({ anomaly, title, report, seed }) => `${anomaly}, seed ${seed}: ${title} ${report ?? ''}`),
        ...undecided.map(({ seed, reason }) => `unknown, seed ${seed}: ${reason}`),
        ...problems.map(problem => JSON.stringify(problem)),
      ].join('\n  '),
    )
  const counts = Object.entries({ ...THRESHOLDS, ...thresholds }).map(([mark, floor]) => [
    mark,
    marks[mark] ?? 0,
    Math.floor((floor * trials) / (trials < 100 ? 200 : 100)),
  ])
  const missed = counts.filter(([, reached, floor]) => reached < floor)
  if (missed.length > 0)
    throw new Error(missed.map(([mark, reached, floor]) => `${mark} ${reached} times instead of ${floor}`).join(', '))
  const issues = [...new Set(outcome.knownBehaviours.map(({ mend }) => mend))]
  const attributed = known === 0 ? '' : `, ${known} with known issues (${issues.join(', ')})`
  return `${valid} trials valid${attributed}; ${counts.map(([mark, reached]) => `${mark} ${reached}`).join(', ')}`
}

/** The fault of the twin is found, and called what it is. */
export async function fails(place, { anomaly }) {
  const flags = ['--no-shrink', '--seeds', MAX_TRIALS_OF_TWIN, '-x', '1', '--no-report']
  const { trials, failures } = await campaign(place, flags)
  const found = failures.map(failure => failure.anomaly)
  if (!found.includes(anomaly))
    throw new Error(`${anomaly} was not found in ${trials} trials, but ${found.join(', ') || 'nothing'}`)
  return `${anomaly} found after ${trials} trials`
}

/** A fault of the client is called that, and explains no fault of the service. */
export async function blamesClient(place, { client, twin }) {
  const flags = ['--no-shrink', '--seeds', '1', '--faults', 'none']
  const { known, knownBehaviours, failures } = await campaign(place, flags)
  if (known !== 1 || knownBehaviours[0].mend !== client)
    throw new Error(`${client} was not named: ${JSON.stringify({ knownBehaviours, failures })}`)
  const ofTwin = await campaign({ ...place, path: `${place.path}-twin` }, flags)
  if (ofTwin.failures[0]?.anomaly !== twin.anomaly)
    throw new Error(`the twin, which ${twin.fault}, was attributed to a known issue`)
  return `${knownBehaviours[0].anomaly} is known of ${client}; the twin, which ${twin.fault}, fails`
}

async function digests(place) {
  const file = join(place.path, 'digests.jsonl')
  const output = ['--no-report', '--add-reporter', `jsonl=${file}`]
  await campaign(place, ['--no-shrink', '--seeds', TRIALS_FOR_NODES, ...output])
  const lines = readFileSync(file, 'utf8').trim().split('\n')
  rmSync(file)
  const trials = lines.map(line => JSON.parse(line)).filter(({ digest }) => digest !== undefined)
  return new Map(trials.map(({ index, digest, verdict }) => [index, `${digest} ${verdict}`]))
}

/** The same trials give the same digests in another process, with each of the `nodes`, which are by version. */
export async function agrees(place, nodes) {
  // One thread runs one trial after another here, while the campaigns below run them side by side.
  const expected = await digests({ ...place, jobs: '1' })
  if (expected.size === 0) throw new Error('no digests were written')
  for (const [version, node] of nodes) {
    const differing = differences(expected, await digests({ ...place, node }))
    if (differing.length > 0) throw new Error(`trials ${differing.join(', ')} differ on Node ${version}`)
  }
  return `${expected.size} trials give the same digests on Node ${[...nodes.keys()].join(', ')}`
}
