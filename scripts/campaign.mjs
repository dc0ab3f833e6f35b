/**
 * `npm run test:e2e -- campaign`: runs the faithful build over 3 200 default trials: 2 000 of plain producing and
 * consuming, and 1 200 of all other workloads. Every trial must be valid, every coverage count must reach its coverage
 * threshold, and a second process that runs every fourth trial again must give the same digests. With
 * `--metadata zookeeper`: 2 000 trials of all workloads that this mode can have. `--share N` runs only the first Nth of
 * each campaign, and asks for half of an Nth of each threshold, since a smaller sample varies more. Further flags are
 * passed to all runs. With `--seeds`, coverage thresholds are not checked.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WORKLOADS } from '../dist/bench/for-scripts.js'
import { differences, digestsOf } from './digests-of.mjs'

const PLAIN = ['produce-consume', 'user-actions']
/**
 * The coverage thresholds were measured in this order, which decides what plans are drawn. New workloads join at the
 * end.
 */
const MEASURED = [
  'idempotent',
  'transactions',
  'bank',
  'copy-exactly-once',
  'copy-idempotent',
  'outbox',
  'outbox-commit-after',
  'outbox-commit-before',
  'rebalance',
  'offsets',
  'compacted-table',
  'share-queue',
]
const NEW = WORKLOADS.map(({ name }) => name).filter(name => ![...PLAIN, ...MEASURED].includes(name))
const CAMPAIGNS = [
  { workloads: PLAIN, seeds: '2000', thresholds: 'test/coverage-thresholds.json' },
  { workloads: [...MEASURED, ...NEW], seeds: '1200', thresholds: 'test/coverage-thresholds-coordinators.json' },
]
/** Without names, `trial run` leaves out the workloads that the mode cannot have. */
const WITH_ZOOKEEPER = [{ workloads: [], seeds: '2000', thresholds: 'test/coverage-thresholds-zookeeper.json' }]

/** Coverage thresholds tell what the generator reaches, so all plans are fresh draws. */
const USUAL = ['--seed', 'floors', '--search', 'random', '--no-shrink', '--progress', 'none']
/** The second process. */
const AGAIN = ['--shard', '1/4', '--quiet', '--no-report']

const given = process.argv.slice(2)
const share = given.includes('--share') ? Number(given.splice(given.indexOf('--share'), 2)[1]) : 1
if (!Number.isInteger(share) || share < 1) {
  console.error('error: --share takes a whole number from 1 on\nhint: --share 10 runs a tenth of the trials')
  process.exit(64)
}
const campaigns = /--metadata[ =]zookeeper/.test(given.join(' ')) ? WITH_ZOOKEEPER : CAMPAIGNS

function thresholdsOfShare(path) {
  if (share === 1) return path
  const entries = Object.entries(JSON.parse(readFileSync(path, 'utf8')))
  const scaled = join(folder, 'thresholds.json')
  writeFileSync(
    scaled,
    JSON.stringify(Object.fromEntries(entries.map(([mark, least]) => [mark, Math.floor(least / share / 2)]))),
  )
  return scaled
}

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-campaign-'))
try {
  for (const { workloads, seeds, thresholds } of campaigns) {
    const flags = [...workloads, '--seeds', String(Math.ceil(seeds / share)), ...USUAL, ...given]
    const required = given.includes('--seeds') ? [] : ['--require-marks', thresholdsOfShare(thresholds)]
    const first = await digestsOf(process.execPath, [...flags, ...required], join(folder, '1.jsonl'), 'inherit')
    const second = await digestsOf(process.execPath, [...flags, ...AGAIN], join(folder, '2.jsonl'))
    const repeated = new Map([...first.digests].filter(([index]) => second.digests.has(index)))
    const differing = differences(repeated, second.digests)
    console.log(
      `${first.digests.size} trials, ${second.digests.size} of them in two processes: ${differing.length === 0 ? 'the same digests' : `${differing.length} differ: ${differing.slice(0, 20).join(', ')}`}`,
    )
    const code =
      first.code !== 0 ? first.code : differing.length > 0 || second.code !== 0 || second.digests.size === 0 ? 3 : 0
    if (code !== 0) process.exitCode = code
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}
