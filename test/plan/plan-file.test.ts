/**
 * Tests plan files: reading returns the plan that was written. Any other input is rejected with one sentence and a
 * hint.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { toJson } from '../../src/replay/run-store/write-artifacts.ts'
import { writeWhole } from '../../src/base/files/write-file.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { parsePlanFile, readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { lostTargets } from '../../src/stored/plans/plan-problems.ts'
import { defineWorkload } from '../../workloads/user/define-workload.ts'
import { copyExactlyOnce } from '../../workloads/pipeline-workload.ts'
import { shareQueue } from '../../workloads/share-queue.ts'
import { SMALL, drawnPlans } from './fixture.ts'
import { itScaled } from '../long.ts'

const folder = mkdtempSync(join(tmpdir(), 'plan-file-'))
afterAll(() => rmSync(folder, { recursive: true }))

const FILE = {
  format: 1,
  build: 'abc',
  plan: SMALL,
  digests: { events: '1', history: '2', eventCount: 3 },
  checkpoints: ['1'],
}

// Content of a damaged file, which has no type.
type Damaged = any // eslint-disable-line @typescript-eslint/no-explicit-any

function refusal(text: string): TrialError {
  try {
    parsePlanFile(text, 'x.trial.json')
  } catch (error) {
    expect(error).toBeInstanceOf(TrialError)
    return error as TrialError
  }
  throw new Error('it was taken')
}

function refusalOf(damage: (plan: Damaged) => void): TrialError {
  const plan = structuredClone(SMALL) as Damaged
  damage(plan)
  return refusal(JSON.stringify({ ...FILE, plan }))
}

describe('a plan file', () => {
  it('gives back what was written', () => {
    const path = join(folder, 'whole.trial.json')
    for (const plan of [SMALL, ...drawnPlans(4)]) {
      writeWhole(path, toJson({ ...FILE, plan }))
      expect(readPlanFile(path)).toEqual({ ...FILE, plan })
    }
  })

  it('needs no digests', () => {
    expect(parsePlanFile(JSON.stringify({ format: 1, build: 'abc', plan: SMALL }), 'x')).toEqual({
      format: 1,
      build: 'abc',
      plan: SMALL,
    })
  })

  it.each([{ digests: null }, { checkpoints: 7 }, { expect: { verdict: 7 } }, { realKafka: {} }])(
    'is refused with the name of a damaged field: %j',
    damage => {
      const { message } = refusal(JSON.stringify({ ...FILE, ...damage }))
      expect(message).toContain(`has a damaged field ${Object.keys(damage)[0]}`)
    },
  )

  it('is read as Windows saves it, and refused with the cause when it is no text', () => {
    const text = toJson({ ...FILE, note: 'Größe' })
    const path = join(folder, 'saved.trial.json')
    const little = Buffer.from(text, 'utf16le')
    const big = Buffer.from(little).swap16()
    const mark = Buffer.from([0xff, 0xfe])
    for (const bytes of [
      `\ufeff${text}`,
      Buffer.concat([mark, little]),
      Buffer.concat([Buffer.from([0xfe, 0xff]), big]),
    ]) {
      writeFileSync(path, bytes)
      expect(readPlanFile(path)).toEqual({ ...FILE, note: 'Größe' })
    }
    writeFileSync(path, text, 'latin1')
    expect(() => readPlanFile(path)).toThrow(`'${path}' is not UTF-8 text`)
  })

  it('cut off anywhere is refused', () => {
    const text = toJson(FILE).trimEnd()
    for (let end = 0; end < text.length; end += 97) {
      expect(refusal(text.slice(0, end))).toMatchObject({
        code: 'input',
        message: expect.stringMatching(/^'x\.trial\.json' is not JSON: /),
        hint: expect.stringContaining('cut off'),
      })
    }
  })

  it.each([
    ['a comment', toJson(FILE).replace('"plan"', '// mine\n  "plan"'), 4],
    ['NaN', '{\n"format":\nNaN,\n"plan": {}}', 3],
    ['a comma too many', toJson(FILE).replace('"eventCount": 3', '"eventCount": 3,'), undefined],
  ])('with %s is refused with what JSON does not allow, and the line', (_, text, line) => {
    expect(refusal(text)).toMatchObject({
      message: expect.stringMatching(line === undefined ? /line \d+/ : `line ${line}`),
      hint: 'JSON allows no comments, no comma after the last element, and no NaN',
    })
  })

  it.each(['null', '3', '"text"', '[]', '{}', '{"format":1,"plan":null}', '{"format":1,"plan":7}'])(
    'that is %s contains no plan',
    text => {
      expect(refusal(text)).toMatchObject({
        code: 'input',
        message: "'x.trial.json' contains no plan",
        hint: expect.stringContaining('format, build, plan and digests'),
      })
    },
  )

  it('without one of the fields of a plan is refused by its name', () => {
    const { format: _, seed: _seed, beyondBudget: _beyond, ...needed } = SMALL
    for (const field of Object.keys(needed)) {
      const plan: Record<string, unknown> = { ...SMALL }
      delete plan[field]
      expect(refusal(JSON.stringify({ ...FILE, plan })), field).toMatchObject({
        code: 'input',
        message: expect.stringContaining(`plan.${field} `),
      })
      expect(refusal(JSON.stringify({ ...FILE, plan: { ...SMALL, [field]: true } })), field).toMatchObject({
        code: 'input',
      })
    }
    expect(
      refusal(JSON.stringify({ ...FILE, plan: { ...SMALL, cluster: { ...SMALL.cluster, servers: [] } } })).message,
    ).toContain('plan.cluster.servers is []')
  })

  itScaled('of any plan that is drawn is taken', 60, count => {
    for (const plan of [...drawnPlans(count), ...drawnPlans(count / 3, { faultRate: 'high', profile: 'clock-skew' })])
      expect(parsePlanFile(JSON.stringify({ ...FILE, plan }), 'x').plan).toEqual(plan)
    for (const workload of [shareQueue, copyExactlyOnce]) {
      const drawn = generatePlan('1', { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name }, workload)
      expect(parsePlanFile(JSON.stringify({ ...FILE, plan: drawn }), 'x').plan).toEqual(drawn)
    }
    const mine = defineWorkload({ name: 'mine', clients: { copy: () => Promise.resolve() } })
    const plan = generatePlan('1', { ...DEFAULT_GENERATE_OPTIONS, workload: 'mine' }, mine)
    expect(plan.operations.map(({ f }) => f)).toContain('run')
    expect(parsePlanFile(JSON.stringify({ ...FILE, plan }), 'x').plan).toEqual(plan)
  })

  it.each<[string, (plan: Damaged) => void]>([
    [
      'plan.cluster.servers[0].nodeId is missing; it must be a whole number from 0 to 2147483647',
      plan => (plan.cluster.servers[0] = {}),
    ],
    [
      "plan.cluster.servers[1].roles is 'broker'; it must be a list with 1 to 2 elements",
      plan => (plan.cluster.servers[1].roles = 'broker'),
    ],
    ['plan.cluster.servers has no broker or no controller', plan => plan.cluster.servers.pop()],
    ['plan.cluster.server is missing; it must be an object', plan => delete plan.cluster.server],
    [
      "plan.cluster.server.logSegmentBytes is '1'; it must be a whole number of at least 0",
      plan => (plan.cluster.server.logSegmentBytes = '1'),
    ],
    [
      "plan.cluster.server.share.groupShareMaxSize is '1'; it must be a whole number of at least 1",
      plan => (plan.cluster.server.share = { groupShareMaxSize: '1' }),
    ],
    ['plan.topics is []; it must be a list with 1 to 10000 elements', plan => (plan.topics = [])],
    [
      'plan.topics[1].partitions is 0; it must be a whole number from 1 to 10000',
      plan => (plan.topics[1].partitions = 0),
    ],
    [
      "plan.topics[0] cannot be created: 'a' has replicationFactor: 3, and there are 2 brokers",
      plan => (plan.topics[0].replicationFactor = 3),
    ],
    ['plan.clients[0].config is missing; it must be an object', plan => delete plan.clients[0].config],
    [
      'plan.clients[0].config.groupId is missing; it must be a text that is not empty',
      plan =>
        (plan.clients[0] = {
          host: 'client-1',
          kind: 'share',
          deliveryLimit: 5,
          lockMs: 1,
          isReadCommitted: false,
          config: {},
        }),
    ],
    ['plan.clients[0].config.acks is 7; it must be 0, 1 or, for all, -1', plan => (plan.clients[0].config.acks = 7)],
    ['plan.operations[0] is null; it must be an object', plan => (plan.operations[0] = null)],
    [
      "plan.operations[1].f is 'constructor'; it must be one of send, consume,",
      plan => (plan.operations[1].f = 'constructor'),
    ],
    [
      "plan.operations[2].client is 'nobody'; it must be one of plan.clients: client-1, client-2, client-3",
      plan => (plan.operations[2].client = 'nobody'),
    ],
    [
      'plan.operations[3].at is -1; it must be a whole number from 0 to 86400000000',
      plan => (plan.operations[3].at = -1),
    ],
    ['plan.operations[6].spec.name is missing', plan => (plan.operations[6].spec = {})],
    ['plan.faults[0].when.at is missing; it must be a whole number of at least 0', plan => (plan.faults[0].when = {})],
    [
      "plan.faults[1].action.target.role is 'boss'; it must be one of subject,",
      plan => (plan.faults[1].action.target = { role: 'boss', pick: 0 }),
    ],
    [
      'plan.faults[1].action.durationUs is missing; it must be a whole number of at least 0',
      plan => delete plan.faults[1].action.durationUs,
    ],
    [
      "plan.faults[1].action.shape is 'star'; it must be one of one,",
      plan =>
        (plan.faults[1].action = {
          kind: 'partition',
          shape: 'star',
          direction: 'both',
          target: { host: 'broker-1' },
          durationUs: 1,
        }),
    ],
    [
      "plan.faults[1].action.kind is 'flood'; it must be one of partition,",
      plan => (plan.faults[1].action.kind = 'flood'),
    ],
    ["plan.defects[0] is 'toString'; it must be the id of a defect", plan => (plan.defects = ['toString'])],
    ['plan.fixes[0] is 1; it must be the id of a fix', plan => (plan.fixes = [1])],
    [
      'plan.latency.minUs is null; it must be a whole number from 0 to 86400000000',
      plan => (plan.latency.minUs = null),
    ],
    [
      "plan.interleaving.kind is 'always'; it must be one of off, random, pct",
      plan => (plan.interleaving.kind = 'always'),
    ],
    ['plan.choices.fired is missing; it must be a list', plan => (plan.choices = { mode: 'explicit' })],
    [
      "plan.timing.chaosUs is '1'; it must be a whole number from 0 to 86400000000",
      plan => (plan.timing.chaosUs = '1'),
    ],
    ["plan.wire is 'paper'; it must be objects or bytes", plan => (plan.wire = 'paper')],
  ])('is refused since %s', (problem, damage) => {
    expect(refusalOf(damage)).toMatchObject({
      code: 'input',
      message: expect.stringContaining(`the plan in 'x.trial.json' cannot run: ${problem}`),
    })
  })

  it.each<[string, (plan: Damaged) => void]>([
    [
      'plan.topics[0].partitions is 1000000000; it must be a whole number from 1 to 10000',
      plan => (plan.topics[0].partitions = 1e9),
    ],
    [
      'plan.topics have 10001 partitions together; at most 10000 are possible',
      plan => (plan.topics[0].partitions = 10_000),
    ],
    [
      'it must be a list with 1 to 50 elements',
      plan =>
        (plan.cluster.servers = Array.from({ length: 5_000 }, (_, id) => ({
          nodeId: id,
          host: `broker-${id}`,
          roles: ['broker', 'controller'],
          rack: null,
        }))),
    ],
    ['plan.cluster.servers[1].nodeId is 1, as for an earlier server', plan => (plan.cluster.servers[1].nodeId = 1)],
    [
      "plan.cluster.servers[1].host is 'broker-1', as for an earlier server or client",
      plan => (plan.cluster.servers[1].host = 'broker-1'),
    ],
    [
      "plan.clients[1].host is 'client-1', as for an earlier server or client",
      plan => (plan.clients[1].host = 'client-1'),
    ],
    [
      "plan.clients[0].host is 'client-drain', which is a machine of every trial; take another name",
      plan => (plan.clients[0].host = 'client-drain'),
    ],
    [
      "plan.clients[0].host is 'client-setup', which is a machine of every trial; take another name",
      plan => (plan.clients[0].host = 'client-setup'),
    ],
    [
      'plan.cluster.server.offsetsRetentionCheckIntervalMs is 0; it must be a whole number of at least 1',
      plan => (plan.cluster.server.offsetsRetentionCheckIntervalMs = 0),
    ],
    [
      'plan.operations[4].everyUs is 0; it must be a whole number from 1 to 86400000000',
      plan => (plan.operations[4].everyUs = 0),
    ],
    [
      'plan.operations[1].size is 1000000000000; it must be a whole number from 0 to 100000000',
      plan => (plan.operations[1].size = 1e12),
    ],
    ['plan.operations[1].id is 0, as for an earlier one', plan => (plan.operations[1].id = 0)],
    ['plan.faults[1].id is 0, as for an earlier one', plan => (plan.faults[1].id = 0)],
    [
      "plan.faults[0] aims at 'nobody'; possible are broker-1, broker-2, controller-101, client-1,",
      plan => (plan.faults[0].action.target.host = 'nobody'),
    ],
    [
      'plan.timing.settleUs is 10000000000000000; it must be a whole number from 0 to 86400000000',
      plan => (plan.timing.settleUs = 1e16),
    ],
    ['plan.timing.settleUs is null; it must be a whole number', plan => (plan.timing.settleUs = NaN)],
    ['plan.latency.minUs is 501; it must be at most maxUs, which is 500', plan => (plan.latency.minUs = 501)],
    ["plan.topics[1].name is 'a', as for an earlier topic", plan => (plan.topics[1].name = 'a')],
    [
      "plan.topics[0] cannot be created: the name 'a b<>/' has other characters",
      plan => (plan.topics[0].name = 'a b<>/'),
    ],
  ])('that could not run, or would never end, is refused at once: %s', (problem, damage) => {
    expect(refusalOf(damage).message).toContain(problem)
  })

  it('may hold a fault of a server that shrinking has removed, which it names', () => {
    const plan = structuredClone(SMALL) as Damaged
    plan.faults[0].action.target.host = 'broker-3'
    expect(lostTargets(parsePlanFile(JSON.stringify({ ...FILE, plan }), 'x').plan)).toEqual([
      { index: 0, host: 'broker-3' },
    ])
    plan.choices = { mode: 'drawn', delay: 0, delayMaxUs: 0, break: 0, tornWrite: 0 }
    expect(refusal(JSON.stringify({ ...FILE, plan })).message).toContain("aims at 'broker-3'")
    plan.faults[0].isMoment = true
    expect(lostTargets(parsePlanFile(JSON.stringify({ ...FILE, plan }), 'x').plan)).toEqual([])
  })

  it('of another format is refused as such', () => {
    expect(refusal(JSON.stringify({ ...FILE, format: 5 }))).toMatchObject({
      code: 'input',
      message: "'x.trial.json' has plan format 5, this version reads formats up to 4",
      hint: expect.stringContaining('version of kafka-trial'),
    })
    expect(refusal(JSON.stringify({ plan: SMALL })).message).toContain('plan format undefined')
  })

  it('that is not there, or is a folder, is refused', () => {
    for (const path of [join(folder, 'none'), folder]) {
      expect(() => readPlanFile(path)).toThrow(
        expect.objectContaining({
          name: 'TrialError',
          code: 'input',
          message: `cannot read '${path}'`,
          hint: expect.stringContaining('.trial.json'),
        }),
      )
    }
    writeFileSync(join(folder, 'binary'), new Uint8Array([0, 255, 1]))
    expect(() => readPlanFile(join(folder, 'binary'))).toThrow(expect.objectContaining({ code: 'input' }))
  })
})
