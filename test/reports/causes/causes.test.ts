/** Tests that planted mistakes get their names, and that the same symptom without the evidence gets none. */
import { describe, expect, it } from 'vitest'
import { verdictHtml } from '../../../reports/page/sections/verdict-html.ts'
import { terminalDigest } from '../../../reports/text/terminal-digest.ts'
import type { Fault } from '../../../src/nemesis/fault.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { faultsAtWorkIn } from '../../../src/trial/coverage/faults-at-work.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import { LONG } from '../../long.ts'
import { KILL, run, sent, SERVICE, service } from '../planted-mistakes.ts'
import { LATE_WORK_MS } from '../../../src/service/hosting/traffic/late-work.ts'
import { REPEATED_CALLS } from '../../../checkers/catalogue/repeating-fixes.ts'

const checked = async (...given: Parameters<typeof run>) => (await run(...given)).result

/** The service has 8 s after the last fault, instead of 160. */
function hurried(workload = service()) {
  const base = baselinePlan(workload, 3)
  return [workload, { ...base, timing: { ...base.timing, settleUs: (LATE_WORK_MS + 10_000) * 1_000 } }] as const
}

const firstCall = (error: '503' | 'reset-after' | 'no-response'): Omit<Fault, 'id'> => ({
  when: { on: { kind: 'dependency-used', name: 'call' }, nth: 1, after: 0 },
  action: { kind: 'http-error', target: SERVICE, operation: 'call', error, once: true, durationUs: 0 },
})

const inCode = expect.stringMatching(/mistakes\.cjs:\d+$/)
const afterThirdCommit = { when: sent(ApiKey.OffsetCommit, 3, 30_000), action: KILL }

it('names a commit before the work, in the terminal and on the page, and counts the kill as tried', LONG, async () => {
  const { anomaly, causes, model, result } = await run('commits-first', [afterThirdCommit])
  expect({ anomaly, causes }).toMatchObject({
    anomaly: 'never-handled',
    causes: [
      { code: 'commit-before-work', source: inCode, evidence: { partition: 'orders-0', offset: 2, committed: 3 } },
    ],
  })
  expect(terminalDigest(model, '')).toContain(`  fix     ${causes[0]!.fix}`)
  expect(causes[0]!.fix).toContain(REPEATED_CALLS)
  expect(verdictHtml(model)).toContain('data-cause="commit-before-work"')
  expect(verdictHtml(model)).not.toContain('id="settings"')
  expect(model.verdict.accept).toBe('')
  expect(model.verdict.whatHappened.find(({ isDecisive }) => isDecisive)!.source).toBe(causes[0]!.source)
  expect(faultsAtWorkIn(result.marks)).toMatchObject({ kill: 1, pause: 0, deploy: 0 })
})

describe('a lost record', LONG, () => {
  it('has no named cause if the service drops it, although a kill follows its commit', async () => {
    expect(await run(['right', 'right', 'drops'], [afterThirdCommit])).toMatchObject({
      anomaly: 'never-handled',
      causes: [],
    })
  })

  it('is blamed on a send that was not awaited', async () => {
    const { causes } = await run(['right', 'does-not-await', 'right'], [])
    expect(causes).toMatchObject([{ code: 'write-not-awaited', source: inCode, evidence: { write: 'send' } }])
  })

  it('is blamed on a swallowed error', async () => {
    expect((await run(['right', 'swallows', 'right'], [])).causes).toMatchObject([
      { code: 'swallowed-error', evidence: { offset: 1, error: expect.stringMatching(/TOO_LARGE/) } },
    ])
  })

  it('is blamed on a status that the service has ignored', async () => {
    const { causes, model } = await run(['calls', 'right', 'right'], [firstCall('503')])
    expect(causes).toMatchObject([{ code: 'swallowed-error', evidence: { offset: 0, error: 'status 503' } }])
    // Until the commit, the record could have come again.
    const [call, commit] = model.verdict.whatHappened.filter(one => one.isOnChain && one.time !== undefined).slice(-2)
    expect([call!.isDecisive, commit!.isDecisive]).toEqual([undefined, true])
  })

  it('is blamed on the commit of a later record, if the process still retried it', async () => {
    const kill = { when: { at: 11_000_000 }, action: KILL }
    const failing = firstCall('503')
    const again = { ...failing, when: { ...failing.when, nth: 4 } }
    expect((await run('retries-aside', [failing, again, kill])).causes).toMatchObject([
      { code: 'commit-past-work', source: inCode, evidence: { offset: 0 } },
    ])
  })

  it('is blamed on work that was pending at SIGTERM', async () => {
    const deploy = { when: afterThirdCommit.when, action: { kind: 'deploy', target: SERVICE, gapUs: 1_000 } } as const
    expect((await run('defers', [deploy])).causes).toMatchObject([
      { code: 'dropped-at-sigterm', evidence: { hasListener: true, timers: [inCode] } },
    ])
  })

  it('is blamed on a response before the send, if it was a request', async () => {
    const requests = [{ method: 'POST', path: '/orders', body: (id: number) => ({ id }) }]
    const api = service({ feeds: [], requests, env: { IS_API: '1' } })
    const when = { on: { kind: 'service-responded' }, nth: 3, after: 5_000 } as const
    const { causes, result } = await run('', [{ when, action: KILL }], api)
    expect(causes).toMatchObject([{ code: 'response-before-write', evidence: { status: 202 } }])
    expect(faultsAtWorkIn(result.marks)).toMatchObject({ kill: 1 })
  })
})

describe('a repeated record', LONG, () => {
  const afterAll = { when: { at: 6_000_000 }, action: KILL }

  it('needs idempotence if a kill came between the write and its commit; its id may be in a header', async () => {
    const { anomaly, causes, story } = await run('in-header', [{ when: sent(ApiKey.Produce, 3, 100), action: KILL }])
    expect({ anomaly, causes }).toMatchObject({
      anomaly: 'handled-twice',
      causes: [
        { code: 'not-idempotent', fix: expect.stringContaining('at-least-once'), evidence: { place: 'topic bills' } },
      ],
    })
    expect(story).toMatch(/to bills-0\. broker-\d appends it at offset 3/)
  })

  it.each([{ allowed: ['handled-twice'] }, { sinks: { 'topic bills': { allowed: ['handled-twice'] } } }] as const)(
    "fails in spite of %j if the service commits the record's own offset",
    async options => {
      const { anomaly, causes, model } = await run('off-by-one', [afterAll], service(options))
      expect({ anomaly, causes }).toMatchObject({
        anomaly: 'commit-off-by-one',
        causes: [
          { code: 'commit-off-by-one', source: inCode, evidence: { offset: 2, committed: 2, group: 'billing' } },
        ],
      })
      expect(terminalDigest(model, '')).not.toContain('allowed')
    },
  )

  it('is not off by one if the service only left its last record uncommitted', async () => {
    const { anomaly, causes, result } = await run(['right', 'right', 'never-commits'], [afterAll])
    expect({ anomaly, causes }).toMatchObject({ anomaly: 'handled-twice', causes: [{ code: 'not-idempotent' }] })
    expect(faultsAtWorkIn(result.marks)).toMatchObject({ kill: 1 })
  })

  it('is blamed on the retry of a call that had taken effect', async () => {
    expect((await run(['retries-call', 'right', 'right'], [firstCall('reset-after')])).causes).toMatchObject([
      { code: 'retried-write', evidence: { offset: 0, error: 'ECONNRESET' } },
    ])
  })

  it('is blamed on a service that never commits', async () => {
    const never = service({ env: { HANDLER: 'never-commits' } })
    expect((await run('any', [afterAll], never)).causes).toMatchObject([{ code: 'never-commits' }])
  })

  it('fails in spite of `allowed` if the service never commits, but not for its last record alone', async () => {
    const allowing = service({ allowed: ['handled-twice'] })
    const kill = { when: { at: 12_000_000 }, action: KILL }
    const never = service({ allowed: ['handled-twice'], env: { HANDLER: 'never-commits' } })
    expect(await run('any', [kill], never)).toMatchObject({
      anomaly: 'never-commits',
      causes: [{ code: 'never-commits' }],
    })
    expect((await checked(['right', 'right', 'never-commits'], [kill], allowing)).verdict).toBe('valid')
  })

  it('is not `never-commits` if the baseline has a commit', async () => {
    // The records of the baseline have other keys, so the service commits them.
    const kills = [{ when: { at: 12_000_000 }, action: KILL }]
    expect((await checked('never-commits', kills, service({ allowed: ['handled-twice'] }))).verdict).toBe('valid')
    expect((await run('never-commits', kills)).causes).toMatchObject([{ code: 'not-idempotent' }])
  })

  it('is blamed on a handler that is slower than the session, but not if a pause made it so', async () => {
    // As long as one of its fetchers has no records, kafkajs sends heartbeats.
    const wide = service({ feeds: [{ name: 'orders', partitions: 3 }] })
    expect((await run('is-slow', [], wide)).causes[0]).toMatchObject({
      code: 'handler-slower-than-session',
      evidence: { group: 'billing', sessionTimeoutMs: 6_000 },
    })
    const pause = { kind: 'pause', target: SERVICE, durationUs: 7_000_000 } as const
    const paused = await run('right', [{ when: sent(ApiKey.Produce, 1, 100), action: pause }])
    // kafkajs stops the consumer whose commit by hand is refused.
    expect(paused.causes).toMatchObject([{ code: 'consumer-stopped' }])
  })
})

it('names two records of one key that are processed concurrently', LONG, async () => {
  const check = () => [{ anomaly: 'out-of-order', title: 'Record 1000002 came before record 1000001.' }]
  expect((await run(['takes-its-time', 'right', 'right'], [], service({ check }))).causes).toMatchObject([
    { code: 'key-in-parallel', evidence: { id: 1_000_001, laterId: 1_000_002 } },
  ])
})

it('notes a call without a timeout, and fails it beyond `limits`; one that gives up passes', LONG, async () => {
  const silent = [firstCall('no-response')]
  const limited = service({ limits: { waitMs: 200_000 } })
  const notesOf = ({ results }: TrialResult) => results.flatMap(({ notes = [] }) => notes.map(({ kind }) => kind))
  const patient = await checked('retries-call', silent)
  expect([patient.verdict, notesOf(patient)]).toEqual(['valid', ['call']])
  expect(await run('retries-call', silent, limited)).toMatchObject({
    anomaly: 'waited-too-long',
    causes: [{ code: 'call-without-timeout', evidence: { call: 'POST http://crm.test/orders' } }],
  })
  const twin = await checked('calls-with-timeout', silent, limited)
  expect([twin.verdict, notesOf(twin)]).toEqual(['valid', []])
})

describe('a service without progress', LONG, () => {
  it('gets a cause with the call that never returned', async () => {
    expect((await run(['waits', 'right', 'right'], [firstCall('no-response')], ...hurried())).causes).toMatchObject([
      { code: 'never-returns', evidence: { offset: 0, operation: 'call', text: 'POST http://crm.test/orders' } },
    ])
  })

  it('does not blame the record if the error of a fault has stopped the consumer', async () => {
    expect((await run('calls', [firstCall('reset-after')])).causes).toMatchObject([
      {
        code: 'consumer-stopped',
        source: inCode,
        evidence: { error: expect.stringMatching(/fetch failed|ECONNRESET/) },
      },
    ])
  })

  it.each([
    ['seeks-back', 3],
    ['seeks-back-uncommitted', null],
  ])('is stopped early if it %s without end', async (key, committed) => {
    const { anomaly, causes } = await run(['right', 'right', key], [])
    expect({ anomaly, causes }).toMatchObject({
      anomaly: 'no-progress',
      causes: [{ code: 'position-not-advanced', evidence: { partition: 'orders-0', offset: 2, committed } }],
    })
    expect(causes[0]!.evidence['rounds']).toBeLessThan(500)
  })

  it('is not one that is slow, and makes progress', async () => {
    expect((await checked('takes-long', [], ...hurried())).verdict).toBe('valid')
  })

  it('gets a cause with the exception that only NestJS has logged', async () => {
    expect((await run(['right', 'throws-as-nest', 'right'], [], ...hurried())).causes).toMatchObject([
      { code: 'poison-record', evidence: { offset: 1, error: 'QueryFailedError: no such user' } },
    ])
  })

  it('gets a cause with the record and the exception, although it logs nothing', async () => {
    const { anomaly, causes } = await run(['right', 'throws', 'right'], [])
    expect({ anomaly, causes }).toMatchObject({
      anomaly: 'no-progress',
      causes: [
        {
          code: 'poison-record',
          source: inCode,
          evidence: { partition: 'orders-0', offset: 1, error: expect.stringMatching(/^TypeError/) },
        },
      ],
    })
  })
})
