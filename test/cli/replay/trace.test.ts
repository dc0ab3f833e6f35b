/** Tests `trial trace`: what it prints with each filter, as JSON, and into a pipe that its reader closes early. */
// @module-tag long
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { emptyFolder, inShell, type Outcome, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)

/** A lost record: two brokers crash, and each log is truncated to its high watermark. */
const PLAN = fileURLToPath(new URL('../../corpus/kip-101-truncation-to-high-watermark.trial.json', import.meta.url))
const OTHER = fileURLToPath(new URL('../../corpus/kip-279-fast-failover.trial.json', import.meta.url))

const FLAGS = {
  key: [],
  quiet: ['-q'],
  about: ['--about', 'orders', '--from', '3.9s', '--to', '4s'],
  host: ['--host', 'broker-3', '--kind', 'fault,truncated'],
  messages: ['--about', 'orders-0', '--messages', '--to', '2'],
  json: ['--reporter', 'jsonl', '--kind', 'truncated'],
  nothing: ['--from', '900s'],
  'unknown host': ['--host', 'brocker-3'],
  'unknown subject': ['--about', 'order'],
  'unknown kind': ['--kind', 'truncatd'],
  'unknown time': ['--from', 'noon'],
  'swapped times': ['--from', '4s', '--to', '3s'],
} as const

describe('trial trace', () => {
  const cwd = emptyFolder()
  const outcomes = new Map<string, Promise<Outcome>>()
  function outcome(name: keyof typeof FLAGS): Promise<Outcome> {
    if (!outcomes.has(name)) outcomes.set(name, trial(cwd, 'trace', PLAN, ...FLAGS[name]))
    return outcomes.get(name)!
  }
  const linesOf = async (name: keyof typeof FLAGS): Promise<string[]> =>
    (await outcome(name)).stdout.split('\n').slice(0, -1)

  it('prints the key events, and how many there are in all', async () => {
    expect(await linesOf('key')).toEqual([
      ' 2.922500s                  broker-2 crashes and restarts after 3.6 s',
      ' 3.991500s  controller-101  fences broker-2: it leads no partition until it sends heartbeats again',
      ' 3.991500s  controller-101  makes broker-3 leader of orders-0 in epoch 1 (from the ISR)',
      ' 3.992100s  broker-1        truncates orders-0 from 2 to 1, which is its high watermark',
      ' 3.992500s                  broker-3 crashes and restarts after 2.53 s',
      ' 5.101500s  controller-101  fences broker-3: it leads no partition until it sends heartbeats again',
      ' 5.101500s  controller-101  makes broker-1 leader of orders-0 in epoch 2 (from the ISR)',
      ' 6.523900s  broker-2        truncates orders-0 from 2 to 1, which is its high watermark',
      ' 6.523900s  broker-3        truncates orders-0 from 2 to 1, which is its high watermark',
    ])
    expect(await outcome('key')).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^9 key events of \d{3,}; [^\n]*\n$/),
    })
    expect(await outcome('quiet')).toEqual({ code: 0, stdout: (await outcome('key')).stdout, stderr: '' })
  })

  it('selects by topic, time, host and kind', LONG, async () => {
    expect((await linesOf('about')).length).toBeGreaterThan(2)
    for (const line of await linesOf('about')) expect(line).toMatch(/^ (?:3\.9\d{5}|4\.000000)s .*orders-0/)
    expect(await linesOf('host')).toEqual([
      ' 3.992500s            broker-3 crashes and restarts after 2.53 s',
      ' 6.523900s  broker-3  truncates orders-0 from 2 to 1, which is its high watermark',
    ])
  })

  it('prints messages with what they carry', LONG, async () => {
    expect((await outcome('messages')).stdout).toMatch(
      /client-1 +sends Produce to broker-\d: orders-0 \(1 record from sequence 0 on\)\n/,
    )
    expect((await outcome('messages')).stdout).toMatch(
      /broker-\d +responds to Produce of client-1: orders-0 \(at offset 0\)\n/,
    )
  })

  it('prints an object on each line with --reporter jsonl', LONG, async () => {
    const events = (await linesOf('json')).map(line => JSON.parse(line) as object)
    expect(events).toHaveLength(3)
    expect(events[0]).toEqual({
      time: 3_992_100,
      host: 'broker-1',
      kind: 'truncated',
      weight: 2,
      text: 'truncates orders-0 from 2 to 1, which is its high watermark',
      label: 'truncates 2 → 1',
      about: ['orders-0'],
      row: expect.any(Number),
    })
  })

  it('says why it prints nothing', LONG, async () => {
    expect(await outcome('nothing')).toMatchObject({
      code: 0,
      stdout: '',
      stderr: expect.stringMatching(/^the run ended at /),
    })
    for (const [name, sentence] of [
      ['unknown host', "no host of this run is called 'brocker-3'\nhint: did you mean 'broker-3'?"],
      ['unknown subject', "no event of this run is about 'order'\nhint: did you mean 'orders'?"],
      ['unknown kind', "there is no kind of event called 'truncatd'\nhint: did you mean 'truncated'?"],
      ['unknown time', "--from takes a time such as 2.4s or 2400ms, not 'noon'"],
      ['swapped times', '--from 4s is later than --to 3s\nhint: swap the two times'],
    ] as const)
      expect(await outcome(name)).toMatchObject({ code: 64, stdout: '', stderr: expect.stringContaining(sentence) })
  })

  it('ends quietly when its reader goes away', LONG, async () => {
    const { stdout, stderr } = await inShell(
      cwd,
      `{ trial trace '${PLAN}' --all --messages; echo "code $?" >&2; } | head -1`,
    )
    expect(stdout).toMatch(/^ 0\.000000s +\S+ +starts\n$/)
    expect(stderr).toBe('code 0\n')
  })

  it('shares its words with trial diff', LONG, async () => {
    const [, a, b] =
      /first different event: \d+\n(?: {4}.*\n)* {2}a (.*)\n {2}b (.*)\n/.exec(
        (await trial(cwd, 'diff', PLAN, OTHER)).stdout,
      ) ?? []
    expect(a).toMatch(/^\d\.\d{6}s {2}broker-\d {2}starts$/)
    expect(b).not.toBe(a)
  })
})
