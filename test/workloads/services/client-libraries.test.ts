import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import type { CheckResult, Finding } from '../../../checkers/contract.ts'
import { excuseClients, readableCodecs, type Sight } from '../../../workloads/services/client-libraries.ts'

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** @returns the entry of a project that has installed these packages */
function project(name: string, packages: Readonly<Record<string, string>>): string {
  for (const [dependency, version] of Object.entries(packages)) {
    const file = join(folder, name, 'node_modules', dependency, 'package.json')
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, JSON.stringify({ name: dependency, version }))
  }
  return join(folder, name, 'src', 'main.js')
}

const withKafkajs = project('a', { kafkajs: '2.2.4' })
const withSnappy = project('b', { kafkajs: '2.2.4', 'kafkajs-snappy': '1.1.0', snappyjs: '0.6.1' })
const withPlatformatic = project('c', { '@platformatic/kafka': '1.35.0', '@platformatic/wasm-utils': '0.2.1' })

describe('codecs of a plan', () => {
  it('are those that all clients of the project read', () => {
    expect(readableCodecs([withKafkajs])).toEqual(['none', 'gzip'])
    expect(readableCodecs([withSnappy])).toEqual(['none', 'gzip', 'snappy'])
    expect(readableCodecs([withPlatformatic])).toEqual(['none', 'gzip', 'lz4'])
    expect(readableCodecs([withPlatformatic, withSnappy])).toEqual(['none', 'gzip'])
    expect(readableCodecs([join(folder, 'd', 'main.js')])).toEqual(['none', 'gzip'])
  })

  it('include snappy for @platformatic/kafka only if it knows the frames that Java writes', () => {
    const entry = project('e', { '@platformatic/kafka': '2.15.0', '@platformatic/wasm-utils': '0.3.0' })
    const protocol = join(folder, 'e/node_modules/@platformatic/kafka/dist/protocol')
    mkdirSync(protocol, { recursive: true })
    writeFileSync(join(protocol, 'compression.js'), 'const xerialSnappyHeader = []')
    expect(readableCodecs([entry])).toEqual(['none', 'gzip', 'snappy', 'lz4'])
  })
})

function judged(anomaly: string, entry: string, ...sights: readonly Sight[]): CheckResult {
  const finding: Finding = {
    anomaly,
    checker: 'billing',
    status: 'bad',
    title: 'A title.',
    guarantee: null,
    evidence: null,
    steps: [],
    contradiction: 'It is wrong.',
  }
  const counts = { [anomaly]: 1 }
  const result: CheckResult = { checker: 'billing', verdict: 'invalid', findings: [finding], counts, bad: counts }
  return excuseClients(result, new Map([[entry, new Set(sights)]]))
}

describe('a finding that a fault of a client explains', () => {
  it('is known, and names the client, its version and where the fault is described', () => {
    const { verdict, findings } = judged('no-progress', withKafkajs, 'silent connection')
    expect(verdict).toBe('valid')
    expect(findings[0]).toMatchObject({
      status: 'known',
      known: { mend: 'kafkajs 2.2.4', link: 'https://github.com/tulios/kafkajs/pull/1783' },
    })
    expect(findings[0]!.contradiction).toContain('A known fault of kafkajs 2.2.4 struck in this trial')
  })

  it('stays a failure, and names the fault, when the service can prevent it', () => {
    const { verdict, findings } = judged('handled-twice', withKafkajs, 'retry to another partition')
    expect(verdict).toBe('invalid')
    expect(findings[0]!.contradiction).toContain('a key or a partition prevents that')
    expect(judged('no-progress', withKafkajs, 'retry to another partition').findings[0]!.contradiction).toBe(
      'It is wrong.',
    )
  })

  it('stays a failure when that client has no such fault, or when it cannot have caused the anomaly', () => {
    expect(judged('handled-twice', withPlatformatic, 'two aborted transactions').verdict).toBe('valid')
    expect(judged('handled-twice', withKafkajs, 'two aborted transactions').verdict).toBe('invalid')
    expect(judged('never-handled', withKafkajs, 'silent connection').verdict).toBe('invalid')
    expect(judged('never-handled', withPlatformatic, 'two aborted transactions').verdict).toBe('invalid')
    expect(judged('never-handled', withPlatformatic).verdict).toBe('invalid')
  })

  it("stays a failure when a user's own check reports it, and names the fault", () => {
    const { verdict, findings } = judged('lost-bill', withKafkajs, 'silent connection')
    expect(verdict).toBe('invalid')
    expect(findings[0]!.contradiction).toContain('A known fault of kafkajs 2.2.4 struck in this trial')
  })
})
