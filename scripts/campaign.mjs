/**
 * `npm run campaign`: runs the faithful build over 3 200 default trials: 2 000 of plain producing and consuming, and 1
 * 200 of all other workloads. Every trial must be valid, every coverage count must reach its coverage threshold, and a
 * second process that runs every fourth trial again must give the same digests.
 * Further flags are passed to all runs. With `--seeds`, coverage thresholds are not checked.
 */
import { mkdtempSync, rmSync } from 'node:fs'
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

/** Coverage thresholds tell what the generator reaches, so all plans are fresh draws. */
const USUAL = ['--seed', 'floors', '--search', 'random', '--no-shrink', '--progress', 'none']
/** The second process. */
const AGAIN = ['--shard', '1/4', '--quiet', '--report', 'never']

const given = process.argv.slice(2)
const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-campaign-'))
try {
  for (const { workloads, seeds, thresholds } of CAMPAIGNS) {
    const flags = [...workloads, '--seeds', seeds, ...USUAL, ...given]
    const required = given.includes('--seeds') ? [] : ['--require-marks', thresholds]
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
