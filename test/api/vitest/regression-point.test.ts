/** The regression test that a failure of a service offers, and pins after the feeds of the service have changed. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { ReportModel } from '../../../reports/report-model.ts'
import type { Fault } from '../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { experimentsAt } from '../../../src/plan/sweep/at-request.ts'
import { experimentText } from '../../../src/plan/sweep/experiment.ts'
import { pointOfName, scenarioOf } from '../../../src/plan/sweep/scenario.ts'
import { traceRun } from '../../../src/replay/failure-report.ts'
import { findRegressionPoint } from '../../../src/replay/regression-point.ts'
import { reproduceLines } from '../../../src/replay/reproduce-lines.ts'
import { findReproduction } from '../../../src/replay/reproduction.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { tokenOf } from '../../../src/trial/input/resolve-token.ts'
import { planOfSeed } from '../../../src/trial/users/scenario-trial.ts'
import { replayToken, runTrials } from '../../../src/api/vitest/index.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

const mailerWith = (MISTAKE: string, feeds = ['orders']) =>
  defineService({
    name: 'mailer',
    entry: fileURLToPath(new URL('../../service/programs/mailer.cjs', import.meta.url)),
    env: { MISTAKE, MAIL_URL: 'http://mail.example.com' },
    feeds: feeds.map(name => ({ name })),
    records: [6, 6],
    sinks: { 'host mail.example.com': {} },
  })
const fixed = mailerWith('')
const faulty = mailerWith('gives-up')
const SEND = { workload: 'mailer', at: 'POST /send' }
const OPTIONS = { ...DEFAULT_GENERATE_OPTIONS, workload: 'mailer' }

describe('the option `at`', () => {
  it('selects both sides of a request, for each feed or for one', () => {
    const names = ['before POST /a for x', 'after POST /a for x', 'before POST /a for y', 'before POST /a #2 for y']
    const cuts = (at: string) => experimentsAt(at, names.map(pointOfName), ['cut']).map(experimentText)
    expect(cuts('POST /a')).toEqual(names.slice(0, 3).map(name => `cut ${name}`))
    expect(cuts('POST /a for y')).toEqual(['cut before POST /a for y'])
  })

  it('is in the offered test, with what the failure needs', () => {
    const point = { workload: 'mailer', at: 'POST /send', conditions: 'backlog=9', variant: 'shared:value.id' }
    const run = { home: { config: 'a.ts' }, target: 'a.json', anomaly: 'never-handled', expect: 'valid', point }
    expect(reproduceLines(run).vitest).toContain(
      "runTrials({ workload: 'mailer', config: 'a.ts', at: 'POST /send', conditions: 'backlog=9', variant: 'shared:value.id' })",
    )
  })

  it('fails with the bug, whose report offers the same request', LONG, async () => {
    const out = emptyFolder()
    const test = runTrials({ workload: faulty, at: 'POST /send', faults: ['kill', 'refuse'], shrink: false, out })
    await expect(test).rejects.toThrow(/FAIL never-handled/)
    const folder = join(out, readFileSync(join(out, 'latest'), 'utf8').trim())
    const { reproduce } = JSON.parse(readFileSync(join(folder, 'report.json'), 'utf8')) as ReportModel
    expect(reproduce.point).toEqual(SEND)
    expect(reproduce.vitest).toContain("runTrials({ workload: faulty, at: 'POST /send' })")
  })

  it('passes with the fix, after a trial for each fault', LONG, async () => {
    expect(await runTrials({ workload: fixed, at: 'POST /send' })).toMatchObject({ trials: 9, valid: 9 })
  })

  it('fails and lists the current requests if its own is gone', LONG, async () => {
    await expect(runTrials({ workload: faulty, at: 'POST /mail' })).rejects.toMatchObject({
      code: 'config',
      message: expect.stringContaining('POST /send'),
    })
    const unfit = runTrials({ workload: faulty, at: 'POST /send', faults: ['move-leader'] })
    await expect(unfit).rejects.toMatchObject({ code: 'usage' })
  })

  it('is refused for a workload that is no service', async () => {
    await expect(runTrials({ workload: 'produce-consume', at: 'POST /send' })).rejects.toMatchObject({ code: 'usage' })
  })
})

describe('a failure by a random fault', LONG, () => {
  const outage = async () => {
    const plan = await planOfSeed('a', { ...OPTIONS, scenario: scenarioOf('refuse before POST /send') }, faulty)
    return { ...plan, faults: plan.faults.map((fault): Fault => ({ ...fault, when: { at: 0 } })) }
  }

  it('names the write that the fault has hit, unless the sweep does not show the failure there', async () => {
    const plan = await outage()
    const lasting = plan.faults.map(one => ({ ...one, action: { ...one.action, durationUs: 40_000_000 } }))
    const run = await traceRun({ plan: { ...plan, faults: lasting }, token: undefined }, faulty)
    expect(run.finding?.anomaly).toBe('never-handled')
    expect(await findRegressionPoint(run, faulty)).toEqual(SEND)
    const other = { ...run, finding: { ...run.finding!, anomaly: 'wrong-state' } }
    expect(await findRegressionPoint(other, faulty)).toBeUndefined()
  })
})

describe('a pin', () => {
  const plan = generatePlan('a', { ...OPTIONS, families: [] }, fixed)
  const token = tokenOf(plan, { events: '0', history: '0', eventCount: 0 }, undefined)!

  it('finds its feed by name, and gets the topic of a new feed', async () => {
    const { plan: bound } = await findReproduction(token, [mailerWith('', ['reviews', 'orders'])])
    expect(new Set(bound.operations.flatMap(one => (one.f === 'send' ? one.feedIndex : [])))).toEqual(new Set([1]))
    expect(bound.topics.map(({ name }) => name)).toEqual(['orders', 'reviews'])
  })

  it('keeps its plan while the feeds are the same', async () => {
    const { plan: bound } = await findReproduction(token, [fixed])
    expect([bound.operations, bound.topics]).toEqual([plan.operations, plan.topics])
  })

  it('gets an error and no verdict if its feed is gone', async () => {
    const file = join(emptyFolder(), 'a.trial.json')
    writeFileSync(file, JSON.stringify({ format: plan.format, plan }))
    for (const pin of [token, file])
      await expect(replayToken(pin, { expect: 'valid', workloads: [mailerWith('', ['sales'])] })).rejects.toMatchObject(
        {
          code: 'config',
          message: expect.stringContaining("'orders'"),
        },
      )
  })
})
