/**
 * Tests real processes under faults that outlast a retry, such as a host that keeps failing. It also covers stalls,
 * unusual input, and a sweep that finds both a duplicate and a loss.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { Repetition, Sweep } from '../../../../src/plan/sweep/sweep.ts'
import { defineService } from '../../../../src/index.ts'
import { readExperimentToken } from '../../../../src/stored/tokens/experiment-token.ts'
import { emptyFolder, ENTRY, removeFolders, sharedProcess } from '../../../cli/run-cli.ts'
import { LONG } from '../../../long.ts'

const MAILER = fileURLToPath(new URL('../../../service/programs/real-mailer.cjs', import.meta.url))
const COMMON = { name: 'mailer', instances: 1, feeds: [{ name: 'orders' }] }
const REFUSAL = 'refuse before POST /send'

interface Outcome {
  readonly passes: readonly [Sweep]
  readonly failures: readonly {
    readonly anomaly: string
    readonly report: string
    readonly token: string
    readonly repetition: Repetition
    readonly causes: readonly { readonly code: string }[]
  }[]
}

afterAll(removeFolders)
const trial = sharedProcess()

async function run(env: object, extraFields: object, ...flags: readonly string[]) {
  const folder = emptyFolder()
  const fields = {
    ...COMMON,
    command: [process.execPath, MAILER],
    env: { MAIL_URL: 'http://mail.example.com/send', ...env },
    outageMs: 2_000,
    ...extraFields,
  }
  writeFileSync(
    join(folder, 'trial.config.mjs'),
    `import { defineService } from ${JSON.stringify(ENTRY)}
    export default { workloads: [defineService(${JSON.stringify(fields)})] }`,
  )
  const commonFlags = '--seed a --jobs 1 --conditions none --reporter json --reporter html=page.html'.split(' ')
  const { code, stdout, stderr } = await trial(folder, 'run', '--config', 'trial.config.mjs', ...commonFlags, ...flags)
  expect(stdout, stderr).not.toBe('')
  return { code, stderr, folder, ...(JSON.parse(stdout) as Outcome) }
}

it.each([
  { entry: MAILER, recoveryMs: 5 },
  { entry: MAILER, ready: 'up' },
  { command: ['node'], outageMs: 0.5 },
  { command: ['node'], ready: '' },
])('a definition with the invalid fields %j is rejected', fields => {
  expect(() => defineService({ ...COMMON, ...fields })).toThrow(expect.objectContaining({ code: 'config' }))
})

describe.skipIf(process.platform === 'win32')('a real process whose host keeps failing', LONG, () => {
  it('passes if it retries until the host is back', async () => {
    const { code, stderr, passes } = await run({}, { ready: 'is up' }, '--faults', 'refuse,delay', '--rounds', '5')
    expect(code, stderr).toBe(0)
    expect(passes[0].tried.filter(({ isInjected }) => isInjected).map(({ round }) => round)).toEqual([
      REFUSAL,
      'delay after POST /send',
      'refuse before OffsetCommit',
      'delay after OffsetCommit',
      `${REFUSAL} with 429`,
    ])
    // These are all single faults, since those at the start of a process need `kill`.
    expect(passes[0].cutShort).toBeUndefined()
  })

  it('fails if it gives up, and that loss is reported before the duplicate that was seen first', async () => {
    const env = { ON_ERROR: 'gives-up', REPEATS: '1' }
    const flags = ['--faults', 'kill,refuse', '--max-failures', '1']
    const { code, stderr, failures, folder, passes } = await run(env, {}, ...flags)
    expect(code).toBe(1)
    // The duplicate is still announced as soon as it is seen.
    expect(stderr.match(/(?<=^found )\S+(?= in \S+, unconfirmed, with )/gm)).toEqual(['handled-twice', 'never-handled'])
    expect(failures.map(({ token }) => readExperimentToken(token!).anomaly)).toEqual(['never-handled', 'handled-twice'])
    for (const { report } of failures) expect(stderr).toContain(report)
    expect(passes[0].tried.at(-1)).toMatchObject({ round: REFUSAL, verdict: 'invalid' })
    expect(failures).toMatchObject([
      { anomaly: 'never-handled', repetition: { round: REFUSAL }, causes: [{ code: 'swallowed-error' }] },
      { anomaly: 'handled-twice', repetition: { round: 'kill before OffsetCommit' } },
    ])
    const [table] = /<section class="block"><h2>mailer.*?<\/section>/s.exec(
      readFileSync(join(folder, 'page.html'), 'utf8'),
    )!
    for (const { report } of failures) expect(table).toContain(`href="${report}"`)
  })

  it('fails if it hangs for `recoveryMs`, and its token keeps ZooKeeper mode', async () => {
    const flags = ['--scenario', REFUSAL, '--metadata', 'zookeeper', '--no-report']
    const { code, failures } = await run({ ON_ERROR: 'hangs' }, { recoveryMs: 3_000 }, ...flags)
    expect(code).toBe(1)
    expect(failures).toMatchObject([{ anomaly: 'no-progress', repetition: { round: REFUSAL, failed: 1, runs: 1 } }])
    expect(readExperimentToken(failures[0]!.token)).toMatchObject({ metadata: 'zookeeper', anomaly: 'no-progress' })
  })

  it('is unknown if it hangs without `recoveryMs`, but gets a token and a report', async () => {
    const { code, passes, folder } = await run({ ON_ERROR: 'hangs' }, {}, '--faults', 'refuse', '--rounds', '1')
    const { round, token, report } = passes[0].stall!
    expect({ code, round }).toEqual({ code: 2, round: REFUSAL })
    expect(readExperimentToken(token).experiments).toEqual([[{ fault: 'refuse', point: 'before POST /send' }]])
    expect(existsSync(join(folder, report!))).toBe(true)
  })
})

describe.skipIf(process.platform === 'win32')(
  'a real process with broken records, a backlog or late topics',
  LONG,
  () => {
    it('passes if it handles all of it', async () => {
      const extraFields = { brokenRecords: true, backlog: 60, lateTopics: ['orders'] }
      const { code, stderr, passes } = await run({}, extraFields, '--faults', 'none')
      expect(code, stderr).toBe(0)
      expect(passes[0].tried).toMatchObject(Object.keys(extraFields).map(round => ({ round, verdict: 'valid' })))
    })

    it.each([
      ['brokenRecords', { PARSES: '1' }, { brokenRecords: ['not-json'] }],
      ['lateTopics', { PATTERN: '1' }, { lateTopics: [{ name: 'orders-2', like: 'orders' }] }],
    ])('fails if it cannot handle %s', async (name, env, extraFields) => {
      const { code, stderr, passes } = await run(env, { ...extraFields, recoveryMs: 3_000 }, '--faults', 'none')
      expect(code, stderr).toBe(1)
      expect(passes[0].tried).toMatchObject([{ round: name, verdict: 'invalid', anomaly: 'no-progress' }])
    })
  },
)

describe.skipIf(process.platform === 'win32')('a sweep in two threads', LONG, () => {
  it('tries each experiment once', async () => {
    const { code, stderr, passes } = await run({}, { instances: 2 }, '--rounds', '20', '--jobs', '2', '--verbose')
    expect(code, stderr).toBe(0)
    expect(new Set(passes[0].tried.map(({ round }) => round)).size).toBe(20)
    // The progress line names only the experiments of the first thread.
    expect(stderr.match(/run \d+ of/g)!.length).toBeLessThan(20)
  })
})

describe.skipIf(process.platform === 'win32')('a real process whose host has a listed failure response', LONG, () => {
  it.each([
    ['trusts-status', 'invalid'],
    ['correct', 'valid'],
  ])('with the behaviour %s gets the verdict %s', async (MODE, verdict) => {
    const fields = {
      command: [process.execPath, join(MAILER, '../chat-poster.cjs')],
      env: { MODE, CHAT_URL: 'http://chat.example.com/post', BROKERS: '{kafka}' },
      failureResponses: { 'chat.example.com': [{ status: 200, body: { ok: false } }] },
      outageMs: 1_000,
    }
    const { passes } = await run({}, fields, '--faults', 'refuse', '--rounds', '2')
    expect(passes[0].tried[1]).toMatchObject({
      round: 'refuse before POST /post with 200 {"ok":false}',
      isInjected: true,
      verdict,
    })
  })
})
