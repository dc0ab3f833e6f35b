/**
 * Services with kafkajs as they are, in calm trials: what is checked, when they have finished, and how they restart.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import type { ServiceDefinition } from '../../src/service/definition/definition.ts'
import { defineService } from '../../src/index.ts'
import { runTrials } from '../../src/api/vitest/index.ts'
import { GUARD, LONG } from '../long.ts'

const out = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(out, { recursive: true, force: true }))

/** Runs one trial without faults. @returns `valid`, with the virtual seconds; or what was found */
async function outcome(moods: string, given: Partial<ServiceDefinition> = {}): Promise<string> {
  const workload = defineService({
    name: 'copier',
    entry: './programs/copier.cjs',
    instances: 1,
    feeds: [{ name: 'orders', partitions: 1 }],
    writes: [{ name: 'bills', partitions: 1 }],
    records: [8, 8],
    ...given,
    env: { MOODS: moods, ...given.env },
  })
  try {
    const totals = await runTrials({ workload, seed: 'x', seeds: 1, shrinkBudget: 0, faults: [], out })
    return totals.valid === 1 ? 'valid' : JSON.stringify(totals)
  } catch (error) {
    return (error as Error).message
  }
}

describe('a service without a check', () => {
  it('is valid when each record leaves one trace', async () => {
    expect(await outcome('')).toBe('valid')
  })

  it('has not handled a record that it has only reported to Sentry', GUARD, async () => {
    const text = await outcome('drops reports')
    expect(text).toMatch(/never-handled +Record 100000\d .*orders/)
    expect(text).not.toContain('envelope')
  })

  it('proves nothing when it has called a native add-on, although it catches the error', LONG, async () => {
    const addOn = join(out, 'hash.node')
    writeFileSync(addOn, '')
    const text = await outcome('hashes', { env: { ADD_ON: addOn } })
    expect(text).toContain('1 of 1 trials are unknown')
    expect(text).toMatch(/copier\.cjs.*hash\.node \(hash\)/)
  })

  it('is told which record it has handled twice', LONG, async () => {
    const text = await outcome('doubles')
    expect(text).toContain('FAIL handled-twice')
    // Nothing was delivered again, so this is no price of at-least-once delivery. Only its sink can accept it.
    expect(text.replace(/^ +accept .*/m, '')).not.toContain('allowed')
  })

  it('may write a record back to its own topic, with all headers, to try again later', LONG, async () => {
    expect(await outcome('tries-again')).toBe('valid')
  })

  it('proves nothing when it never got a record, and the reason is what it logged last', GUARD, async () => {
    const text = await outcome('', { env: { KAFKA_BROKERS: '' } })
    expect(text).toContain('1 of 1 trials are unknown')
    expect(text).toMatch(
      /no service ever got a record: an instance of copier ended .*exit code 1: .*KAFKA_BROKERS is missing/,
    )
  })
})

describe('a service with TLS and SASL', () => {
  const login = (mechanism: string, password: string): Promise<string> =>
    outcome('', { env: { SASL: JSON.stringify({ mechanism, username: 'copier', password }) } })

  it('logs in with any password for PLAIN, and with the one of trials for SCRAM', LONG, async () => {
    expect(await login('plain', 'mine')).toBe('valid')
    expect(await login('scram-sha-512', 'secret')).toBe('valid')
  })

  it('is told which password SCRAM takes', LONG, async () => {
    expect(await login('scram-sha-256', 'mine')).toContain("SCRAM with the password 'secret'")
  })
})

describe('what counts as handled', () => {
  it('is not owed from before the group began, which is the default of kafkajs', LONG, async () => {
    expect(await outcome('begins-at-the-end', { records: [60, 60] })).toBe('valid')
  })

  it('is no question to another system, which changes nothing there', LONG, async () => {
    expect(await outcome('only-asks')).toContain('no record had a side effect in any trial of copier')
  })

  it('may be in a topic that `writes` does not name: the message says so', LONG, async () => {
    expect(await outcome('', { writes: [] })).toContain("add to `sinks`: 'topic bills': {}")
  })
})

describe('the end of a trial', () => {
  it('waits for a handler that sleeps', LONG, async () => {
    expect(await outcome('sleeps')).toBe('valid')
  })

  it('kills a service that ignores SIGTERM', LONG, async () => {
    expect(await outcome('ignores-sigterm')).toBe('valid')
  })

  it('waits until a service that has exited is started again', LONG, async () => {
    expect(await outcome('exits', { allowed: ['handled-twice'] })).toBe('valid')
    expect(await outcome('exits', { restart: 'on-failure', allowed: ['handled-twice'] })).toBe('valid')
  })

  it('reports a service that is not started again, or that exits for ever, as one without progress', LONG, async () => {
    for (const text of [await outcome('exits', { restart: 'never' }), await outcome('is-poisoned')]) {
      expect(text).toMatch(/no-progress +The services never finished all records of orders-0/)
      expect(text).toMatch(/copier ended .*exit code/)
    }
  })

  it('reports another program that dies at every start, unless it is never started again', LONG, async () => {
    const dies = { entry: './programs/copier.cjs', env: { KAFKA_BROKERS: '' } }
    const text = await outcome('', { services: { prices: dies } })
    expect(text).toMatch(/no-progress +The services did not stay up: all processes of prices ended with an error/)
    expect(text).toMatch(/prices ended \d+ times, at last with exit code 1: .*KAFKA_BROKERS is missing/)
    expect(await outcome('', { services: { prices: { ...dies, restart: 'never' } } })).toBe('valid')
  })
})

it('runs the modules of `preload` before the entry', LONG, async () => {
  const first = join(out, 'first.cjs')
  writeFileSync(first, "process.env.KAFKA_BROKERS = 'broker-1:9092'")
  expect(await outcome('', { env: { KAFKA_BROKERS: '' }, preload: [first] })).toBe('valid')
})
