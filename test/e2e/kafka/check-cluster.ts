/**
 * `npm run test:e2e -- cluster`: real brokers give the answers of `trial guarantees FILE` for a loss, its fix, a stop
 * and a survival, and a large cluster is answered in time.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import type { ClusterReport } from '../../../reports/cluster/cluster-report.ts'
import { check, counts } from '../../../scripts/check-report.ts'
import type { ComparedAnswers } from '../../../src/campaign/subjects/cluster-config/real-answers.ts'
import { broker, combined, described } from '../../formats/cluster/server-files.ts'

const { parts } = new Command('check-cluster')
  .option('--parts <LIST>', 'real, large', 'real,large')
  .parse()
  .opts<{ parts: string }>()

const LARGE_LIMIT_MS = 300_000
const cwd = mkdtempSync(join(tmpdir(), 'check-cluster-'))

function trial<T>(...args: readonly string[]): T {
  const options = { cwd, encoding: 'utf8', maxBuffer: 1 << 26 } as const
  const { stdout, stderr } = spawnSync(
    process.execPath,
    [resolve('bin/trial.js'), ...args, '--reporter', 'json'],
    options,
  )
  if (stdout === '') throw new Error(stderr)
  return JSON.parse(stdout) as T
}

function answers(files: readonly string[], ...flags: readonly string[]): ClusterReport {
  for (const [index, text] of files.entries()) writeFileSync(join(cwd, `file-${index}`), text)
  return trial('guarantees', ...files.map((_, index) => `file-${index}`), ...flags)
}

const replicas = (count: number, minIsr: number): string[] => [
  `default.replication.factor=${count}`,
  `offsets.topic.replication.factor=${count}`,
  `min.insync.replicas=${minIsr}`,
]
const TWO = [1, 2].map(id => broker(id, ...replicas(2, 1)))
const THREE = [1, 2, 3].map(id => broker(id, ...replicas(3, 2)))
const COMBINED = [1, 2, 3].map(id => combined(id, ...replicas(3, 2)))
const CELLS = [
  ['a loss', TWO, [], 'maintenance-disk', 'lost stop'],
  ['its fix', THREE, [], 'maintenance-disk', 'kept stop'],
  ['a stop', COMBINED, ['--rack', '1=north,2=north,3=south'], 'rack-power', 'kept stop'],
  ['a survival', COMBINED, [], 'broker-power', 'kept continue'],
] as const

for (const [name, files, flags, kind, expected] of parts.includes('real') ? CELLS : [])
  await check(`real brokers agree on ${name}`, async () => {
    const { token } = answers(files, '--no-advice', ...flags).rows.find(row => row.kind === kind)!
    const { agrees, reason, topics } = trial<ComparedAnswers>('confirm', token!, '--tries', '2')
    const { records, writes } = topics[0]!.real
    if (agrees !== true || `${records.outcome} ${writes.outcome}` !== expected) throw new Error(reason)
    return reason
  })

/** Five classes of 400 topics with 12 partitions, whose replicas are in different racks. */
function largeTopics(): string {
  const classes = [
    [3, ''],
    [3, 'min.insync.replicas=1'],
    [2, 'min.insync.replicas=1'],
    [1, ''],
    [3, 'flush.messages=1'],
  ] as const
  const topics = Array.from({ length: 2_000 }, (_, topic) => {
    const [count, configs] = classes[topic % classes.length]!
    const list = (partition: number): number[] =>
      Array.from({ length: count }, (_, replica) => 1 + ((topic + partition + replica * (1 + 3 * (topic % 7))) % 30))
    return described(
      `t${topic}`,
      Array.from({ length: 12 }, (_, partition) => list(partition).join()),
      configs,
    )
  })
  return topics.join('')
}

if (parts.includes('large'))
  await check('30 brokers and 2 000 topics', async () => {
    const brokers = Array.from({ length: 30 }, (_, index) =>
      broker(index + 1, `broker.rack=z${index % 3}`, ...replicas(3, 2)),
    )
    const began = Date.now()
    const { classes, reduced } = answers([...brokers, largeTopics()], '--rack', 'c1=z0,c2=z1,c3=z2', '--release', '4.1')
    const ms = Date.now() - began
    const summary = `${classes.length} classes on at most ${reduced.brokers} brokers, in ${Math.round(ms / 1_000)} s`
    if (classes.length !== 7 || ms > LARGE_LIMIT_MS) throw new Error(summary)
    return summary
  })

rmSync(cwd, { recursive: true })
console.log(`${counts.passed} checks passed, ${counts.failed} failed`)
process.exitCode = counts.failed === 0 ? 0 : 1
